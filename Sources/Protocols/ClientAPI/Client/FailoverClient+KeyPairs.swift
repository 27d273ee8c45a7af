import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// The methods of the key pair service.
package enum KeyPairMethod: String, CaseIterable, Sendable {
    case createKeyPair = "CreateKeyPair"
    case listKeyPairs = "ListKeyPairs"
    case setKeyCertificate = "SetKeyCertificate"
    case removeKeyCertificate = "RemoveKeyCertificate"

    package var path: String { "/claviger.v1.KeyPairService/\(rawValue)" }
}

/// The calls of key_pair_service.proto, which explains their fields. A nil `idempotencyKey` stands for a fresh one.
extension FailoverClient {
    /// Makes a key pair that has an object id.
    package func createKeyPair(
        _ key: Claviger_V1_CreateKeyRequest, objectID: [UInt8], idempotencyKey: [UInt8]? = nil,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_CreateKeyPairResponse {
        var request = Claviger_V1_CreateKeyPairRequest()
        request.key = key
        request.key.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        request.objectID = Data(objectID)
        return try await send(
            KeyPairMethod.createKeyPair.path, request, toKey: key.name, isWrite: true, timeout: timeout,
            extraTime: Self.extraTime(for: key.algorithm))
    }

    /// One page of the usable key pairs whose names begin with `prefix`.
    package func listKeyPairs(
        prefix: String, pageToken: String = "", timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ListKeyPairsResponse {
        var request = Claviger_V1_ListKeysRequest()
        request.prefix = prefix
        request.pageToken = pageToken
        return try await send(KeyPairMethod.listKeyPairs.path, request, toKey: prefix, isWrite: false, timeout: timeout)
    }

    /// Stores a certificate with the version whose public key it has.
    package func setKeyCertificate(
        _ certificate: [UInt8], of name: String, idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyCertificateResponse {
        var request = Claviger_V1_SetKeyCertificateRequest()
        request.name = name
        request.certificate = Data(certificate)
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyPairMethod.setKeyCertificate.path, request, toKey: name, isWrite: true, timeout: timeout)
    }

    /// Removes the certificate of a version, zero for the primary one. An empty `sha256` fits any certificate.
    package func removeKeyCertificate(
        of name: String, version: UInt32, sha256: [UInt8] = [], idempotencyKey: [UInt8]? = nil,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyCertificateResponse {
        var request = Claviger_V1_RemoveKeyCertificateRequest()
        request.name = name
        request.version = version
        request.expectedSha256 = Data(sha256)
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyPairMethod.removeKeyCertificate.path, request, toKey: name, isWrite: true, timeout: timeout)
    }
}

import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// The methods of the key pair service.
package enum KeyPairMethod: String, CaseIterable, Sendable {
    case createKeyPair = "CreateKeyPair"
    case listKeyPairs = "ListKeyPairs"
    case setKeyCertificate = "SetKeyCertificate"
    case removeKeyCertificate = "RemoveKeyCertificate"
    case createLabelledKeyPair = "CreateLabelledKeyPair"
    case findKeyPair = "FindKeyPair"
    case changeKeyPair = "ChangeKeyPair"
    case addIssuerCertificate = "AddIssuerCertificate"
    case changeIssuerCertificate = "ChangeIssuerCertificate"
    case removeIssuerCertificate = "RemoveIssuerCertificate"
    case listIssuerCertificates = "ListIssuerCertificates"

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

    /// Makes a key pair that has an object id and attributes.
    package func createKeyPair(
        _ key: Claviger_V1_CreateKeyRequest, objectID: [UInt8], attributes: Claviger_V1_PairAttributes,
        idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_CreateKeyPairResponse {
        var request = Claviger_V1_CreateLabelledKeyPairRequest()
        request.key = key
        request.key.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        request.objectID = Data(objectID)
        request.attributes = attributes
        return try await send(
            KeyPairMethod.createLabelledKeyPair.path, request, toKey: key.name, isWrite: true, timeout: timeout,
            extraTime: Self.extraTime(for: key.algorithm))
    }

    /// The usable key pair that has this label in a tenant, which is written as `eu/acme`.
    package func findKeyPair(
        labelled label: [UInt8], in tenant: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyPair? {
        var request = Claviger_V1_FindKeyPairRequest()
        request.tenant = tenant
        request.label = Data(label)
        let answer: Claviger_V1_ListKeyPairsResponse = try await send(
            KeyPairMethod.findKeyPair.path, request, toKey: tenant + "/", isWrite: false, timeout: timeout)
        return answer.pairs.first
    }

    /// Changes the attributes of a pair, and returns the pair as it is then.
    package func changeKeyPair(
        _ change: Claviger_V1_ChangeKeyPairRequest, idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_CreateKeyPairResponse {
        var request = change
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyPairMethod.changeKeyPair.path, request, toKey: request.name, isWrite: true, timeout: timeout)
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
        _ certificate: [UInt8], of name: String, attributes: Claviger_V1_CertificateAttributes? = nil,
        idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyCertificateResponse {
        var request = Claviger_V1_SetKeyCertificateRequest()
        request.name = name
        request.certificate = Data(certificate)
        if let attributes { request.attributes = attributes }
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

/// The certificates of issuers.
extension FailoverClient {
    /// Stores a certificate under a name that no other certificate has.
    package func addIssuerCertificate(
        _ issuer: Claviger_V1_IssuerCertificate, idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_IssuerCertificateResponse {
        var request = Claviger_V1_AddIssuerCertificateRequest()
        request.issuer = issuer
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyPairMethod.addIssuerCertificate.path, request, toKey: issuer.name, isWrite: true, timeout: timeout)
    }

    /// Changes the label and the object id. Nil leaves a value as it is.
    package func changeIssuerCertificate(
        _ name: String, label: [UInt8]?, objectID: [UInt8]?, idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_IssuerCertificateResponse {
        var request = Claviger_V1_ChangeIssuerCertificateRequest()
        request.name = name
        if let label { request.label = Data(label) }
        if let objectID { request.objectID = Data(objectID) }
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyPairMethod.changeIssuerCertificate.path, request, toKey: name, isWrite: true, timeout: timeout)
    }

    /// Removes a certificate.
    package func removeIssuerCertificate(
        _ name: String, idempotencyKey: [UInt8]? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_IssuerCertificateResponse {
        var request = Claviger_V1_RemoveIssuerCertificateRequest()
        request.name = name
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyPairMethod.removeIssuerCertificate.path, request, toKey: name, isWrite: true, timeout: timeout)
    }

    /// One page of the certificates of the prefix's tenant.
    package func listIssuerCertificates(
        prefix: String, pageToken: String = "", timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ListIssuerCertificatesResponse {
        var request = Claviger_V1_ListKeysRequest()
        request.prefix = prefix
        request.pageToken = pageToken
        return try await send(
            KeyPairMethod.listIssuerCertificates.path, request, toKey: prefix, isWrite: false, timeout: timeout)
    }
}

import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves the object ids and the certificates of key pairs.
package struct KeyPairHandler: NativeHandler {
    package let methods = KeyPairMethod.allCases.map(\.path)
    private let service: KeyPairService

    package init(service: KeyPairService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        switch KeyPairMethod.allCases[call.methodIndex] {
        case .createKeyPair: try encode(await create(call))
        case .listKeyPairs: try encode(await list(call))
        case .setKeyCertificate: try encode(await setCertificate(call).message)
        case .removeKeyCertificate: try encode(await removeCertificate(call).message)
        }
    }

    private func create(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_CreateKeyPairResponse {
        let request: Claviger_V1_CreateKeyPairRequest = try decode(call)
        let key = request.key
        let written = try await service.create(
            key.name, as: key.specification(), tags: key.tags.keyTags, objectID: Array(request.objectID),
            idempotencyKey: Array(key.idempotencyKey), in: call.context(token: key.consistencyToken))
        var reply = Claviger_V1_CreateKeyPairResponse()
        reply.pair = written.value.message
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func list(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ListKeyPairsResponse {
        let request: Claviger_V1_ListKeysRequest = try decode(call)
        let page = try await service.list(
            prefix: request.prefix, after: request.pageToken.isEmpty ? nil : request.pageToken,
            limit: request.pageSize == 0 ? .max : Int(request.pageSize),
            in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_ListKeyPairsResponse()
        reply.pairs = page.pairs.map(\.message)
        reply.nextPageToken = page.next ?? ""
        return reply
    }

    private func setCertificate(_ call: UnaryCall) async throws(KMSError) -> Written<CertifiedVersion> {
        let request: Claviger_V1_SetKeyCertificateRequest = try decode(call)
        return try await service.setCertificate(
            Array(request.certificate), of: request.name, idempotencyKey: Array(request.idempotencyKey),
            in: call.context())
    }

    private func removeCertificate(_ call: UnaryCall) async throws(KMSError) -> Written<CertifiedVersion> {
        let request: Claviger_V1_RemoveKeyCertificateRequest = try decode(call)
        return try await service.removeCertificate(
            of: request.name, version: request.version == 0 ? nil : KeyVersionNumber(request.version),
            sha256: Array(request.expectedSha256), idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }
}

extension KeyPairDescription {
    fileprivate var message: Claviger_V1_KeyPair {
        var row = Claviger_V1_KeyPair()
        row.name = key.name.description
        row.keyID = Data(key.id.bytes)
        row.objectID = Data(objectID)
        row.algorithm = key.algorithm.rawValue
        row.purpose = key.purpose.rawValue
        row.exportable = key.isExportable
        row.imported = key.isImported
        row.version = key.primary.rawValue
        row.versionCreated = key.primaryVersion?.createdAt ?? 0
        row.certificate = Data(certificate ?? [])
        return row
    }
}

extension Written<CertifiedVersion> {
    fileprivate var message: Claviger_V1_KeyCertificateResponse {
        var reply = Claviger_V1_KeyCertificateResponse()
        reply.name = value.key.description
        reply.version = value.version.rawValue
        reply.consistencyToken = Data(token.encoded)
        return reply
    }
}

extension Claviger_V1_KeyResponse {
    /// With the object id and the certificates of a key pair.
    func addingPair(of details: KeyDetails) -> Self {
        var reply = self
        reply.objectID = Data(details.objectID)
        reply.certificates = details.certificates.map { stored in
            var row = Claviger_V1_KeyCertificate()
            row.version = stored.version.rawValue
            row.certificate = Data(stored.der)
            return row
        }
        return reply
    }
}

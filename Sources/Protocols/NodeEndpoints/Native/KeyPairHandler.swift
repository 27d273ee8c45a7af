import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves the labels, the object ids and the certificates of key pairs, and the certificates of their issuers.
package struct KeyPairHandler: NativeHandler {
    package let methods = KeyPairMethod.allCases.map(\.path)
    private let service: KeyPairService

    package init(service: KeyPairService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        switch KeyPairMethod.allCases[call.methodIndex] {
        case .createKeyPair: try encode(await create(call).pairMessage)
        case .listKeyPairs: try encode(await list(call))
        case .setKeyCertificate: try encode(await setCertificate(call).certificateMessage)
        case .removeKeyCertificate: try encode(await removeCertificate(call).certificateMessage)
        case .createLabelledKeyPair: try encode(await createLabelled(call).pairMessage)
        case .findKeyPair: try encode(await find(call))
        case .changeKeyPair: try encode(await change(call).pairMessage)
        case .addIssuerCertificate: try encode(await addIssuer(call).issuerMessage)
        case .changeIssuerCertificate: try encode(await changeIssuer(call).issuerMessage)
        case .removeIssuerCertificate: try encode(await removeIssuer(call).issuerMessage)
        case .listIssuerCertificates: try encode(await listIssuers(call))
        }
    }

    private func create(_ call: UnaryCall) async throws(KMSError) -> Written<KeyPairDescription> {
        let request: Claviger_V1_CreateKeyPairRequest = try decode(call)
        let key = request.key
        return try await service.create(
            key.name, as: key.specification(), tags: key.tags.keyTags, objectID: Array(request.objectID),
            idempotencyKey: Array(key.idempotencyKey), in: call.context(token: key.consistencyToken))
    }

    private func createLabelled(_ call: UnaryCall) async throws(KMSError) -> Written<KeyPairDescription> {
        let request: Claviger_V1_CreateLabelledKeyPairRequest = try decode(call)
        let key = request.key
        return try await service.create(
            key.name, as: key.specification(), tags: key.tags.keyTags, objectID: Array(request.objectID),
            attributes: PairAttributes(request.attributes), idempotencyKey: Array(key.idempotencyKey),
            in: call.context(token: key.consistencyToken))
    }

    private func find(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ListKeyPairsResponse {
        let request: Claviger_V1_FindKeyPairRequest = try decode(call)
        let found = try await service.find(
            labelled: Array(request.label), in: request.tenant, context: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_ListKeyPairsResponse()
        if let found { reply.pairs = [found.message] }
        return reply
    }

    private func change(_ call: UnaryCall) async throws(KMSError) -> Written<KeyPairDescription> {
        let request: Claviger_V1_ChangeKeyPairRequest = try decode(call)
        return try await service.change(
            PairChange(request), of: request.name, idempotencyKey: Array(request.idempotencyKey), in: call.context())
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
            Array(request.certificate), of: request.name,
            attributes: request.hasAttributes ? CertificateAttributes(request.attributes) : nil,
            idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }

    private func removeCertificate(_ call: UnaryCall) async throws(KMSError) -> Written<CertifiedVersion> {
        let request: Claviger_V1_RemoveKeyCertificateRequest = try decode(call)
        return try await service.removeCertificate(
            of: request.name, version: request.version == 0 ? nil : KeyVersionNumber(request.version),
            sha256: Array(request.expectedSha256), idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }
}

/// The certificates of issuers.
extension KeyPairHandler {
    private func addIssuer(_ call: UnaryCall) async throws(KMSError) -> Written<NamedIssuer?> {
        let request: Claviger_V1_AddIssuerCertificateRequest = try decode(call)
        let row = request.issuer
        let issuer = IssuerCertificate(
            Array(row.certificate), objectID: Array(row.objectID), attributes: CertificateAttributes(row.attributes))
        return try await service.addIssuer(
            issuer, as: row.name, idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }

    private func changeIssuer(_ call: UnaryCall) async throws(KMSError) -> Written<NamedIssuer?> {
        let request: Claviger_V1_ChangeIssuerCertificateRequest = try decode(call)
        return try await service.changeIssuer(
            request.name, label: request.hasLabel ? Array(request.label) : nil,
            objectID: request.hasObjectID ? Array(request.objectID) : nil,
            idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }

    private func removeIssuer(_ call: UnaryCall) async throws(KMSError) -> Written<NamedIssuer?> {
        let request: Claviger_V1_RemoveIssuerCertificateRequest = try decode(call)
        return try await service.removeIssuer(
            request.name, idempotencyKey: Array(request.idempotencyKey), in: call.context())
    }

    private func listIssuers(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_ListIssuerCertificatesResponse {
        let request: Claviger_V1_ListKeysRequest = try decode(call)
        let page = try await service.listIssuers(
            prefix: request.prefix, after: request.pageToken.isEmpty ? nil : request.pageToken,
            limit: request.pageSize == 0 ? .max : Int(request.pageSize),
            in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_ListIssuerCertificatesResponse()
        reply.issuers = page.issuers.map(\.message)
        reply.nextPageToken = page.next ?? ""
        return reply
    }
}

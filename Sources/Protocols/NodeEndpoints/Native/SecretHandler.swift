import ClientAPI
import Compliance
import FoundationEssentials
package import KeyModel
package import NIOCore
package import SecretOperations
import ServiceCore
import StrictJSON
import SwiftProtobuf
package import UnaryGRPC

/// Serves secrets.
package struct SecretHandler: NativeHandler {
    /// The limits of the requests that carry a value, by the paths of their methods.
    package static let largerMessageBytes = [
        SecretMethod.putSecret.path: SecretMethod.largestRequestBytes,
        SecretMethod.importSecret.path: SecretMethod.largestRequestBytes,
    ]
    static let maximumPageSize = 1000

    package let methods = SecretMethod.allCases.map(\.path)
    let service: SecretService
    private let signer: SecretReceiptSigner
    let wallClock: @Sendable () -> Int64

    /// `wallClock` gives milliseconds since 1970.
    package init(service: SecretService, signer: SecretReceiptSigner, wallClock: @escaping @Sendable () -> Int64) {
        self.service = service
        self.signer = signer
        self.wallClock = wallClock
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch SecretMethod.allCases[call.methodIndex] {
        case .putSecret: return try encode(await put(decode(call), in: context))
        case .getSecret: return try encode(await get(decode(call), of: call))
        case .describeSecret: return try encode(await describe(decode(call), of: call))
        case .listSecrets: return try encode(await list(decode(call), of: call))
        case .changeSecretVersions: return try Self.reply(await change(decode(call), in: context))
        case .configureSecret: return try Self.reply(await configure(decode(call), in: context))
        case .importSecret: return try Self.reply(await importSecret(decode(call), in: context))
        case .getSecretDefaults: return try encode(await defaults(decode(call), of: call))
        case .setSecretDefaults: return try Self.reply(await setDefaults(decode(call), in: context))
        case .listSecretReceipts: return try encode(await receipts(decode(call), in: context))
        case .signSecretReceipt: return try encode(await signReceipt(decode(call), in: context))
        case .generateSecret: return try encode(await generate(decode(call), in: context))
        case .listSecretSchedules: return try encode(await listSchedules(decode(call), in: context))
        case .stopSecretSchedule: return try Self.reply(await stopSchedule(decode(call), in: context))
        case .putSecretRule: return try encode(await putRule(decode(call), in: context))
        case .listSecretRules: return try encode(await listRules(decode(call), in: context))
        case .removeSecretRule: return try Self.reply(await removeRule(decode(call), in: context))
        }
    }

    private func put(
        _ request: Claviger_V1_PutSecretRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_PutSecretResponse {
        let name = try SecretName(parsing: request.name)
        let value = try JSON(secretValue: Array(request.value))
        let cas = request.hasCas ? request.cas : nil
        let key = Array(request.idempotencyKey)
        let written: Written<SecretReading>
        if request.isPatch {
            written = try await service.patch(name, with: value, cas: cas, idempotencyKey: key, in: context)
        } else {
            written = try await service.put(value, to: name, cas: cas, idempotencyKey: key, in: context)
        }
        var reply = Claviger_V1_PutSecretResponse()
        reply.version = written.value.version.message(at: wallClock())
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func get(
        _ request: Claviger_V1_GetSecretRequest, of call: UnaryCall
    ) async throws(KMSError) -> Claviger_V1_GetSecretResponse {
        let context = try call.context(token: request.consistencyToken)
        let reading = try await service.read(SecretName(parsing: request.name), version: request.version, in: context)
        var reply = Claviger_V1_GetSecretResponse()
        reply.version = reading.version.message(at: wallClock())
        // The deletion time may have passed since the value was read.
        if reading.value != nil { reply.version.deleted = false }
        reply.value = Data(reading.value ?? [])
        reply.customMetadata = reading.metadata.message
        return reply
    }

    private func describe(
        _ request: Claviger_V1_DescribeSecretRequest, of call: UnaryCall
    ) async throws(KMSError) -> Claviger_V1_DescribeSecretResponse {
        let context = try call.context(token: request.consistencyToken)
        var reply = Claviger_V1_DescribeSecretResponse()
        reply.secret = try await service.describe(SecretName(parsing: request.name), in: context).message(
            at: wallClock())
        return reply
    }

    private func list(
        _ request: Claviger_V1_ListSecretsRequest, of call: UnaryCall
    ) async throws(KMSError) -> Claviger_V1_ListSecretsResponse {
        let context = try call.context(token: request.consistencyToken)
        let size = request.pageSize == 0 ? Self.maximumPageSize : min(Int(request.pageSize), Self.maximumPageSize)
        let folder = try SecretName(parsing: request.folder)
        let names = try await service.list(
            folder, isRecursive: request.recursive, after: request.pageToken, limit: size + 1, in: context)
        var reply = Claviger_V1_ListSecretsResponse()
        reply.names = Array(names.prefix(size))
        reply.partial = service.mayHideSecrets(in: folder, from: context)
        if names.count > size { reply.nextPageToken = names[size - 1] }
        return reply
    }

    private func change(
        _ request: Claviger_V1_ChangeSecretVersionsRequest, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        let name = try SecretName(parsing: request.name)
        let key = Array(request.idempotencyKey)
        let versions = request.versions
        switch request.change {
        case .delete:
            return try await service.delete(
                versions.isEmpty ? nil : versions, of: name, idempotencyKey: key, in: context)
        case .undelete: return try await service.undelete(versions, of: name, idempotencyKey: key, in: context)
        case .destroy: return try await service.destroy(versions, of: name, idempotencyKey: key, in: context)
        case .remove:
            guard versions.isEmpty else { throw KMSError(.invalidRequest, "a removal takes all versions: name none") }
            return try await service.remove(name, idempotencyKey: key, in: context)
        case .unspecified, .UNRECOGNIZED:
            throw KMSError(.invalidRequest, "the change must be a deletion, an undeletion, a destruction or a removal")
        }
    }

    private func configure(
        _ request: Claviger_V1_ConfigureSecretRequest, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        let change = SecretMetadata.Change(
            setting: request.customMetadata.model, removing: request.keepsOtherMetadata ? [] : nil)
        let metadata = request.hasCustomMetadata ? change : nil
        return try await service.configure(
            SecretName(parsing: request.name), settings: request.settings.change, metadata: metadata,
            idempotencyKey: Array(request.idempotencyKey), in: context)
    }

    private func importSecret(
        _ request: Claviger_V1_ImportSecretRequest, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await service.importSecret(
            request.model(), as: SecretName(parsing: request.name), idempotencyKey: Array(request.idempotencyKey),
            in: context)
    }

    private func defaults(
        _ request: Claviger_V1_GetSecretDefaultsRequest, of call: UnaryCall
    ) async throws(KMSError) -> Claviger_V1_GetSecretDefaultsResponse {
        let context = try call.context(token: request.consistencyToken)
        var reply = Claviger_V1_GetSecretDefaultsResponse()
        reply.settings = try await service.defaults(of: SecretName(parsing: request.mount), in: context).message
        return reply
    }

    private func setDefaults(
        _ request: Claviger_V1_SetSecretDefaultsRequest, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await service.setDefaults(
            request.settings.change, of: SecretName(parsing: request.mount),
            idempotencyKey: Array(request.idempotencyKey), in: context)
    }

    private func receipts(
        _ request: Claviger_V1_ListSecretReceiptsRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ListSecretReceiptsResponse {
        let name = try SecretName(parsing: request.name)
        var reply = Claviger_V1_ListSecretReceiptsResponse()
        reply.receipts = try await service.receipts(for: name, version: request.version, in: context).map(\.message)
        return reply
    }

    private func signReceipt(
        _ request: Claviger_V1_SignSecretReceiptRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_SignSecretReceiptResponse {
        let document = try await signer.signedReceipt(
            for: SecretName(parsing: request.name), version: request.version,
            as: ReportHandler.format(named: request.format), in: context)
        var reply = Claviger_V1_SignSecretReceiptResponse()
        reply.document = Data(document)
        return reply
    }

    private static func reply(_ token: ConsistencyToken) throws(KMSError) -> ByteBuffer {
        var reply = Claviger_V1_ChangeSecretResponse()
        reply.consistencyToken = Data(token.encoded)
        return try encode(reply)
    }
}

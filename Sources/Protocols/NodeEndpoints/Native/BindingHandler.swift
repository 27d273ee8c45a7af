package import AccessOperations
import ClientAPI
import FoundationEssentials
package import KeyModel
package import NIOCore
import ServiceCore
package import UnaryGRPC

/// Serves the administration of KMIP bindings.
package struct BindingHandler: NativeHandler {
    package let methods = KMIPMethod.allCases.map(\.path)
    private let service: BindingService

    package init(service: BindingService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch KMIPMethod.allCases[call.methodIndex] {
        case .bind: return try encode(await bind(decode(call), in: context))
        case .list: return try encode(await list(decode(call), in: context))
        case .unbind: return try encode(await unbind(decode(call), in: context))
        }
    }

    private func bind(_ request: Claviger_V1_BindKmipCallerRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_BindKmipCallerResponse
    {
        var wanted = BindingService.Request()
        wanted.tenant = request.tenant
        wanted.keyFingerprint = request.keyFingerprint
        wanted.principal = request.principal
        wanted.isReleasable = request.releasable
        wanted.jurisdictions = request.jurisdictions
        wanted.protectsPrivateKeys = request.protectPrivateKeys
        wanted.replaces = request.replace
        let written = try await service.bind(
            request.name, as: wanted, in: request.placement, idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_BindKmipCallerResponse()
        reply.binding = Self.message(written.value)
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func list(_ request: Claviger_V1_ListKmipBindingsRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListKmipBindingsResponse
    {
        let page = try await service.list(in: request.placement, after: request.pageToken, in: context)
        var reply = Claviger_V1_ListKmipBindingsResponse()
        reply.bindings = page.bindings.map(Self.message)
        reply.nextPageToken = page.next ?? ""
        return reply
    }

    private func unbind(_ request: Claviger_V1_UnbindKmipCallerRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_UnbindKmipCallerResponse
    {
        let token = try await service.unbind(
            request.name, in: request.placement, idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_UnbindKmipCallerResponse()
        reply.consistencyToken = Data(token.encoded)
        return reply
    }

    private static func message(_ status: BindingStatus) -> Claviger_V1_KmipBinding {
        let binding = status.binding.value
        var row = Claviger_V1_KmipBinding()
        row.name = status.binding.name
        row.tenant = binding.tenant.rawValue
        row.keyFingerprint = binding.isPinned ? binding.subject : ""
        row.principal = status.principal
        row.releasable = binding.isReleasable
        row.jurisdictions = binding.jurisdictions
        row.protectsPrivateKeys = binding.protectsPrivateKeys
        row.issuer = binding.issuer
        row.created = status.binding.createdAt
        row.problem = status.problem ?? ""
        return row
    }
}

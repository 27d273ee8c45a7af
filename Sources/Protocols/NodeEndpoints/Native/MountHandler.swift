import ClientAPI
import FoundationEssentials
package import KeyModel
package import MountOperations
package import NIOCore
import ServiceCore
import Serving
package import UnaryGRPC

/// Serves the addition and the list of a tenant's mounts.
package struct MountHandler: NativeHandler {
    package let methods = MountMethod.allCases.map(\.path)
    private let service: MountService

    package init(service: MountService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch MountMethod.allCases[call.methodIndex] {
        case .add: return try encode(await add(decode(call), in: context))
        case .list: return try encode(await list(decode(call), in: context))
        }
    }

    private func add(_ request: Claviger_V1_AddMountRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_AddMountResponse
    {
        let (placement, tenant) = try Self.parts(ofScope: request.scope)
        guard let engine = Mount.Engine(rawValue: request.engine) else {
            throw KMSError(.invalidRequest, "the engine of a mount is kv, transit or database")
        }
        let written = try await service.add(
            request.path, engine: engine, settings: MountSettings(description: request.description_p), to: tenant,
            in: placement, idempotencyKey: Array(request.idempotencyKey), context: context)
        var reply = Claviger_V1_AddMountResponse()
        reply.mount = Self.message(written.value)
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func list(_ request: Claviger_V1_ListMountsRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListMountsResponse
    {
        let (placement, tenant) = try Self.parts(ofScope: request.scope)
        var reply = Claviger_V1_ListMountsResponse()
        reply.mounts = try await service.list(of: tenant, in: placement, context: context).map(Self.message)
        return reply
    }

    private static func parts(ofScope scope: String) throws(KMSError) -> (PlacementName, TenantName) {
        let target = try AccessTarget(parsing: scope)
        guard let placement = target.placement, let tenant = target.tenant, target.key == nil else {
            throw KMSError(.invalidRequest, "mounts belong to a tenant: name it as placement/tenant")
        }
        return (placement, tenant)
    }

    private static func message(_ mount: Mount) -> Claviger_V1_Mount {
        var row = Claviger_V1_Mount()
        row.path = mount.path
        row.engine = mount.engine.rawValue
        row.description_p = mount.description
        row.builtIn = mount.isBuiltIn
        return row
    }
}

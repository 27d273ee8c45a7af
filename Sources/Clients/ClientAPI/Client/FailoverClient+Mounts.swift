import FoundationEssentials
import NIOCore

/// The methods of the mount service.
package enum MountMethod: String, CaseIterable, Sendable {
    case add = "AddMount"
    case list = "ListMounts"

    package var path: String { "/claviger.v1.MountService/\(rawValue)" }
}

extension FailoverClient {
    /// Adds a mount to `placement/tenant`. The engine is `kv`, `transit` or `database`.
    @discardableResult
    package func addMount(_ path: String, engine: String, description: String = "", in scope: String)
        async throws(ClientError) -> Claviger_V1_AddMountResponse
    {
        var request = Claviger_V1_AddMountRequest()
        request.scope = scope
        request.path = path
        request.engine = engine
        request.description_p = description
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(MountMethod.add.path, request, toKey: scope + "/", isWrite: true, timeout: nil)
    }

    /// The mounts of `placement/tenant`, with the built-in ones.
    package func listMounts(in scope: String) async throws(ClientError) -> [Claviger_V1_Mount] {
        var request = Claviger_V1_ListMountsRequest()
        request.scope = scope
        let reply: Claviger_V1_ListMountsResponse = try await send(
            MountMethod.list.path, request, route: route(toScope: scope), mayHedge: true, timeout: nil)
        return reply.mounts
    }
}

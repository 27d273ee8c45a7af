import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
import Storage
import Synchronization

/// The resources of one placement, as services read and write them. It checks no rights: a service admits its call
/// first. Reads see this node's replica, and treat an expired resource as absent.
package struct ResourceTable: Sendable {
    let core: NodeCore
    let runtime: PlacementRuntime

    package init(of runtime: PlacementRuntime, at core: NodeCore) {
        self.core = core
        self.runtime = runtime
    }

    /// Nil if there is no such resource.
    package func read<Model: ResourceModel>(
        _ model: Model.Type, tenant: TenantName?, name: String
    ) throws(KMSError) -> StoredResource<Model>? {
        try live(runtime.view.resource(id(of: model, tenant: tenant, name: name)))
    }

    /// At most `limit` resources of a tenant whose names begin with `prefix`, in the order of their names. A shorter
    /// list is the last one.
    package func list<Model: ResourceModel>(
        _ model: Model.Type, tenant: TenantName?, prefix: String = "", after: ResourceID? = nil, limit: Int
    ) throws(KMSError) -> [StoredResource<Model>] {
        let kind = try runtime.view.resourceCatalog.kind(of: model)
        return try list(.named(kind.number, tenant: tenant, prefix: prefix), after: after, limit: limit)
    }

    /// As above for all tenants, in the order of tenants and names.
    package func listAll<Model: ResourceModel>(
        _ model: Model.Type, after: ResourceID? = nil, limit: Int
    ) throws(KMSError) -> [StoredResource<Model>] {
        try list(.all(runtime.view.resourceCatalog.kind(of: model).number), after: after, limit: limit)
    }

    /// The id that a resource of this model has.
    package func id<Model: ResourceModel>(
        of model: Model.Type, tenant: TenantName?, name: String
    ) throws(KMSError) -> ResourceID {
        ResourceID(kind: try runtime.view.resourceCatalog.kind(of: model).number, tenant: tenant, name: name)
    }

    /// Reads the stored body from disk; nil if the resource has none. Throws `stale` if a write has replaced the body
    /// since the resource was read.
    package func storedBody(of resource: Resource) async throws(KMSError) -> [UInt8]? {
        guard let body = resource.storedBody else { return nil }
        if let bytes = try await readBesideShard(body, of: resource.id) { return bytes }
        let runtime = runtime
        let result = await core.cluster.inspect(runtime.group) { store -> Result<[UInt8], KMSError> in
            let reader = try? store.concurrentReader(of: runtime.group)
            runtime.rowReader.withLock { $0 = reader }
            guard runtime.view.resource(resource.id)?.storedBody == body else {
                return .failure(KMSError(.stale, "the resource has changed meanwhile"))
            }
            do {
                return .success(try body.read(for: resource.id, from: TableBodySource(store.table(of: runtime.group))))
            } catch {
                return .failure(KMSError(.corruption, "the body of the resource cannot be read", cause: error))
            }
        }
        return try result.get()
    }

    /// Waits for no sync of the log. Nil leaves the body to the shard's thread, where the rows and the view agree.
    private func readBesideShard(_ body: StoredBody, of id: ResourceID) async throws(KMSError) -> [UInt8]? {
        guard let rows = runtime.rowReader.withLock({ $0 }) else { return nil }
        let source = ConcurrentBodySource(rows, for: body)
        guard body.partCount > 1 else { return try? body.read(for: id, from: source) }
        return try await WorkerPool.operations.run(for: id.tenant, in: runtime.name) { _ in
            try? body.read(for: id, from: source)
        }
    }

    /// Opens the data key. Throws `stale` if both a write and a turnover have come since the resource was read.
    package func dataKey(of resource: Resource) throws(KMSError) -> SharedSecret {
        try core.materials.openDataKey(of: resource, at: runtime)
    }

    /// Draws a data key for a put.
    package func newDataKey() throws(KMSError) -> SharedSecret {
        do {
            return SharedSecret(try core.materials.hierarchy.generateKey())
        } catch {
            throw KMSError(.internalError, "key material could not be made", cause: error)
        }
    }

    func live<Model: ResourceModel>(_ resource: Resource?) throws(KMSError) -> StoredResource<Model>? {
        guard let resource, !resource.isExpired(at: core.wallClock()) else { return nil }
        return try StoredResource(resource)
    }

    private func list<Model: ResourceModel>(
        _ query: ResourceQuery, after: ResourceID?, limit: Int
    ) throws(KMSError) -> [StoredResource<Model>] {
        var found: [StoredResource<Model>] = []
        var last = after
        while found.count < limit {
            let page = runtime.view.resources(query, after: last, limit: limit - found.count)
            guard let end = page.last else { break }
            for resource in page {
                if let stored: StoredResource<Model> = try live(resource) { found.append(stored) }
            }
            last = end.id
        }
        return found
    }
}

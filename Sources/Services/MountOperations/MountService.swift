import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Finds, lists, adds and changes the mounts of tenants.
package struct MountService: Sendable {
    /// How many mounts a tenant can have besides the built-in ones.
    package static let maximumAdded = 64

    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    // MARK: - For other services

    /// The mount that is this path or its beginning, as this replica has it. No right is checked.
    package func mount(holding path: String, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError)
        -> Mount?
    {
        let table = ResourceTable(of: runtime, at: core)
        for name in Self.prefixes(of: path) {
            if let row = try table.read(MountRow.self, tenant: tenant, name: name) { return Mount(row) }
            if let builtIn = Mount.builtIn.first(where: { $0.path == name }) { return builtIn }
        }
        return nil
    }

    /// As above, and the transaction fails if the mount goes meanwhile. Throws while the mount is being removed.
    package func requireMount(holding path: String, of tenant: TenantName, in transaction: inout ResourceTransaction)
        throws(KMSError) -> Mount?
    {
        guard let found = try mount(holding: path, of: tenant, at: transaction.runtime) else { return nil }
        if found.isBuiltIn { return found }
        let current = try transaction.read(MountRow.self, tenant: tenant, name: found.path).map { Mount($0) }
        try current?.requireOpen()
        return current
    }

    /// Makes the transaction add the mount unless the tenant has it. Of two such transactions of a tenant, one fails.
    /// Throws `alreadyExists` if another mount is in the way. No right is checked.
    package func ensure(
        _ path: String, engine: Mount.Engine, of tenant: TenantName, in transaction: inout ResourceTransaction
    ) throws(KMSError) {
        try transaction.put(MountGuard(), tenant: tenant, name: MountGuard.name)
        let present = try requireMount(holding: path, of: tenant, in: &transaction)
        guard present?.path != path || present?.engine != engine else { return }
        try Self.requireRoom(for: path, among: mounts(of: tenant, at: transaction.runtime))
        var mount = Mount(path: path, engine: engine)
        mount.createdAt = core.wallClock()
        try transaction.put(MountRow(mount), tenant: tenant, name: path)
    }

    /// All mounts of the tenant by their paths, as this replica has them. No right is checked.
    package func mounts(of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> [Mount] {
        let table = ResourceTable(of: runtime, at: core)
        let start = try table.id(of: MountGuard.self, tenant: tenant, name: MountGuard.name)
        // The restore of a tenant can bring more mounts than additions can.
        let stored = try table.list(MountRow.self, tenant: tenant, after: start, limit: 16 * Self.maximumAdded)
        let unchanged = Mount.builtIn.filter { builtIn in !stored.contains { $0.id.name == builtIn.path } }
        return (stored.map { Mount($0) } + unchanged).sorted { $0.path < $1.path }
    }

    // MARK: - For callers

    /// All mounts of the tenant.
    package func list(of tenant: TenantName, in placement: PlacementName, context: RequestContext)
        async throws(KMSError) -> [Mount]
    {
        try await core.serve(.manageMounts, in: context) { call in
            let runtime = try await core.admit(to: .tenant(placement, tenant), reading: .quorumIfAvailable, call: &call)
            try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
            call.record.effect = .read(.listed(.mounts))
            return try mounts(of: tenant, at: runtime)
        }
    }

    /// Adds a mount. Throws `alreadyExists` if another one has its path, begins with it, or is its beginning.
    package func add(
        _ text: String, engine: Mount.Engine, settings: MountSettings, to tenant: TenantName,
        in placement: PlacementName, idempotencyKey: [UInt8], context: RequestContext
    ) async throws(KMSError) -> Written<Mount> {
        try await core.serve(.manageMounts, in: context) { call in
            let runtime = try await core.admit(to: .tenant(placement, tenant), reading: .quorum, call: &call)
            try settings.check()
            var mount = Mount(path: try MountPath(parsing: text).text, engine: engine, settings: settings)
            let request = "add mount\0\(tenant)\0\(mount.path)\0\(MountRow(mount).body)"
            mount.createdAt = core.wallClock()
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                try transaction.put(MountGuard(), tenant: tenant, name: MountGuard.name)
                try Self.requireRoom(for: mount.path, among: mounts(of: tenant, at: runtime))
                try transaction.put(MountRow(mount), tenant: tenant, name: mount.path)
                transaction.summary = .mountAdded(path: mount.path, type: engine.rawValue)
            }
            return Written(mount, token: written.token)
        }
    }

    /// Changes the settings of a mount. `request` describes the change, for the idempotency key.
    package func tune(
        _ path: String, of tenant: TenantName, in placement: PlacementName, request: String, idempotencyKey: [UInt8],
        context: RequestContext, change: (inout Mount) throws(KMSError) -> Void
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.manageMounts, in: context) { call in
            let runtime = try await core.admit(to: .tenant(placement, tenant), reading: .quorum, call: &call)
            let name = try MountPath(parsing: path).text
            let table = ResourceTable(of: runtime, at: core)
            return try await table.write(
                request: "tune mount\0\(tenant)\0\(name)\0\(request)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                let stored = try transaction.read(MountRow.self, tenant: tenant, name: name).map { Mount($0) }
                guard var mount = stored ?? Mount.builtIn.first(where: { $0.path == name }) else {
                    throw Self.notFound(name)
                }
                try mount.requireOpen()
                try change(&mount)
                try mount.settings.check()
                try transaction.put(MountRow(mount), tenant: tenant, name: name)
                transaction.summary = .named(.mountTuned, name)
            }.token
        }
    }

    // MARK: - Steps

    static func notFound(_ path: String) -> KMSError {
        KMSError(reason: .notFound(.resource(kind: MountRow.kindName)), "there is no mount \(path)/")
    }

    private static func requireRoom(for path: String, among mounts: [Mount]) throws(KMSError) {
        if let other = mounts.first(where: { $0.overlaps(path) }) {
            // Scripts take the refusal below for success, which a mount without writes is not.
            try other.requireOpen()
            throw KMSError(.alreadyExists, "path is already in use at \(other.path)/")
        }
        guard mounts.count(where: { !$0.isBuiltIn }) < maximumAdded else {
            throw KMSError(
                .quotaExceeded,
                "a tenant has at most \(maximumAdded) mounts besides secret/ and transit/: remove one first")
        }
    }

    /// The beginnings of a path that a mount could have, the shortest first.
    private static func prefixes(of path: String) -> [String] {
        let bytes = Array(path.utf8.prefix(MountPath.longest + 1))
        guard !bytes.starts(with: MountGuard.name.utf8) else { return [] }
        let ends = bytes.indices.filter { bytes[$0] == UInt8(ascii: "/") } + [bytes.count]
        return ends.filter { (1...MountPath.longest).contains($0) }.map {
            String(decoding: bytes[..<$0], as: UTF8.self)
        }
    }
}

package import KeyModel
package import ServiceCore

/// A name under which a tenant's secrets, keys or databases appear in the Vault API.
package struct Mount: Hashable, Sendable {
    /// What a mount holds. The raw values are Vault's names of the types.
    package enum Engine: String, Hashable, Sendable, CaseIterable {
        case secrets = "kv"
        case transit
        case database
    }

    /// The mounts that every tenant has. They have a row only after their settings were changed.
    package static let builtIn = [Mount(path: "secret", engine: .secrets), Mount(path: "transit", engine: .transit)]

    /// Where clients expect the mount for databases. A tenant has it once a database is registered there.
    package static let usualDatabasePath = "database"

    /// Without a slash at either end.
    package let path: String
    package let engine: Engine
    package var settings: MountSettings
    /// Milliseconds since 1970; zero for a built-in mount.
    package var createdAt: Int64 = 0
    /// A removal has begun, so nothing may be written below the mount.
    package var isClosed = false
    /// The row and its generation; nil for a mount without a row.
    var stored: Resource?

    package init(path: String, engine: Engine, settings: MountSettings = MountSettings()) {
        self.path = path
        self.engine = engine
        self.settings = settings
    }

    init(_ row: StoredResource<MountRow>) {
        self.init(path: row.id.name, engine: row.value.engine, settings: row.value.settings)
        createdAt = row.value.createdAt
        isClosed = row.value.isClosed
        stored = row.resource
    }

    package var description: String { settings.description }
    package var isBuiltIn: Bool { Self.builtIn.contains { $0.path == path } }

    /// Refuses the log entry that contains it if the mount has changed since it was read. Nil for a built-in mount.
    package var requirement: ResourceChange? {
        guard let stored, !isBuiltIn else { return nil }
        return .require(stored.id, expectedGeneration: stored.generation)
    }

    /// What a person is told while the mount is being removed; nil for an open mount.
    package var removalNotice: String? {
        guard isClosed else { return nil }
        return "the mount \(path)/ is being removed and accepts no writes: if the removal was interrupted, finish it "
            + "with `vault secrets disable \(path)`"
    }

    /// Throws while the mount is being removed. No other node would answer differently, so the refusal is final.
    package func requireOpen() throws(KMSError) {
        if let removalNotice { throw KMSError(reason: .mountClosed, removalNotice) }
    }

    /// Whether one of the two paths is the other, or its beginning.
    package func overlaps(_ other: String) -> Bool {
        (other + "/").hasPrefix(path + "/") || path.hasPrefix(other + "/")
    }

    /// 16 bytes that are the same at every holder, and differ for a later mount of this name.
    package func identifier(of tenant: TenantName, in placement: PlacementName) throws(KMSError) -> [UInt8] {
        Array(try sha256(of: Array("mount\0\(placement)\0\(tenant)\0\(path)\0\(createdAt)".utf8)).prefix(16))
    }
}

/// What the service of an engine contributes to the removal of a mount.
package protocol MountContents: Sendable {
    /// Whether the mount has no key, no lease, and no version that can be read.
    func isEmpty(_ mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> Bool

    /// Destroys what an empty mount still holds. Each write calls `MountService.requireRemoval`.
    func destroyRest(of mount: Mount, tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError)
}

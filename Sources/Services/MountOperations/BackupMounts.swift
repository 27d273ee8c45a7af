package import KeyModel
import KeyReplication
package import ServiceCore

/// The mounts that a backup has of one tenant, by which the restore of that tenant decides what it can add.
package struct BackupMounts: Sendable {
    /// Whether a resource of the backup fits the mounts that the tenant has now.
    package enum Verdict: Sendable {
        /// The entry that adds the resource must have these changes too.
        case fits(conditions: [ResourceChange])
        /// The text says why, for the operator.
        case obstructed(String)
        /// The row only orders the additions of mounts, so no restore needs it.
        case unneeded
    }

    private var saved: [Mount] = []

    package init() {}

    /// Ignores a resource that is no mount. A backup has the mounts before the secrets.
    package mutating func note(_ resource: Resource) {
        if let mount = Self.mount(in: resource) { saved.append(mount) }
    }

    /// A rehearsal has added no mount, so it counts those of the backup that would be added.
    package func verdict(on resource: Resource, isRehearsal: Bool, at runtime: PlacementRuntime, of core: NodeCore)
        throws(KMSError) -> Verdict
    {
        let id = resource.id
        guard let tenant = id.tenant else { return .fits(conditions: []) }
        let service = MountService(core: core)
        if id.kind == .secret || id.kind == .secretDefaults {
            return verdict(onContent: id, among: try service.mounts(of: tenant, at: runtime), isRehearsal: isRehearsal)
        }
        let additions = try ResourceTable(of: runtime, at: core).id(
            of: MountGuard.self, tenant: tenant, name: MountGuard.name)
        guard id != additions else { return .unneeded }
        guard let mount = Self.mount(in: resource) else { return .fits(conditions: []) }
        // The generation is read before the mounts, so that an addition in between refuses the entry.
        let generation = runtime.view.resource(additions)?.generation ?? 0
        if let obstacle = Self.obstacle(to: mount, among: try service.mounts(of: tenant, at: runtime)) {
            return .obstructed(obstacle)
        }
        // The put in turn refuses an addition that has read the mounts before this one came.
        return .fits(conditions: [.put(Resource(additions, body: MountGuard().body), expectedGeneration: generation)])
    }

    /// Under a mount of another path, a client would not find a secret at its URL.
    private func verdict(onContent id: ResourceID, among present: [Mount], isRehearsal: Bool) -> Verdict {
        let former = (saved + Mount.builtIn).first { $0.holds(id.name) }
        if let obstacle = former.flatMap({ Self.obstacle(to: $0, among: present) }) { return .obstructed(obstacle) }
        guard let mount = present.first(where: { $0.holds(id.name) }) ?? (isRehearsal ? former : nil),
            mount.engine == .secrets, id.kind == .secret || mount.path == id.name
        else { return .obstructed("no mount for secrets holds it") }
        guard !mount.isClosed || former?.isClosed == true else {
            return .obstructed("the mount \(mount.path)/ is being removed")
        }
        return .fits(conditions: mount.requirement.map { [$0] } ?? [])
    }

    private static func obstacle(to mount: Mount, among present: [Mount]) -> String? {
        guard let other = present.first(where: { $0.holds(mount.path) || mount.holds($0.path) }) else { return nil }
        guard other.path == mount.path else { return "the mount \(other.path)/ overlaps \(mount.path)/" }
        return other.engine == mount.engine ? nil : "the mount \(other.path)/ is of type \(other.engine.rawValue) now"
    }

    private static func mount(in resource: Resource) -> Mount? {
        guard ResourceCatalog.shipped.kind(resource.id.kind)?.name == MountRow.kindName else { return nil }
        return (try? StoredResource<MountRow>(resource)).map { Mount($0) }
    }
}

extension Mount {
    fileprivate func holds(_ name: String) -> Bool { (name + "/").utf8.starts(with: (path + "/").utf8) }
}

import Backup
import KeyCrypto
import KeyModel
import KeyReplication
import MountOperations
import ServiceCore

/// A resource that a backup has and its placement lacks.
package struct RestoredResource: Sendable {
    package let kind: String
    /// The tenant and the name.
    package let path: String
    /// False if a key or another resource has its name now, or if there is an obstacle.
    package let isAdded: Bool
    /// Why a mount, a secret or the defaults of a mount are left out.
    package var obstacle: String?
}

/// Adds the missing resources in the restore of a tenant. It changes no resource that the placement has.
struct PartialResourceRestore: Sendable {
    /// A resource of the backup with the parts of its stored body.
    struct Saved: Sendable {
        let resource: Resource
        let parts: [ResourcePart]
    }

    let core: NodeCore
    let runtime: PlacementRuntime
    let scope: PartialRestore
    let isRehearsal: Bool
    let adder: RowAdder
    /// The deletions after the backup.
    private let deletions: [ResourceID?: [RepeatedChange]]

    init(
        _ scope: PartialRestore, changes: [RepeatedChange], isRehearsal: Bool, at runtime: PlacementRuntime,
        of core: NodeCore
    ) {
        self.core = core
        self.runtime = runtime
        self.scope = scope
        self.isRehearsal = isRehearsal
        adder = RowAdder(core: core, runtime: runtime, source: scope.backup) {
            .backup(.restoration(.addResources($0, backup: scope.backup)))
        }
        deletions = Dictionary(grouping: changes, by: \.resourceID)
    }

    /// The resources in scope that are complete with these items. `parts` has those of a resource still to come.
    func collect(_ items: [BackupItem], parts: inout [ResourcePart]) throws -> [Saved] {
        var whole: [Saved] = []
        for item in items {
            guard let id = item.resourceID, scope.key == nil, id.tenant == scope.tenant else { continue }
            guard scope.covers(id, of: try runtime.view.kind(restoring: id, atLevel: runtime.view.featureLevel)) else {
                continue
            }
            if case .resourcePart(let part) = item { parts.append(part) }
            if case .resource(let resource) = item {
                whole.append(Saved(resource: resource, parts: exchange(&parts, with: [])))
            }
            guard parts.count * ResourceLimits.partBytes < ResourceLimits.storedBodyBytes + ResourceLimits.partBytes
            else { throw BackupError("a resource of the backup is larger than any can be") }
        }
        return whole
    }

    /// Notes the mounts that were not deleted after the backup.
    func noteMounts(among saved: [Saved], in mounts: inout BackupMounts) {
        for resource in saved.map(\.resource) where !wasDeleted(resource) { mounts.note(resource) }
    }

    /// Nil if the resource is there, has expired, was deleted after the backup, or is part of a destroyed secret.
    func restore(
        _ saved: Saved, from source: RestoreSource, under tenant: Tenant?, mounts: BackupMounts,
        in context: RequestContext
    ) async throws -> RestoredResource? {
        guard let resource = saved.resource.afterDestructions(among: deletions[saved.resource.id] ?? []),
            !resource.isObsoletePartOfSecret(in: { runtime.view.resource($0) })
        else { return nil }
        guard !wasDeleted(resource), !resource.isExpired(at: core.wallClock()) else { return nil }
        let kind = try runtime.view.kind(restoring: resource.id, atLevel: runtime.view.featureLevel)
        let conditions: [ResourceChange]
        switch try mounts.verdict(on: resource, isRehearsal: isRehearsal, at: runtime, of: core) {
        case .unneeded: return nil
        case .obstructed(let obstacle): return try leaveOut(resource.id, of: kind, because: obstacle, in: context)
        case .fits(let required): conditions = required
        }
        if let present = runtime.view.resource(resource.id) {
            guard let lacking = Self.versions(of: resource, lackingIn: present) else { return nil }
            let obstacle = "the placement has this secret without the backup's versions \(lacking)"
            return try leaveOut(resource.id, of: kind, because: obstacle, in: context)
        }
        let rules = try adder.authorize(resourcesOf: scope.tenant, in: context)
        let isAdded = !isNameTaken(resource.id, of: kind)
        let dataKey = try resource.dataKey == nil ? nil : source.openDataKey(of: resource, under: tenant)
        if isAdded, !isRehearsal {
            try await adder.add(
                resource, parts: saved.parts, dataKey: dataKey, if: conditions, rules: rules, in: context)
        }
        let reported = secret(owning: resource) ?? resource.id
        let reportedKind = try runtime.view.kind(restoring: reported, atLevel: runtime.view.featureLevel)
        return RestoredResource(kind: reportedKind.name, path: reported.path, isAdded: isAdded)
    }

    private func wasDeleted(_ resource: Resource) -> Bool {
        deletions[resource.id]?.contains { $0.deletes(resource) } ?? false
    }

    private func leaveOut(
        _ id: ResourceID, of kind: ResourceKind, because obstacle: String, in context: RequestContext
    ) throws(KMSError) -> RestoredResource {
        // The report tells a name, which requires the same right as an addition.
        _ = try adder.authorize(resourcesOf: scope.tenant, in: context)
        return RestoredResource(kind: kind.name, path: id.path, isAdded: false, obstacle: obstacle)
    }

    /// Values, metadata and schedules are reported as their secret, which is all that a rehearsal can name.
    private func secret(owning resource: Resource) -> ResourceID? {
        switch resource.id.kind {
        case .secretValue: SecretValueRow(body: resource.body).map { ResourceID(secret: $0.path, of: scope.tenant) }
        case .secretMetadata, .secretSchedule: ResourceID(secret: resource.id.name, of: scope.tenant)
        default: nil
        }
    }

    /// The versions of a backup's secret that the placement never had. Nil if there are none.
    private static func versions(of saved: Resource, lackingIn present: Resource) -> VersionSet? {
        guard saved.id.kind == .secret, let former = Secret(body: saved.body), let own = Secret(body: present.body)
        else { return nil }
        return former.versions(lackingIn: own)
    }

    private func isNameTaken(_ id: ResourceID, of kind: ResourceKind) -> Bool {
        guard kind.has(.sharesKeyNames),
            let name = try? KeyName(placement: runtime.name, tenant: scope.tenant, key: id.name)
        else { return false }
        return runtime.view.key(named: name) != nil || runtime.view.resource(sharing: name) != nil
    }
}

extension KeyView {
    /// The kind of a resource that is to be restored. A replica would halt at a kind that it does not know.
    func kind(restoring id: ResourceID, atLevel level: UInt32) throws(KMSError) -> ResourceKind {
        do throws(Refusal) {
            return try resourceCatalog.kind(id.kind, atLevel: level)
        } catch {
            throw KMSError(error)
        }
    }
}

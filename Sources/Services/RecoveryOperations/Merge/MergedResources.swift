import Backup
import KeyModel
import KeyReplication
import MountOperations
import SecretOperations
import ServiceCore

/// Carries out what `ResourceMerge` decides, and remembers what later resources of the source depend on.
struct MergedResources: Sendable {
    private let takenSecrets: [ResourceID]
    private var mounts: [TenantName: BackupMounts] = [:]
    private var newMounts: Set<ResourceID> = []
    /// The numbers in the placement, for the keys whose versions do not all have their own.
    private var numbers: [KeyID: [KeyVersionNumber: KeyVersionNumber]] = [:]
    /// The values that are to be taken, and have not come yet.
    private var awaited: [ResourceID: (name: SecretName, version: SecretVersion)] = [:]

    init(takingSecrets names: [SecretName]) { takenSecrets = names.map { ResourceID(secret: $0.path, of: $0.tenant) } }

    /// The secrets that stay in the source because it lacks their value. Ask after its last row.
    var missedValues: [MergeFinding] {
        awaited.values.map { MergeFinding(.left, "kv-secret", $0.name.description, detail: "its value is missing") }
    }

    mutating func note(_ merge: KeyMerge) {
        guard merge.saved.versions.contains(where: { merge.numbers[$0.number] != $0.number }) else { return }
        numbers[merge.saved.id] = merge.numbers
    }

    /// Nil if the resource needs no report.
    mutating func merge(
        _ saved: Resource, of kind: ResourceKind, parts: [ResourcePart], under tenant: Tenant?, by run: MergeRun,
        in context: RequestContext
    ) async throws -> MergeFinding? {
        if let owner = saved.id.tenant { mounts[owner, default: BackupMounts()].note(saved) }
        if let (name, version) = awaited[saved.id] {
            try await take(saved, as: version, of: name, parts: parts, under: tenant, by: run, in: context)
            awaited[saved.id] = nil
            return MergeFinding(.taken, "kv-secret", name.description, versions: [version.number])
        }
        let verdict = verdict(on: saved, of: kind, by: run)
        guard verdict != .unneeded else { return nil }
        // The report tells a name, which requires the same right as an addition.
        let rules = try saved.id.tenant.map { try run.adder.authorize(resourcesOf: $0, in: context) } ?? ["session"]
        let name = Self.name(of: saved.id, of: kind, in: run.runtime.name)
        switch verdict {
        case .unneeded: return nil
        case .list: return MergeFinding(.listed, kind.name, name)
        case .add(let resource):
            let obstacle = try await add(resource, parts: parts, under: tenant, rules: rules, by: run, in: context)
            return Self.finding(on: resource, of: kind, named: name, after: obstacle)
        case .otherValues(let lacking, let newest):
            guard takenSecrets.contains(saved.id), let owner = saved.id.tenant else {
                let versions = lacking.runs.flatMap { Array($0) }
                return MergeFinding(
                    .left, kind.name, name, versions: versions, detail: "the placement has other values")
            }
            let secret = try SecretName(placement: run.runtime.name, tenant: owner, path: saved.id.name)
            awaited[ResourceID(secretValue: newest.id, of: owner)] = (secret, newest)
            return nil
        }
    }

    private func verdict(on saved: Resource, of kind: ResourceKind, by run: MergeRun) -> ResourceMerge {
        ResourceMerge(
            saved, of: kind, now: run.core.wallClock(),
            number: { key, version in
                numbers[key].map { $0[version] } ?? run.view.key(key)?.key.version(version)?.number
            },
            isMountNew: { path in newMounts.contains { $0.tenant == saved.id.tenant && $0.name == path } },
            find: run.view.resource)
    }

    private enum Addition { case done, unneeded, obstructed(String) }

    private mutating func add(
        _ resource: Resource, parts: [ResourcePart], under tenant: Tenant?, rules: [String], by run: MergeRun,
        in context: RequestContext
    ) async throws -> Addition {
        let known = resource.id.tenant.flatMap { mounts[$0] } ?? BackupMounts()
        let conditions: [ResourceChange]
        switch try known.verdict(on: resource, isRehearsal: run.isRehearsal, at: run.runtime, of: run.core) {
        case .unneeded: return .unneeded
        case .obstructed(let obstacle): return .obstructed(obstacle)
        case .fits(let required): conditions = required
        }
        let dataKey = try resource.dataKey == nil ? nil : run.source.openDataKey(of: resource, under: tenant)
        if !run.isRehearsal {
            // What is attached to a version has followed it to its new number.
            let own = parts.map { ResourcePart(of: resource.id, body: $0.body, number: $0.number, bytes: $0.bytes) }
            try await run.adder.add(resource, parts: own, dataKey: dataKey, if: conditions, rules: rules, in: context)
        }
        if run.view.resourceCatalog.kind(resource.id.kind)?.name == "mount" { newMounts.insert(resource.id) }
        return .done
    }

    private func take(
        _ value: Resource, as version: SecretVersion, of name: SecretName, parts: [ResourcePart], under tenant: Tenant?,
        by run: MergeRun, in context: RequestContext
    ) async throws {
        let dataKey = try run.source.openDataKey(of: value, under: tenant)
        try await SecretService(core: run.core).adopt(
            parts.flatMap(\.bytes), sealedAs: version.id, under: dataKey, as: name, isRehearsal: run.isRehearsal,
            in: context)
    }

    /// What belongs to a secret or to a key is reported with that.
    private static func finding(on resource: Resource, of kind: ResourceKind, named name: String, after: Addition)
        -> MergeFinding?
    {
        let secret = kind.number == .secret ? Secret(body: resource.body) : nil
        let versions = secret?.versions.filter { !$0.isDestroyed }.map(\.number) ?? []
        switch after {
        case .unneeded: return nil
        case .obstructed(let obstacle):
            return MergeFinding(secret == nil ? .listed : .left, kind.name, name, versions: versions, detail: obstacle)
        case .done:
            let parts: [ResourceKindNumber] = [.secretValue, .secretMetadata, .secretSchedule, .secretReceipt]
            guard !parts.contains(kind.number), !kind.has(.attachedToKey) else { return nil }
            return MergeFinding(.added, kind.name, name, versions: versions)
        }
    }

    static func name(of id: ResourceID, of kind: ResourceKind, in placement: PlacementName) -> String {
        kind.isBearerSecret ? id.reportedName(of: kind) : "\(placement)/\(id.path)"
    }
}

package import KeyModel

/// Compares the rights in a source with those in a placement, row by row. It lists what a merge does not add, and finds
/// where the source is stricter. Rows do not tell which history made a change, so each warning is uncertain.
package struct SourceComparison: Sendable {
    /// So many points get a warning of their own. The others are counted.
    private static let listedPoints = 32

    private let source: SourceName
    private var points: [String] = []
    private var pointCount = 0
    private var policies: [Policy] = []
    /// The placement's resources that admit callers, and that the source has with the same contents.
    private var shared: Set<ResourceID> = []
    /// The steps that a rehearsal has left out, by what they are about.
    private var keySteps: [KeyID: [RedoStep]] = [:]
    private var resourceChanges: [ResourceID: [RepeatedChange]] = [:]

    package init(of source: SourceName) { self.source = source }

    /// Whether rows must be compared. They need not if the source's log has every write that the placement has lost.
    package static func isNeeded(logStart: TrailPlace?, trail: Trail) -> Bool { trail.contains(logStart) != .yes }

    /// Takes the lost writes that a rehearsal does not repeat, so that it warns of no more than the real run does.
    package mutating func assume(_ writes: [LostWrite]) {
        for step in writes.flatMap(\.steps) {
            if let key = step.change.key { keySteps[key, default: []].append(step) }
            if let id = step.change.resourceID { resourceChanges[id, default: []].append(step.change) }
        }
    }

    /// Takes a key with the grants that the source has on it. Returns what is listed.
    package mutating func take(_ merge: KeyMerge, grants: [Grant], beside view: KeyView, now: Int64) -> [MergeFinding] {
        let steps = keySteps[merge.saved.id] ?? []
        let own = (view.key(merge.saved.id) == nil ? [] : view.grants(on: merge.name))
            .filter { grant in !steps.contains { $0.change.revokes(grant) } }
        for point in merge.stricterPoints(after: steps, now: now) { note(point) }
        for grant in own where grant.expiresAt > now && !grants.contains(where: { $0.id == grant.id }) {
            note("key \(merge.name) lacks grant \(grant.id)")
        }
        let missing = grants.filter { grant in grant.expiresAt > now && !own.contains { $0.id == grant.id } }
        let names = merge.saved.heldNames.filter { view.holder(of: $0) ?? merge.saved.id != merge.saved.id }
        let name = merge.name.description
        return missing.map { MergeFinding(.listed, "grant", name, detail: "\($0.id) for \($0.principal)") }
            + (names.isEmpty ? [] : [MergeFinding(.listed, "kmip-name", name, detail: "another object has it")])
    }

    /// Takes a resource.
    package mutating func take(_ resource: Resource, of kind: ResourceKind, beside view: KeyView) {
        let own = view.resource(resource.id).flatMap(afterSteps)
        if kind.admitsCallers, own?.body == resource.body { shared.insert(resource.id) }
        if kind.isKeyPolicy, let own, own.body != resource.body { note("key \(resource.id.path) has another policy") }
        // A path can be confidential, so only its tenant is named.
        if resource.isReceiptOfLiveSecret(in: { view.resource($0).flatMap(afterSteps) }),
            let tenant = resource.id.tenant
        {
            note("versions of a secret of tenant \(tenant) are destroyed")
        }
    }

    /// Takes a policy or the approvers, and ignores other items. Returns what is listed.
    package mutating func take(_ item: BackupItem, beside view: KeyView) -> [MergeFinding] {
        switch item {
        case .policy(let policy):
            policies.append(policy)
            let own = view.policies.policies.first { $0.name == policy.name }
            guard own?.statements != policy.statements else { return [] }
            note("policy \(policy.name) \(own == nil ? "exists" : "has other statements")")
            return [MergeFinding(.listed, "policy", policy.name)]
        case .approvers(let theirs):
            guard !theirs.isSatisfied(by: view.approvers) else { return [] }
            note("changes need other approvals")
            let missing = theirs.members.filter { !view.approvers.members.contains($0) }
            return missing.map { MergeFinding(.listed, "approver", $0.principal) }
        default: return []
        }
    }

    /// The warnings, as writes for `HistoryCommand.redo`. Call it once all rows are taken.
    package func warnings(beside view: KeyView, now: Int64) -> [LostWrite] {
        var whole = self
        for own in view.policies.policies where !policies.contains(where: { $0.name == own.name }) {
            whole.note("policy \(own.name) is missing")
        }
        for kind in view.resourceCatalog.kinds where kind.admitsCallers {
            let own = view.resources(.all(kind.number), limit: view.resourceCount(of: kind.number))
                .compactMap(afterSteps)
            for resource in own where !shared.contains(resource.id) && !resource.isExpired(at: now) {
                whole.note("\(kind.name) \(resource.id.reportedName(of: kind)) is missing or has other terms")
            }
        }
        let unlisted = whole.pointCount - whole.points.count
        let texts = whole.points + (unlisted == 0 ? [] : ["\(unlisted) further rows are stricter"])
        return texts.map { LostWrite(at: nil, warning: "\(source.phrase) may have taken access away: there, \($0)") }
    }

    private func afterSteps(_ resource: Resource) -> Resource? {
        guard let changes = resourceChanges[resource.id] else { return resource }
        return changes.contains { $0.deletes(resource) } ? nil : resource.afterDestructions(among: changes)
    }

    private mutating func note(_ point: String) {
        guard !points.contains(point) else { return }
        pointCount += 1
        if points.count < Self.listedPoints { points.append(point) }
    }
}

extension ResourceID {
    /// How reports and warnings name the resource.
    package func reportedName(of kind: ResourceKind) -> String {
        kind.isBearerSecret ? "of \(tenant.map { "tenant \($0)" } ?? "the placement")" : path
    }
}

extension ApproverSet {
    /// Whether all that the other approvers approve would be approved by these too.
    package func isSatisfied(by other: ApproverSet) -> Bool {
        isEmpty || !other.isEmpty && other.required >= required && other.members.allSatisfy(members.contains)
    }
}

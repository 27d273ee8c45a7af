import KeyModel

/// Decides for every kind of row whether a backup has it, and where. The switch over `RowKey.Kind` has no default, so
/// a new kind of row does not compile until it is placed here.
struct BackupLayout {
    /// In the order of a restore: what wraps comes before what is wrapped, and the approvers follow the rows
    /// that they guard. The trail comes last.
    private enum Section: CaseIterable {
        case settings, tenants, keys, resources, limits, policies, approvers, ledger, trail

        /// Whether the section is so small that it continues the run of the section before.
        var continuesRun: Bool { self == .policies || self == .approvers || self == .trail }
    }

    private enum Content {
        case items([BackupItem], in: Section)
        case runs([BackupRuns.Run], in: Section)
        /// The runs of another kind of row contain these rows.
        case carried(by: RowKey.Kind)
        /// A restore makes these rows anew, or they mean nothing outside the history that wrote them.
        case omitted
    }

    /// Keys stand by age in runs of this many: new keys change the last run only, and a changed key its own.
    private static let keysInRun = 512
    /// A run of resources ends once it has this many bytes.
    private static let resourceRunBytes = 1 << 20

    let image: KeyImage
    /// A later image, which has the shares of this backup.
    let issued: KeyImage

    var runs: [BackupRuns.Run] {
        let contents = RowKey.Kind.allCases.map(content(of:))
        var runs: [BackupRuns.Run] = []
        var items: [BackupItem] = []
        for section in Section.allCases {
            if !section.continuesRun, !items.isEmpty { runs.append(.items(exchange(&items, with: []))) }
            for case .items(let own, in: section) in contents { items += own }
            for case .runs(let own, in: section) in contents { runs += own }
        }
        return items.isEmpty ? runs : runs + [.items(items)]
    }

    private func content(of kind: RowKey.Kind) -> Content {
        switch kind {
        case .lifecycle: .items([.lifecycle(image.lifecycle.settings, elapsed: image.lifecycle.elapsed)], in: .settings)
        case .backupSettings: .items([.settings(issued.backupSettings)], in: .settings)
        case .holder: .items(formerHolders, in: .settings)
        case .escrow: .items(issued.escrows.map { .escrow($0) }, in: .settings)
        case .tenants: .items(image.tenants.flatMap(BackupChunks.items), in: .tenants)
        case .key: .runs(keyRuns, in: .keys)
        case .usage, .grants: .carried(by: .key)
        case .resource: .runs(resourceRuns, in: .resources)
        case .resourcePart: .carried(by: .resource)
        case .limits: .items(image.limits.all.map { .limit($0) }, in: .limits)
        case .policies: .items(image.policies.policies.map { .policy($0) }, in: .policies)
        case .approvers: .items(image.approvers.isEmpty ? [] : [.approvers(image.approvers)], in: .approvers)
        case .ledger: .items(image.history.ledger.backupItems, in: .ledger)
        case .earlierMarks: .items(image.history.trail.marks.isEmpty ? [] : [.trail(image.history.trail)], in: .trail)
        case .trailHead: .carried(by: .earlierMarks)
        // A restore derives these from the rows that it loads.
        case .keyNames, .limitCount, .resourceGeneration: .omitted
        // The group that a backup is restored into has its own.
        case .clock, .featureLevel, .placement, .epochStatus, .epoch, .auditAnchor: .omitted
        // These belong to calls that are under way.
        case .idempotency, .approvalRequest, .resourceUpload: .omitted
        // These are rows of the directory, of which `FederationImage` has what a restore needs.
        case .cluster, .node, .regions, .placements, .group: .omitted
        }
    }

    /// A restore takes the holders for lost, and their disks for not wiped.
    private var formerHolders: [BackupItem] {
        let holders = image.holders.map { Wipe(replica: $0.replica, node: $0.node, region: $0.region) }
        return (image.lifecycle.formerHolders.map(\.wipe) + holders).map {
            .formerHolder(FormerHolder($0, oldestEpoch: EpochNumber(0)))
        }
    }

    private var keyRuns: [BackupRuns.Run] {
        var ages = image.keyRows.enumerated().compactMap { slot, row in
            // A copy in a backup would outlast its lease and its owner's destruction.
            (image.view.decode(row) as Key?).flatMap {
                $0.origin == nil ? (createdAt: $0.createdAt, id: $0.id, slot: slot) : nil
            }
        }
        ages.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        let usage = UsageSlots(image.usageRows)
        var runs: [BackupRuns.Run] = []
        for start in stride(from: 0, to: ages.count, by: Self.keysInRun) {
            let keys = ages[start...].prefix(Self.keysInRun)
            runs.append(.keys(keys.map(\.slot)))
            // Uses change hourly, so they stand apart.
            let used = keys.compactMap { usage.slot(of: $0.id) }
            if !used.isEmpty { runs.append(.usage(used)) }
        }
        return runs
    }

    /// Resources stand in the order of their rows in the store, so that stored bodies are read in one sweep. About one
    /// row key in 1,024 ends a run, so that a new or deleted resource does not shift all later runs.
    private var resourceRuns: [BackupRuns.Run] {
        // The restore of a tenant adds a secret only under its mount, and a value only to a secret that lists it.
        let mountKind = ResourceCatalog.shipped.kind(named: "mount")?.number
        var rows = image.backedUpEntries.map { entry -> (rank: Int, key: [UInt8], entry: ResourceIndex.Entry) in
            let id = entry.resource.id
            let firstPart = entry.resource.storedBody.map { RowKey.part(0, of: id, body: $0) }
            let rank = id.kind == mountKind ? 0 : id.kind == .secret ? 1 : 2
            return (rank, firstPart ?? RowKey.resource(id), entry)
        }
        rows.sort { $0.rank == $1.rank ? $0.key.lexicographicallyPrecedes($1.key) : $0.rank < $1.rank }
        var runs: [BackupRuns.Run] = []
        var run: [ResourceIndex.Entry] = []
        var totals = ResourceTotals.zero
        for row in rows {
            run.append(row.entry)
            totals += ResourceTotals(of: row.entry.resource)
            let isBoundary = row.key[31] == 0 && row.key[32] < 64
            guard isBoundary || totals.memoryBytes + totals.storedBytes >= Self.resourceRunBytes else { continue }
            runs.append(.resources(exchange(&run, with: [])))
            totals = .zero
        }
        return run.isEmpty ? runs : runs + [.resources(run)]
    }
}

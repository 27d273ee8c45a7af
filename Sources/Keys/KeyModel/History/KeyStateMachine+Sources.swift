import Bytes
import Raft
import Sovereignty

/// Records the remnants and backups of other histories, and what operators decide about them.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: HistoryCommand, _ gate: ApprovalGate, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let principal = gate.command.header.principal
        switch command {
        case .noteRemnant(let source, let node, let region):
            note(source, in: &table)
            awaitRemnants(of: source.name.node ?? "", number: node, region: region, in: &table)
        case .forgetRemnant(let name, let node): forgetRemnant(name, ofNode: node, now: now, in: &table)
        case .noteBackup(let source, let custodians, let time):
            note(source, in: &table)
            for key in source.epochKeys { awaitShares(of: key, at: custodians, issuedAt: time, now: now, in: &table) }
        case .redo(let writes): try redo(writes, index: gate.index, now: now, in: &table)
        case .acknowledge:
            changeLedger(in: &table) { ledger in
                ledger.warnings = []
                ledger.acknowledged = ledger.raised
            }
        case .awaitSources:
            try change(&table) { record in
                let isHeldByOperator = record.restoration?.holds == true
                record.restoration?.stage = .held
                record.restoration?.awaitsSources = !isHeldByOperator
            }
        case .conclude:
            let opens = table.ledger().openWarnings == 0
            try change(&table) { record in
                guard record.restoration?.awaitsSources == true else { return }
                record.restoration?.awaitsSources = false
                if opens { record.proceed(to: nil) }
            }
        case .giveWay(let name, _): try giveWay(to: name, attempt: gate.index, in: &table)
        case .beginMerge(let name, _):
            let permit = MergeSource.Permit(requester: principal, grantedAt: now)
            changeLedger(in: &table) { $0.change(name) { $0.grant(permit) } }
        case .finishMerge(let name, let trail, let isComplete):
            try permittedSource(name, for: principal, now: now, in: &table)
            try settle(name, as: isComplete ? .merged : .partlyMerged, trail: trail, in: &table)
            changeLedger(in: &table) { $0.change(name) { $0.permits.removeAll { $0.requester == principal } } }
        case .discard(let name, _): try settle(name, as: .discarded, trail: Trail(), in: &table)
        }
        return .accepted
    }

    /// Refuses a command that is malformed, or does not follow from the placement's state.
    static func check<Table: KeyTable>(_ command: HistoryCommand, in table: inout Table) throws(Refusal) {
        try FeatureLevel.validate(FeatureLevel.markedHistories, inForce: table.featureLevel())
        let record = try placement(of: &table)
        switch command {
        case .noteRemnant(let source, _, let region):
            guard source.name.isRemnant, NameRules.isName(region) else { throw Refusal(.malformedSource) }
            try checkRoom(for: source, in: &table)
        case .noteBackup(let source, let custodians, let time):
            guard !source.name.isRemnant, custodians.count <= BackupSettings.maximumCustodians,
                Milliseconds.isDate(time)
            else { throw Refusal(.malformedSource) }
            for custodian in custodians { try PrincipalPattern.checkExact(custodian) }
            try checkRoom(for: source, in: &table)
        case .acknowledge(let raised):
            guard raised == table.ledger().raised else { throw Refusal(.warningsChanged) }
        case .awaitSources(let attempt): try record.require(.redoing, of: attempt)
        case .conclude(let attempt): try record.require(.held, of: attempt)
        case .giveWay(let name, let digest), .beginMerge(let name, let digest), .discard(let name, let digest):
            guard !record.isClosed else { throw Refusal(.placementBeingRemoved, .placement(record.placement.name)) }
            guard table.ledger().source(name)?.digest == digest else {
                throw Refusal(.noSuchSource, .name(name.description))
            }
        case .finishMerge(_, let trail, _):
            guard trail.marks.count <= Trail.capacity + 1 else { throw Refusal(.malformedSource) }
        case .forgetRemnant, .redo: break
        }
    }

    /// The source, if the principal may add its keys and secrets now.
    @discardableResult
    static func permittedSource<Table: KeyTable>(
        _ name: SourceName, for principal: String, now: Int64, in table: inout Table
    ) throws(Refusal) -> MergeSource {
        guard let source = table.ledger().source(name),
            source.permits.contains(where: { $0.isInForce(for: principal, at: now) })
        else {
            throw Refusal(.mergeNotBegun, .name(name.description))
        }
        return source
    }

    // MARK: Recording

    private static func checkRoom<Table: KeyTable>(for source: MergeSource, in table: inout Table) throws(Refusal) {
        guard source.isWellFormed else { throw Refusal(.malformedSource) }
        let history = table.history()
        guard history.ledger.sources.count >= HistoryLedger.maximumSources, history.ledger.source(source.name) == nil,
            history.forgettableSource == nil
        else { return }
        throw Refusal(.tooManySources, .count(HistoryLedger.maximumSources))
    }

    /// A record of the same name and another digest is of a file that was replaced, so its decisions do not count.
    private static func note<Table: KeyTable>(_ found: MergeSource, in table: inout Table) {
        let forgettable = table.history().forgettableSource
        var source = found
        source.state = .waiting
        source.permits = []
        changeLedger(in: &table) { ledger in
            let former = ledger.source(source.name)
            guard former?.digest != source.digest else { return }
            // Damage changes the digest of a remnant, and must not free it of its approvers.
            if let approvers = former?.approvers, !approvers.isEmpty { source.approvers = approvers }
            ledger.sources.removeAll { $0.name == source.name }
            if ledger.sources.count >= HistoryLedger.maximumSources {
                ledger.sources.removeAll { $0.name == forgettable }
            }
            ledger.sources.append(source)
        }
    }

    /// All remnants of a node count as one former holder of every epoch.
    private static func awaitRemnants<Table: KeyTable>(
        of node: String, number: UInt16, region: String, in table: inout Table
    ) {
        let replica = ReplicaID(node: number, incarnation: MergeSource.remnantIncarnation).rawValue
        var record = table.lifecycle()
        guard !record.formerHolders.contains(where: { $0.wipe.replica == replica && $0.wipe.confirmedAt == nil }) else {
            return
        }
        let wipe = Wipe(replica: replica, node: node, region: region)
        record.formerHolders.append(FormerHolder(wipe, oldestEpoch: EpochNumber(0)))
        table.setLifecycle(record)
    }

    private static func forgetRemnant<Table: KeyTable>(
        _ name: SourceName, ofNode number: UInt16, now: Int64, in table: inout Table
    ) {
        guard name.isRemnant else { return }
        changeLedger(in: &table) { $0.sources.removeAll { $0.name == name } }
        guard !table.ledger().sources.contains(where: { $0.name.node == name.node }) else { return }
        let replica = ReplicaID(node: number, incarnation: MergeSource.remnantIncarnation)
        confirmDeparture(of: replica.rawValue, now: now, in: &table)
    }

    /// An operator has attested that the disk with a node's remnants is destroyed.
    static func forgetRemnants<Table: KeyTable>(of replica: UInt64, in table: inout Table) {
        guard ReplicaID(replica).incarnation == MergeSource.remnantIncarnation,
            let node = table.lifecycle().formerHolders.last(where: { $0.wipe.replica == replica })?.wipe.node
        else { return }
        changeLedger(in: &table) { $0.sources.removeAll { $0.name.node == node } }
    }

    static func awaitShares<Table: KeyTable>(
        of key: MergeSource.EpochKey, at custodians: [String], issuedAt: Int64, now: Int64, in table: inout Table
    ) {
        let known = table.escrow(key.checkValue)
        var escrow = known ?? EpochEscrow(checkValue: key.checkValue, epoch: key.number)
        // The number of an epoch that this history never began says nothing of what its key opens.
        if known == nil { escrow.isRestored = table.epoch(key.number)?.keyCheckValue != key.checkValue }
        escrow.lastBackupAt = max(escrow.lastBackupAt, issuedAt)
        let retention = table.lifecycle().settings.backupRetention
        escrow.wipeAfter = max(escrow.wipeAfter, min(min(issuedAt, now) + retention, Milliseconds.latest))
        for custodian in custodians {
            let share = escrow.shares.first { $0.custodian == custodian }
            guard share.map({ $0.confirmedAt ?? .max < min(issuedAt, now) }) ?? true else { continue }
            escrow.shares.removeAll { $0.custodian == custodian }
            escrow.shares.append(ShareWipe(custodian: custodian))
        }
        if escrow != known { table.put(escrow) }
    }

    // MARK: Deciding

    private static func settle<Table: KeyTable>(
        _ name: SourceName, as state: MergeSource.State, trail: Trail, in table: inout Table
    ) throws(Refusal) {
        guard let source = table.ledger().source(name) else { return }
        let own = table.trail()
        var branches: [Branch] = []
        for mark in trail.marks where state == .merged {
            guard own.contains(TrailPlace(mark: mark.id, number: .max, index: mark.last)) != .yes else { continue }
            branches.append(Branch(mark: mark.id))
            branches[branches.count - 1].mergedThrough = mark.last
        }
        if state == .discarded, !name.isRemnant, let end = source.end {
            branches = [Branch(mark: end.mark)]
            branches[0].discardedThrough = end.index
        }
        changeLedger(in: &table) { ledger in
            for branch in branches { ledger.absorb(branch) }
            ledger.change(name) { source in
                source.state = state
                if state != .partlyMerged { source.permits = [] }
            }
        }
        // Backups are ranked by generation first, and the source's branch may have come further in its terms.
        guard state != .partlyMerged else { return }
        try change(&table) { $0.generation = max($0.generation, source.generation + 1) }
    }

    /// The rows count as a survivor's that is behind everything, so the replacement first makes a remnant of them.
    private static func giveWay<Table: KeyTable>(to name: SourceName, attempt: UInt64, in table: inout Table)
        throws(Refusal)
    {
        let start = HistoryPosition(generation: 0, term: 0, index: 0)
        let origin = Restoration.Origin(backup: "", group: 0, position: start, time: 0)
        var restoration = Restoration(.redoing, origin: origin, attempt: attempt)
        restoration.formerApprovers = table.approvers()
        restoration.successor = name.description
        try change(&table) { record in
            restoration.holds = record.restoration?.holds ?? false
            record.restoration = restoration
            record.partialRestore = nil
        }
    }
}

extension KnownHistory {
    /// The oldest record of a backup that needs nothing more.
    fileprivate var forgettableSource: SourceName? {
        let open = openSources.map(\.name)
        return ledger.sources.map(\.name).first { !$0.isRemnant && !open.contains($0) }
    }
}

extension ApprovalGate {
    /// What approvers read of the command; nil if it needs no approval.
    static func describe(_ command: HistoryCommand) -> [String]? {
        let line = { (digest: [UInt8]) in "its manifest has the SHA-256 \(Hexadecimal.encode(digest))" }
        switch command {
        case .giveWay(let name, let digest):
            return [
                "replace all data by \(name.phrase), with its policies and approvers", line(digest),
                "the present data becomes a remnant",
            ]
        case .beginMerge(let name, let digest):
            return ["merge \(name.phrase)", line(digest), "its keys, versions and secrets are added, and no right"]
        case .discard(let name, let digest):
            return ["discard \(name.phrase)", line(digest), "the keys and secrets that only it has are lost for good"]
        case .noteRemnant, .forgetRemnant, .noteBackup, .redo, .acknowledge, .awaitSources, .conclude, .finishMerge:
            return nil
        }
    }
}

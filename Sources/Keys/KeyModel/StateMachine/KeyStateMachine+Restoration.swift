import Raft
import Sovereignty

/// The stages between the beginning of a restore or a recovery and the opening of the placement.
extension KeyStateMachine {
    /// The most rows that one entry removes.
    static let discardedRows = 4096

    static func apply<Table: KeyTable>(
        _ step: RestoreStep, _ gate: ApprovalGate, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let principal = gate.command.header.principal
        switch step {
        case .begin(let origin, let generation, _, let opening):
            try begin(origin, generation: generation, attempt: gate.index, in: &table)
            try change(&table) { record in
                record.restoration?.redoes = opening.redoes
                record.restoration?.holds = opening.holds
            }
        case .load(let items, _):
            try change(&table) { $0.restoration?.entries &+= 1 }
            return try restore(items, in: &table)
        case .finish(let opening, _):
            // No trail tells that a source without marks is the one that was restored.
            if let source = table.placement().flatMap({ SourceName($0.restoring) }) {
                changeLedger(in: &table) { $0.change(source) { $0.state = .merged } }
            }
            try change(&table) { record in
                record.restoring = ""
                record.restoration?.holds = opening.holds
                record.proceed(to: opening.firstStage)
            }
            noteGoingBack(at: now, in: &table)
            replaceEpochAndTenantKeys(in: &table)
        case .close(let origin, let opening, let lost):
            if table.placement()?.restoration == nil { noteGoingBack(at: now, in: &table) }
            try close(at: origin, opening, attempt: gate.index, in: &table)
            addFormerHolders(lost, in: &table)
        case .redo(let changes, _):
            for change in changes { try redo(change, index: gate.index, now: now, in: &table) }
        case .finishRedo: try change(&table) { $0.proceed(to: $0.restoration?.holds == true ? .held : nil) }
        case .open:
            try change(&table) { record in
                record.mode.mayLackRevocations = false
                record.proceed(to: nil)
            }
        case .abandon(_, let replacement): try abandon(for: replacement?.backup ?? "", attempt: gate.index, in: &table)
        case .discard: try discard(&table)
        case .beginPartial(var partial):
            partial.requester = principal
            partial.grantedAt = now
            try change(&table) { $0.partialRestore = partial }
        case .add(let key, let grants, let backup):
            let outcome = try add(key, grants: grants, of: backup, by: principal, now: now, in: &table)
            try redoPendingSteps(index: gate.index, now: now, in: &table) { $0.key == key.id }
            return outcome
        case .addResources(let changes, let backup):
            return try add(changes, of: backup, by: principal, index: gate.index, now: now, in: &table)
        case .finishPartial(let backup):
            let partial = table.placement()?.partialRestore
            guard partial?.backup == backup, partial?.requester == principal else { break }
            try change(&table) { $0.partialRestore = nil }
        }
        return .accepted
    }

    /// Refuses a step that does not follow from the present stage.
    static func check<Table: KeyTable>(_ step: RestoreStep, in table: inout Table) throws(Refusal) {
        try FeatureLevel.validate(FeatureLevel.safeRestores, inForce: table.featureLevel())
        let record = try placement(of: &table)
        switch step {
        case .begin(let origin, _, let attempt, _):
            guard record.restoration?.attempt ?? 0 == attempt else { throw Refusal(.restoreTakenOver) }
            if let restoration = record.restoration, restoration.stage != .loading {
                throw record.refusal(in: restoration.stage)
            }
            try checkRestorable(origin.backup, in: &table)
        case .load(_, let attempt), .finish(_, let attempt): try record.require(.loading, of: attempt)
        case .redo(let changes, let attempt):
            try record.require(.redoing, of: attempt)
            for change in changes { try FeatureLevel.validate(change.featureLevel, inForce: table.featureLevel()) }
        case .finishRedo(let attempt): try record.require(.redoing, of: attempt)
        case .open(attempt: let seen): try record.require(.held, of: seen)
        case .abandon(let attempt, let replacement):
            guard replacement.map({ isRestorableName($0.backup, in: &table) }) ?? true else {
                throw Refusal(.malformedBackupName)
            }
            try record.checkAbandonable(attempt, for: replacement?.position)
        case .beginPartial(let partial):
            guard NameRules.isPrintable(partial.backup, 1...64) else { throw Refusal(.malformedBackupName) }
            guard partial.key.map({ $0.placement == record.placement.name && partial.covers($0) }) ?? true else {
                throw Refusal(.otherPlacement, .placement(record.placement.name))
            }
        case .close, .discard, .add, .addResources, .finishPartial: break
        }
    }

    static func change<Table: KeyTable>(
        _ table: inout Table, _ body: (inout PlacementRecord) -> Void
    ) throws(Refusal) {
        var record = try placement(of: &table)
        body(&record)
        table.setPlacement(record)
    }

    private static func begin<Table: KeyTable>(
        _ origin: Restoration.Origin, generation: UInt64, attempt: UInt64, in table: inout Table
    ) throws(Refusal) {
        var restoration = Restoration(.loading, origin: origin, attempt: attempt)
        restoration.formerApprovers = table.placement()?.restoration?.formerApprovers ?? table.approvers()
        _ = try beginRestore(of: origin.backup, in: &table)
        forgetHistory(in: &table)
        try change(&table) { record in
            record.restoration = restoration
            let highest = max(record.generation, origin.position.generation)
            record.generation = max(generation, highest == .max ? highest : highest + 1)
        }
    }

    /// A placement that was closed before it lost its majority stays in its stage, which is the stricter one.
    private static func close<Table: KeyTable>(
        at origin: Restoration.Origin, _ opening: Restoration.Opening, attempt: UInt64, in table: inout Table
    ) throws(Refusal) {
        let present = try placement(of: &table)
        // The abandoned history may have wrapped keys under an epoch that is only pending here. No receipt would wait
        // for that epoch's key, so it must never be used.
        for epoch in table.epochsInUse() where epoch.state == .pending { _ = try retireEpoch(epoch.number, in: &table) }
        if origin.isRecovery {
            noteRecovery(in: &table)
            forgetPendingLeases(in: &table)
            noteRecoveryOfPartners(now: min(table.clock(), Milliseconds.latest), in: &table)
        }
        // The founder of a new history is in no mode, and its rows name a witness only when they have regions again.
        var mode = origin.isRecovery && origin != present.restoration?.origin ? ModeRecord() : present.mode
        mode.mayLackRevocations = present.mode.mayLackRevocations || opening.mayLackRevocations
        if mode != present.mode { try change(&table) { $0.mode = mode } }
        guard let stage = opening.firstStage, present.restoreRefusal == nil else { return }
        var restoration = present.restoration ?? Restoration(stage, origin: origin, attempt: attempt)
        if present.restoration == nil {
            restoration.formerApprovers = table.approvers()
            restoration.survivorEnd = table.trail().end
        }
        restoration.stage = stage
        restoration.redoes = restoration.redoes || opening.redoes
        restoration.holds = opening.holds || present.isHeld && !restoration.awaitsSources
        restoration.awaitsSources = false
        try change(&table) { $0.restoration = restoration }
    }

    /// Receipts must wait for every disk that had an epoch key, also if it got the key after the end of this log.
    static func addFormerHolders<Table: KeyTable>(_ lost: [Wipe], in table: inout Table) {
        for disk in lost where ReplicaID(disk.replica).isWellFormed {
            var record = table.lifecycle()
            guard NameRules.isName(disk.node), NameRules.isName(disk.region), table.holder(disk.replica) == nil,
                !record.accounts(for: disk.replica)
            else { continue }
            let wipe = Wipe(replica: disk.replica, node: disk.node, region: disk.region)
            record.formerHolders.append(FormerHolder(wipe, oldestEpoch: EpochNumber(0)))
            table.setLifecycle(record)
            replaceEpochAndTenantKeys(in: &table)
        }
    }

    /// The placement stays closed for the `next` backup, so that it never looks like one that has no keys.
    private static func abandon<Table: KeyTable>(for next: String, attempt: UInt64, in table: inout Table)
        throws(Refusal)
    {
        let present = try placement(of: &table)
        // A restore that began below this feature level has left only the name of its backup.
        let unknown = HistoryPosition(generation: 0, term: 0, index: 0)
        let origin = Restoration.Origin(backup: present.restoring, group: 0, position: unknown, time: 0)
        var restoration = present.restoration ?? Restoration(.discarding, origin: origin, attempt: attempt)
        if present.restoration == nil { restoration.formerApprovers = table.approvers() }
        restoration.stage = .discarding
        try change(&table) { record in
            record.restoration = restoration
            record.restoring = next
            record.partialRestore = nil
        }
        try discard(&table)
    }

    /// Shares and former holders stay on record, since giving up a restore wipes none of them.
    private static func discard<Table: KeyTable>(_ table: inout Table) throws(Refusal) {
        guard let restoration = table.placement()?.restoration, restoration.stage == .discarding else { return }
        guard table.removeContents(limit: discardedRows) else { return }
        for var epoch in table.openEpochs() where epoch.tenantKeys > 0 {
            epoch.tenantKeys = 0
            table.put(epoch)
        }
        for request in table.approvalRequests() where restoration.formerApprovers != table.approvers() {
            table.remove(request)
        }
        table.setApprovers(restoration.formerApprovers)
        table.setBackupSettings(BackupSettings())
        forgetHistory(in: &table)
        try change(&table) { $0.restoration = nil }
        // Old files keep the removed rows, and the epoch key opens them.
        replaceEpochAndTenantKeys(in: &table)
    }

    static func redo<Table: KeyTable>(_ change: RepeatedChange, index: UInt64, now: Int64, in table: inout Table)
        throws(Refusal)
    {
        if case .revokeGrant(let id, _) = change {
            let grants = table.grants(on: id)
            guard grants.contains(where: change.revokes) else { return }
            return table.setGrants(grants.filter { !change.revokes($0) }, on: id)
        }
        if case .destroySecret(let id, let secret, let versions, let period) = change {
            return try redoDestruction(
                of: id, secret: secret, versions: versions, writtenIn: period, now: now, in: &table)
        }
        if case .deleteResource(let id, _) = change {
            guard let kind = table.resourceCatalog.kind(id.kind), let resource = table.resource(id),
                change.deletes(resource)
            else { return }
            if let subscription = Subscription(stored: resource) {
                return try redoRemoval(of: subscription, index: index, now: now, in: &table)
            }
            return replace(resource, with: nil, of: kind, in: &table)
        }
        if case .limitTenantCaching(let name, let lost) = change {
            return redoCaching(lost, ofTenant: name, in: &table)
        }
        if case .revokeName(let name, let date) = change {
            try redoRevocation(of: name, madeAt: date, now: now, in: &table)
            return
        }
        if case .disableKey(let id) = change { redoDisabling(ofCopy: id, now: now, in: &table) }
        guard let before = change.key.flatMap({ table.key($0) }) else { return }
        var key = before
        key.redo(change, tenant: table.tenant(key.tenant), now: now)
        guard key != before else { return }
        // The record of an export does not count as a new generation of the key.
        if case .recordExport = change { return table.put(key) }
        _ = try update(&key, in: &table)
        noteStaleness(for: key.caching, in: &table)
    }
}

extension PlacementRecord {
    /// Nil opens the placement, unless it has to wait for an operator.
    mutating func proceed(to stage: Restoration.Stage?) {
        guard let stage = stage ?? (mode.mayLackRevocations ? .held : nil) else {
            restoration = nil
            return
        }
        restoration?.stage = stage
    }

    func require(_ stage: Restoration.Stage, of attempt: UInt64) throws(Refusal) {
        guard let restoration else { throw Refusal(.noRestoreUnderWay) }
        guard restoration.attempt == attempt else { throw Refusal(.restoreTakenOver) }
        guard restoration.stage == stage else { throw Refusal(.restoreInAnotherStage) }
    }

    /// Whether approvers, if there are any, decide on a replacement: they guarded the rows, or the empty placement.
    package func needsApproval(toBeReplacedBy backup: String) -> Bool {
        guard restoring != backup, restoration?.successor != backup else { return false }
        return restoration.map { $0.origin.isRecovery || !$0.formerApprovers.isEmpty } ?? true
    }

    /// For the `expectedGeneration` of a command with new wraps, read before they are made; zero where the rows are
    /// there to stay. After a replacement, the number of a tenant key can stand for other material.
    package var wrapGuard: UInt64 { restoration == nil ? 0 : generation &+ 1 }

    /// Throws unless the rows can be given up without losing a key that no backup has.
    package func checkAbandonable(_ attempt: UInt64, for replacement: HistoryPosition?) throws(Refusal) {
        guard restoration != nil || !restoring.isEmpty else { throw Refusal(.noRestoreUnderWay) }
        guard restoration?.attempt ?? 0 == attempt else { throw Refusal(.restoreTakenOver) }
        guard let restoration, restoration.stage != .discarding else { return }
        guard !restoration.hasNewKeys else { throw Refusal(.restoreHasNewKeys, .placement(placement.name)) }
        let isReplacedWhole = replacement.map { $0 >= restoration.origin.position } ?? false
        guard !restoration.origin.isRecovery || isReplacedWhole else {
            throw Refusal(.recoveryAheadOfBackup, .placement(placement.name))
        }
    }
}

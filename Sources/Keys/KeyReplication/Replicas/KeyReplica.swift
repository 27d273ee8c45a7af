package import Cluster
package import KeyModel
package import Raft
package import Storage

/// A placement group's state machine on its replicated table. Called on the shard's thread only; `view` serves every
/// thread.
package final class KeyReplica: ReplicatedStateMachine {
    package let view: KeyView

    private let enforcement: PlacementEnforcement
    private let highestFeatureLevel: UInt32
    private let cache: ApplyCache
    private let observer: (any ChangeObserver)?
    private let verifier: any ApprovalVerifier
    /// Applied since the last commit.
    private var changes: [AppliedChange] = []
    private var release: BackgroundWork?
    /// Set while the rows are of a newer program than this one.
    private var isOutdated = false

    /// `enforcement` is switched off by tests of the other locks only; another `highestFeatureLevel` than this
    /// program's stands for an older or newer program in simulation, which also brings its own `verifier`. All
    /// replicas of a group must have the same `idempotencyLimit`, which only simulations lower.
    package init(
        view: KeyView = KeyView(), enforcement: PlacementEnforcement = .strict,
        highestFeatureLevel: UInt32 = KeyStateMachine.highestFeatureLevel, observer: (any ChangeObserver)? = nil,
        verifier: any ApprovalVerifier = P256ApprovalVerifier(),
        idempotencyLimit: Int = KeyStateMachine.maximumIdempotencyRecords
    ) {
        self.view = view
        self.enforcement = enforcement
        self.highestFeatureLevel = highestFeatureLevel
        self.observer = observer
        self.verifier = verifier
        cache = ApplyCache(view: view, idempotencyLimit: idempotencyLimit)
    }

    package var compactionLimit: LogIndex? { observer?.compactionLimit }

    package func apply(_ payload: [UInt8], at position: LogPosition, to tables: inout TableTransaction) -> ApplyResult {
        if let damage = cache.damage { return .halt(damage) }
        if isOutdated { return .halt("the group uses a feature level that this program does not have") }
        let command: KeyCommand
        do throws(CodecError) {
            command = try KeyCommandCodec.decode(payload)
        } catch {
            return .halt("the entry at \(position.index.rawValue) is not understood: \(error.reason)")
        }
        guard KeyStateMachine.understands(command, upTo: highestFeatureLevel) else {
            return .halt(
                "the entry at \(position.index.rawValue) asks for a feature level that this program does not have")
        }
        guard view.resourceCatalog.knowsKinds(of: command) else {
            return .halt(
                "the entry at \(position.index.rawValue) has a kind of resource that this program does not have")
        }
        var table = StoredKeyTable(cache)
        swap(&table.rows.transaction, &tables)
        var facts = ChangeFacts()
        let outcome = apply(command, at: position, to: &table, noting: &facts)
        let isAudited = observer != nil && !command.header.auditRecord.isEmpty
        let mark = isAudited ? ChangeMark(of: command, at: position.index.rawValue, outcome: outcome, in: &table) : nil
        swap(&table.rows.transaction, &tables)
        if let damage = table.rows.damage ?? cache.damage { return .halt(damage) }
        if !facts.isEmpty { view.recentChanges.add(facts, at: position.index.rawValue) }
        if isAudited {
            changes.append(
                AppliedChange(position: position, command: command, outcome: outcome, facts: facts, mark: mark))
        }
        return .outcome(outcome)
    }

    private func apply(
        _ command: KeyCommand, at position: LogPosition, to table: inout StoredKeyTable, noting facts: inout ChangeFacts
    ) -> CommandOutcome {
        let policyName: String? =
            switch command.body {
            case .putPolicy(let policy): policy.name
            case .deletePolicy(let name): name
            default: nil
            }
        let before = policyName.flatMap { table.policy(named: $0)?.version }
        let outcome = KeyStateMachine.apply(
            command, at: (position.term.rawValue, position.index.rawValue), to: &table, enforcement: enforcement,
            verifier: verifier
        ) { request, approvers in
            facts.approval = request
            facts.approvers = approvers
        }
        // A refused command and a repeated one leave the generation as it is.
        let after = policyName.flatMap { table.policy(named: $0)?.version }
        if after != before { facts.policyGeneration = after ?? before }
        return outcome
    }

    /// The second lock for members: a replica joins only if it is a holder, under jurisdictions that the placement
    /// allows. Under an assignment members change towards it only. Neither a non-voter nor a replica without the epoch
    /// keys gets a vote.
    package func admits(_ change: MembershipProposal, in tables: inout TableTransaction) -> Bool? {
        var table = StoredKeyTable(cache)
        swap(&table.rows.transaction, &tables)
        defer { swap(&table.rows.transaction, &tables) }
        let isAdmitted = admits(change, by: &table)
        return cache.damage == nil && table.rows.damage == nil ? isAdmitted : nil
    }

    private func admits(_ change: MembershipProposal, by table: inout StoredKeyTable) -> Bool {
        for replica in change.added {
            guard let record = table.placement(), let holder = table.holder(replica.rawValue),
                enforcement == .off || record.placement.permits(jurisdictions: holder.jurisdictions)
            else { return false }
        }
        if let assigned = table.placement()?.assignment {
            let epochs = table.epochsInUse()
            guard change.added.allSatisfy({ assigned.contains($0.rawValue) }),
                change.promoted.allSatisfy({ assigned.replicas.contains($0.rawValue) }),
                !change.removed.contains(where: { assigned.contains($0.rawValue) }),
                !change.promoted.contains(where: { voter in epochs.contains { $0.isMissing(at: voter.rawValue) } })
            else { return false }
        }
        let holders = table.holders()
        let isOneLeft = holders.contains { holder in !change.removed.contains { $0.rawValue == holder.replica } }
        return change.removed.isEmpty || isOneLeft
    }

    /// The commands may never be committed. A replica is elected with them, though, and then commits them.
    package func witnessLineage(after commands: [LoggedCommand]) -> WitnessLineage? {
        var mode = view.placement?.mode ?? ModeRecord()
        for command in commands {
            guard case .beginMode(let change)? = (try? KeyCommandCodec.decode(command.payload))?.body else { continue }
            mode = mode.applying(change, inTerm: command.term.rawValue, at: 0) ?? mode
        }
        return mode.lineage
    }

    package func didCommit(_ changes: TableChanges, at position: LogPosition) {
        release = view.update(changes, decoded: cache.keys, dropsContents: cache.hasDroppedContents, at: position)
        cache.committed()
        observer?.didApply(exchange(&self.changes, with: []), through: position.index, featureLevel: view.featureLevel)
    }

    package func takeRelease() -> BackgroundWork? { release.take() }

    package func didLoad(_ table: any TableReader, at position: LogPosition) {
        let loader = newLoader()
        loader.read(table, at: position)
        didLoad(table, at: position, readBy: loader)
    }

    package func makeLoader() -> (any TableLoader)? { newLoader() }

    package func didLoad(_ table: any TableReader, at position: LogPosition, readBy loader: any TableLoader) {
        guard let loader = loader as? KeyTableLoader, var contents = loader.take() else {
            return didLoad(table, at: position)
        }
        view.exchangeState(with: &contents.view)
        view.recentChanges.removeAll()
        cache.exchangeRows(with: &contents.applyRows)
        loader.keep(contents)
        observer?.didLoad(at: position.index, featureLevel: view.featureLevel)
        isOutdated = view.featureLevel > highestFeatureLevel
    }

    private func newLoader() -> KeyTableLoader {
        KeyTableLoader(resourceCatalog: view.resourceCatalog, idempotencyLimit: cache.own.idempotency.limit)
    }
}

import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft
package import RemnantOperations
package import ServiceCore
import Storage
import Synchronization

/// Makes this node's groups what the directory says they should be: creates and wipes replicas, and takes the
/// steps of the groups that it leads.
package final class PlacementController: Sendable {
    let core: NodeCore
    private let remnants: RemnantKeeper
    private let divergence: DivergenceWatch
    private let didWipe: @Sendable (PlacementName) -> Void
    /// By group: the departure whose wipe has its audit record, so that a confirmation which fails adds no second one.
    private let recorded = Mutex<[UInt64: Departure]>([:])
    private let observe: @Sendable (KMSError) -> Void
    private let statuses: SharedStatuses
    /// By group: the leaders that its replica here was last told to prefer.
    private let preferences = Mutex<[UInt64: [UInt64]]>([:])

    private static let pause = Duration.milliseconds(200)

    package init(
        core: NodeCore, remnants: RemnantKeeper, didWipe: @escaping @Sendable (PlacementName) -> Void = { _ in },
        observe: @escaping @Sendable (KMSError) -> Void
    ) {
        self.remnants = remnants
        self.didWipe = didWipe
        divergence = DivergenceWatch(core: core)
        GroupReport.serve(at: core)
        NeededEpochKeys.serve(at: core)
        self.core = core
        self.observe = observe
        statuses = SharedStatuses(of: core.cluster)
        core.cluster.guardGroups(
            by: PlacementGuard(directory: core.directory, region: core.region.name, locks: core.locks))
    }

    var own: UInt64 { core.cluster.replica.rawValue }

    /// Works until cancelled.
    package func run() async {
        async let comparing: Void = divergence.run()
        async let leading: Void = core.controlEach(pause: Self.pause, followsDirectory: true) { [self] runtime, _ in
            var known: SettledMembers?
            return { [self] in
                await attemptPass(observe: observe) { () throws(KMSError) in try await lead(runtime, known: &known) }
            }
        }
        await core.cluster.watchDirectory().run(pause: Self.pause) { _ in
            await attemptPass(observe: observe, reconcile)
        }
        await leading
        await comparing
    }

    /// Creates and wipes replicas as the directory says. One that fails holds no other one up.
    @discardableResult
    package func reconcile() async throws(KMSError) -> NextPass {
        // A fenced node keeps its stores as they are, whatever its own copy of the directory says.
        guard core.cluster.fence == nil else { return .settled }
        var next = NextPass.settled
        var failure = KMSError?.none
        for id in core.directory.state.groups.map(\.id) where !Task.isCancelled {
            do {
                next = next.or(try await reconcile(group: id))
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
        return next
    }

    private func reconcile(group id: UInt64) async throws(KMSError) -> NextPass {
        let state = core.directory.state.narrowed(toGroup: id)
        guard let group = state.group(id), let placement = state.placement(group.placement) else { return .settled }
        if mustWipe(group) != nil {
            preferences.withLock { $0[id] = nil }
            return try await wipeReplica(of: id)
        }
        if let forgotten = forgottenReplica(beside: group) { return try await remove(forgotten, for: group) }
        if let kept = core.placements[group.placement], kept.status.isFenced {
            preferences.withLock { $0[id] = nil }
            return try await removeIfSuperseded(kept, of: group)
        }
        let preference = Self.preference(of: placement, replicas: group.replicas, in: state)
        if group.holders.contains(own), core.placements[group.placement] == nil {
            if core.cluster.publishedStatus(of: GroupID(id))?.isFenced == true {
                // An earlier attempt to remove the kept replica has failed halfway.
                return try await removeOnceLed(group)
            }
            try await createReplica(group, placement: placement, preference: preference, in: state)
        }
        guard let runtime = core.placements[group.placement] else { return .settled }
        if await isAbandoned(group) { core.cluster.setAside(runtime.group) }
        if preferences.withLock({ $0.updateValue(preference, forKey: id) }) != preference {
            core.cluster.preferLeaders(preference.map { ReplicaID($0) }, of: runtime.group)
        }
        return .settled
    }

    /// Fourth lock: a node makes no replica of a group that its own certified region does not allow, whatever it is
    /// told.
    private func createReplica(
        _ group: DirectoryGroup, placement: Placement, preference: [UInt64], in state: DirectoryState
    )
        async throws(KMSError)
    {
        guard core.locks.permit(region: core.region.name, toHold: placement, by: .receive, in: state) else {
            throw KMSError(
                .sovereigntyViolation, "placement \(placement.name) may not be held in region \(core.region.name)")
        }
        let view = KeyView(resourceCatalog: core.resourceCatalog)
        let changed = ChangedRows()
        let replica = KeyReplica(
            view: view, enforcement: core.locks.enforces(.apply) ? .strict : .off,
            observer: core.changes?.observer(of: GroupID(group.id), placement: placement.name.rawValue))
        // The first members begin together; who is told later begins empty and is brought in by the leader.
        let isFounder = group.version == 1
        let membership = isFounder ? Membership(founding: group, in: state) : Membership()
        do {
            let specification = GroupSpecification(
                group: GroupID(group.id), membership: membership, label: Array(placement.name.rawValue.utf8),
                leaderPreference: preference.map { ReplicaID($0) })
            let status = try await core.cluster.createGroup(
                specification, machine: TrackedReplica(replica, noting: changed))
            core.placements.insert(
                PlacementRuntime(
                    name: placement.name, group: GroupID(group.id), view: view, status: status, changedRows: changed))
        } catch {
            throw KMSError(.internalError, "a replica of placement \(placement.name) could not be made", cause: error)
        }
    }

    /// Replicas in the order in which they should lead: by the placement's preferred regions.
    private static func preference(of placement: Placement, replicas: [UInt64], in state: DirectoryState) -> [UInt64] {
        placement.leaderPreference.flatMap { region in
            replicas.filter { state.node(replica: $0)?.region == region }
        }
    }

    // MARK: Leading

    /// A group's condition when its members were all that they should be. Only its leader changes them, so this holds
    /// for the rest of the term, and spares the shard a question after each write.
    private struct SettledMembers {
        let status: GroupStatus
        let end = ContinuousClock.now + Trigger.resync * 2 / 3
    }

    /// Proposals follow each other at once; a change of members needs time to take effect.
    private func lead(_ runtime: PlacementRuntime, known: inout SettledMembers?) async throws(KMSError) -> NextPass {
        guard runtime.status.isLeader, !runtime.status.isStopped else { return .settled }
        let state = core.directory.state.narrowed(toGroup: runtime.group.rawValue)
        guard let group = state.groups.first, !group.replicas.isEmpty, mustWipe(group) == nil else { return .settled }
        let isDone = { (status: GroupStatus) in
            MembershipPlan(of: group, in: state, view: runtime.view).next(from: status) == .done
        }
        let next = { LeaderStep(for: group, in: state, view: runtime.view, status: $0) }
        if let known, .now < known.end, known.status.term == runtime.status.term,
            isDone(known.status), next(known.status) == nil
        {
            return .settled
        }
        known = nil
        var last: LeaderStep?
        while runtime.status.isLeader, let status = await statuses.status(of: runtime.group) {
            guard let step = next(status) else {
                // No event tells that a learner has caught up.
                guard isDone(status) else { return .soon }
                known = SettledMembers(status: status)
                return .settled
            }
            guard step != last, !Task.isCancelled else { break }
            last = step
            switch step {
            case .propose(let body):
                try await core.proposer.proposeOwn(body, at: runtime, purpose: "placement")
                continue
            case .changeMembers(let change): try await core.cluster.take(change, in: runtime.group)
            case .tellDirectory(let body): try await core.proposer.proposeToDirectory(body, in: core.ownContext)
            }
            break
        }
        return .soon
    }

    // MARK: Leaving

    private func mustWipe(_ group: DirectoryGroup) -> Departure? {
        group.departure(of: core.cluster.replica.node).flatMap {
            [.released, .abandoned].contains($0.state) ? $0 : nil
        }
    }

    /// Removes rows, log and epoch keys, and says so when they have left the files. Each part may be repeated.
    private func wipeReplica(of id: UInt64) async throws(KMSError) -> NextPass {
        try await core.cluster.quorumRead(of: GroupID.directory)
        guard let group = core.directory.state.group(id), let departure = mustWipe(group) else { return .soon }
        let confirmation = DirectoryCommand.Body.confirmWipe(
            group: id, node: departure.node, version: departure.version)
        if let forgotten = forgottenReplica(beside: group) {
            // A restore may have brought the forgotten keys into this group, so its receipts must wait for this disk.
            // A group that is being removed has no keys.
            guard group.replicas.isEmpty else { return try await makeRemnant(of: forgotten, for: group) }
            try await core.proposer.proposeToDirectory(confirmation, in: core.ownContext)
            return .soon
        }
        var isExcluded = false
        if let runtime = core.placements[group.placement] {
            try await checkDispensable(runtime, of: group)
            if !runtime.status.isFenced, !runtime.status.hasDiverged, !group.replicas.isEmpty {
                isExcluded = try await divergence.isExcluded(runtime, from: group)
            }
        }
        try await removeReplica(of: group, isExcluded: isExcluded)
        let isGone = await core.cluster.inspect(GroupID(id)) { $0.isSwept && (try? $0.log(of: GroupID(id))) == nil }
        // Receipts wait for this confirmation, and a remnant still opens keys. A group that is being removed has none.
        guard isGone, group.replicas.isEmpty || !remnants.hasRemnant(of: group.placement) else { return .soon }
        if recorded.withLock({ $0[id] != departure }) {
            try await record(.federation(.replicaWiped), in: group.placement)
            recorded.withLock { $0[id] = departure }
        }
        try await core.proposer.proposeToDirectory(confirmation, in: core.ownContext)
        didWipe(group.placement)
        return .soon
    }

    func record(_ effect: AuditEffect, in placement: PlacementName) async throws(KMSError) {
        try await core.serve(.manageNodes, in: core.ownContext) { call in
            call.record.decision = .allow
            call.record.placement = placement.rawValue
            call.record.effect = effect
        }
    }

    /// The only place where a node ends its replica of a placement. `spared` has the check values of the epoch keys
    /// that stay. `isExcluded` says that the placement never had the replica's last write.
    func removeReplica(of group: DirectoryGroup, sparing spared: [[UInt8]] = [], isExcluded: Bool = false)
        async throws(KMSError)
    {
        // Such a replica is of a history that has lost, and may have the only copy of a key.
        if let status = core.cluster.publishedStatus(of: GroupID(group.id)),
            status.isFenced || status.hasDiverged || isExcluded
        {
            let wasStopped = status.isStopped
            try await remnants.keep(status.group, of: group.placement)
            guard status.isStopped || !wasStopped else {
                throw KMSError(.stale, "a recovery has continued the replica meanwhile")
            }
        }
        if let runtime = core.placements[group.placement] {
            core.placements.remove(runtime.name)
            runtime.release()
            core.usage.forget(runtime.name)
        }
        do {
            for key in core.materials.epochs.list(of: group.placement.rawValue) where !spared.contains(key.checkValue) {
                try core.materials.wipe(group.placement, epoch: EpochNumber(key.id.epoch))
            }
            if core.cluster.publishedStatus(of: GroupID(group.id)) != nil {
                try await core.cluster.removeGroup(GroupID(group.id))
            }
        } catch {
            throw KMSError(
                .internalError, "the replica of placement \(group.placement) could not be wiped", cause: error)
        }
    }

    /// Nodes of every jurisdiction write to the directory, so its word alone destroys no key: the group itself must
    /// confirm that it works without this replica.
    private func checkDispensable(_ runtime: PlacementRuntime, of group: DirectoryGroup) async throws(KMSError) {
        if group.replicas.isEmpty, !runtime.view.hasIrreplaceableData { return }
        guard await GroupReport.ask(about: group, from: core)?.needsCaller == false else {
            throw KMSError(
                reason: .replicaStillNeeded, "placement \(runtime.name) has not confirmed that this replica may go")
        }
    }
}

extension DirectoryState {
    /// With no other group and no other placement, so that what is looked up for each group is found at once.
    fileprivate func narrowed(toGroup id: UInt64) -> DirectoryState {
        var state = self
        state.groups = Self.find(id, in: groups, by: \.id)
        state.placements = state.groups.flatMap { Self.find($0.placement, in: placements, by: \.name) }
        return state
    }

    /// Binary search: the view keeps the rows in order.
    private static func find<Row, ID: Comparable>(_ wanted: ID, in rows: [Row], by id: (Row) -> ID) -> [Row] {
        var low = 0
        var high = rows.count
        while low < high {
            let middle = (low + high) / 2
            if id(rows[middle]) < wanted { low = middle + 1 } else { high = middle }
        }
        return rows[low...].prefix(1).filter { id($0) == wanted }
    }
}

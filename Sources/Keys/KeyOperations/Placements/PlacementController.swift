import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft
import Storage
import Synchronization

/// Makes this node's groups what the directory says they should be: creates and wipes replicas, and takes the
/// steps of the groups that it leads.
package final class PlacementController: Sendable {
    private let service: KeyService
    private let didWipe: @Sendable (PlacementName) -> Void
    /// By group: the departure whose wipe has its audit record, so that a confirmation which fails adds no second one.
    private let recorded = Mutex<[UInt64: Departure]>([:])
    private let observe: @Sendable (String) -> Void

    package init(
        service: KeyService, didWipe: @escaping @Sendable (PlacementName) -> Void = { _ in },
        observe: @escaping @Sendable (String) -> Void
    ) {
        self.didWipe = didWipe
        GroupReport.serve(at: service)
        self.service = service
        self.observe = observe
        service.cluster.guardGroups(by: PlacementGuard(directory: service.directory, region: service.region.name))
    }

    private var own: UInt64 { service.cluster.replica.rawValue }

    /// Works until cancelled.
    package func run() async {
        await repeatUntilCancelled(every: .milliseconds(200), observe: observe, step: reconcile)
    }

    /// Compares every group with the directory and moves it towards it. One that fails holds no other one up.
    package func reconcile() async throws(KMSError) {
        var failure: KMSError?
        for id in service.directory.state.groups.map(\.id) {
            do {
                try await reconcile(group: id)
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    private func reconcile(group id: UInt64) async throws(KMSError) {
        let state = service.directory.state
        guard let group = state.group(id), let placement = state.placement(group.placement) else { return }
        if mustWipe(group) != nil { return try await wipeReplica(of: id) }
        let preference = Self.preference(of: placement, replicas: group.replicas, in: state)
        if group.replicas.contains(own), service.placements[group.placement] == nil {
            try await createReplica(group, placement: placement, preference: preference, in: state)
        }
        guard let runtime = service.placements[group.placement] else { return }
        service.cluster.preferLeaders(preference.map { ReplicaID($0) }, of: runtime.group)
        try await lead(runtime, group: group, in: state)
    }

    /// Fourth lock: a node makes no replica of a group that its own certified region does not allow, whatever it is
    /// told.
    private func createReplica(
        _ group: DirectoryGroup, placement: Placement, preference: [UInt64], in state: DirectoryState
    )
        async throws(KMSError)
    {
        guard SovereigntyLocks.receive.permits(region: service.region.name, placement: placement, in: state) else {
            throw KMSError(
                .sovereigntyViolation, "placement \(placement.name) may not be held in region \(service.region.name)")
        }
        let view = KeyView()
        let machine = KeyReplica(
            view: view, enforcement: SovereigntyLocks.apply.isOpened ? .off : .strict,
            observer: service.changes?.observer(of: GroupID(group.id), placement: placement.name.rawValue))
        // The first members begin together; who is told later begins empty and is brought in by the leader.
        let isFounder = group.version == 1
        let membership = Membership(voters: isFounder ? group.replicas.map { ReplicaID($0) }.sorted() : [])
        do {
            let specification = GroupSpecification(
                group: GroupID(group.id), membership: membership, label: Array(placement.name.rawValue.utf8),
                leaderPreference: preference.map { ReplicaID($0) })
            let status = try await service.cluster.createGroup(specification, machine: machine)
            service.placements.insert(
                PlacementRuntime(name: placement.name, group: GroupID(group.id), view: view, status: status))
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

    /// Proposals follow each other at once; a change of members needs time to take effect.
    private func lead(_ runtime: PlacementRuntime, group: DirectoryGroup, in state: DirectoryState)
        async throws(KMSError)
    {
        var last: LeaderStep?
        while runtime.status.isLeader,
            let status = await service.cluster.statuses().first(where: { $0.group == runtime.group }),
            let step = LeaderStep(for: group, in: state, view: runtime.view, status: status), step != last
        {
            last = step
            switch step {
            case .propose(let body): _ = try await service.propose(body, at: runtime, for: "placement")
            case .changeMembers(let change): return try await service.cluster.take(change, in: runtime.group)
            case .tellDirectory(let body): return try await service.proposeToDirectory(body)
            }
        }
    }

    // MARK: Leaving

    private func mustWipe(_ group: DirectoryGroup) -> Departure? {
        group.departure(of: service.cluster.replica.node).flatMap {
            [.released, .abandoned].contains($0.state) ? $0 : nil
        }
    }

    /// Removes rows, log and epoch keys, and says so when they have left the files. Each part may be repeated.
    private func wipeReplica(of id: UInt64) async throws(KMSError) {
        try await service.cluster.confirm(DirectoryController.group)
        guard let group = service.directory.state.group(id), let departure = mustWipe(group) else { return }
        if let runtime = service.placements[group.placement] {
            try await checkDispensable(runtime, of: group)
            service.placements.remove(runtime.name)
            runtime.release()
            service.usage.forget(runtime.name)
        }
        do {
            try service.materials.wipe(group.placement)
            if service.cluster.publishedStatus(of: GroupID(id)) != nil {
                try await service.cluster.removeGroup(GroupID(id))
            }
        } catch {
            throw KMSError(
                .internalError, "the replica of placement \(group.placement) could not be wiped", cause: error)
        }
        guard await service.cluster.inspect({ $0.isSwept && (try? $0.log(of: GroupID(id))) == nil }) else { return }
        if recorded.withLock({ $0[id] != departure }) {
            try await service.audited(.manageNodes, in: service.ownContext) { record in
                record.decision = .allow
                record.placement = group.placement.rawValue
                record.effect = "replica and epoch keys wiped"
            }
            recorded.withLock { $0[id] = departure }
        }
        try await service.proposeToDirectory(.confirmWipe(group: id, node: departure.node, version: departure.version))
        didWipe(group.placement)
    }

    /// Nodes of every jurisdiction write to the directory, so its word alone destroys no key: the group itself must
    /// confirm that it works without this replica.
    private func checkDispensable(_ runtime: PlacementRuntime, of group: DirectoryGroup) async throws(KMSError) {
        if group.replicas.isEmpty, runtime.view.keyCount == 0 { return }
        guard await GroupReport.ask(about: group, from: service)?.needsCaller == false else {
            throw KMSError(.invalidKeyState, "placement \(runtime.name) has not confirmed that this replica may go")
        }
    }
}

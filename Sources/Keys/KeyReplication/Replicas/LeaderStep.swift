package import Cluster
package import KeyModel
package import Raft
import Sovereignty

/// What the leader of a placement's group does next to make the group what the directory says. It follows from
/// replicated state alone, so another leader goes on where one stopped.
package enum LeaderStep: Hashable, Sendable {
    case propose(KeyCommand.Body)
    case changeMembers(MembershipPlan.Step)
    case tellDirectory(DirectoryCommand.Body)

    /// Nil when there is nothing to do now.
    package init?(for group: DirectoryGroup, in state: DirectoryState, view: KeyView, status: GroupStatus) {
        guard status.isLeader, !group.replicas.isEmpty, let placement = state.placement(group.placement),
            view.placement?.assignment?.version ?? 0 <= group.version
        else { return nil }
        // The leader of an abandoned history must neither recruit holders nor have them wiped.
        let history = LedHistory(
            leader: status.leader, term: status.term, members: status.membership,
            assignment: view.placement?.assignment?.version ?? 1)
        guard !history.isAbandoned(by: group, in: state) else { return nil }
        if view.placement?.isClosed == true {
            self = .tellDirectory(.removePlacement(group.placement, group: group.id))
            return
        }
        // Only nodes that have joined can be holders. A non-voter that has not is left out, and nothing waits for it.
        let holders = group.holders.compactMap { Self.holder($0, in: state) }
        guard holders.count(where: { group.replicas.contains($0.replica) }) == group.replicas.count else {
            // After a recovery, another survivor would serve what it had for as long as the lost nodes stay away.
            let admitted = holders.filter { view.holder($0.replica) != nil }.map { ReplicaID($0.replica) }
            guard !status.membership.isJoint else { return nil }
            if let survivor = admitted.first(where: { !status.membership.contains($0) }) {
                self = .changeMembers(.change([.init(.addLearner, survivor)]))
                return
            }
            // A sole voter has the only copy, so a node that is back must not wait for one that may never return.
            guard status.membership.voters.count == 1, view.placement != nil, admitted.count < holders.count,
                let command = Self.preparation(of: group, placement, holders, in: state, view: view, status: status)
            else { return nil }
            self = .propose(command)
            return
        }
        if let command = Self.preparation(of: group, placement, holders, in: state, view: view, status: status) {
            self = .propose(command)
            return
        }
        let epochs = view.openEpochs
        let waiting = group.replicas.filter { replica in epochs.contains { $0.isMissing(at: replica) } }
        let plan = MembershipPlan(
            of: group, in: state, view: view, waiting: waiting.map { ReplicaID($0) },
            domains: state.domains(placement.survive, of: status.membership))
        let step = plan.next(from: status)
        guard step != .wait else { return nil }
        if step != .done {
            self = .changeMembers(step)
        } else if let former = view.holders.first(where: { !group.holders.contains($0.replica) }) {
            // This entry also tells a majority that the change is committed, before the old voters may go.
            self = .propose(.removeHolder(replica: former.replica))
        } else if !group.isSettled {
            self = .tellDirectory(.settleGroup(id: group.id, version: group.version))
        } else if let wiped = view.lifecycle.formerHolders.first(where: { Self.hasWiped($0.wipe, group, state) }) {
            self = .propose(.maintenance(.confirmDeparture(replica: wiped.wipe.replica)))
        } else {
            return nil
        }
    }

    /// Whether the directory knows of a wipe that the group does not. A node speaks for its present disk only.
    private static func hasWiped(_ wipe: Wipe, _ group: DirectoryGroup, _ state: DirectoryState) -> Bool {
        let node = ReplicaID(wipe.replica).node
        return wipe.confirmedAt == nil && group.departure(of: node)?.state == .wiped
            && state.node(node)?.replica == wipe.replica
    }

    /// What the group's rows must say before its members change.
    private static func preparation(
        of group: DirectoryGroup, _ placement: Placement, _ holders: [Holder], in state: DirectoryState, view: KeyView,
        status: GroupStatus
    ) -> KeyCommand.Body? {
        guard let record = view.placement else {
            // Until there is an assignment, every holder counts as a voter.
            let voters = holders.filter { group.replicas.contains($0.replica) }
            return .initialize(placement: placement, regions: state.regions, holders: voters)
        }
        // Every node of the directory, so every holder, was asked before the directory's level rose.
        if let level = state.cluster?.featureLevel, view.featureLevel < level { return .raiseFeatureLevel(level) }
        // The rule of two regions protects epochs and new keys for as long as one of them is alone, or can be.
        let keepsRule =
            (status.membership.hasRegions || record.isAlone) && record.placement.hasTwoRegions
            && !placement.hasTwoRegions
        if record.placement.version < placement.version, !keepsRule {
            return .updatePlacement(placement, regions: state.regions)
        }
        if view.featureLevel >= FeatureLevel.reconfiguration, record.assignment?.version ?? 1 < group.version {
            let assignment = ReplicaAssignment(
                version: group.version, replicas: group.replicas, nonVoters: group.nonVoters)
            return .assignReplicas(assignment, regions: state.regions)
        }
        // New non-voters wait for those that leave, or together they could take the room that new voters need.
        let hasRoom = record.nonVoters(among: view.holders).count < PlacementLimits.nonVoters
        let admissible = holders.filter { hasRoom || group.replicas.contains($0.replica) }
        return admissible.first { view.holder($0.replica) == nil }.map { .admitHolder($0) }
    }

    private static func holder(_ replica: UInt64, in state: DirectoryState) -> Holder? {
        guard let node = state.node(replica: replica), node.hasJoined, let region = state.region(named: node.region)
        else { return nil }
        return Holder(
            replica: replica, node: node.name, region: node.region, jurisdictions: region.jurisdictions,
            sealingKey: node.sealingKey)
    }
}

extension MembershipPlan {
    /// For a placement's group. Its non-voters are learners for good, once the group's rows have them as holders.
    package init(
        of group: DirectoryGroup, in state: DirectoryState, view: KeyView, waiting: [ReplicaID] = [],
        domains: [UInt16: String] = [:]
    ) {
        self.init(
            voters: group.replicas.map { ReplicaID($0) },
            learners: group.nonVoters.filter { view.holder($0) != nil }.map { ReplicaID($0) }, waiting: waiting,
            domains: domains)
        regions = state.regionsOfNodes(in: group)
    }

    /// For the directory's own group: the present incarnation of every node in service. Founders that have not
    /// registered stay as they are. An incarnation votes only after it has registered: until then it may be given to
    /// another disk.
    package init(directory state: DirectoryState, members: Membership) {
        let present = { (replica: ReplicaID) -> ReplicaID? in
            guard let node = state.node(replica.node) else { return replica }
            return node.isRemoved ? nil : ReplicaID(node.replica)
        }
        let named = (state.cluster?.voters ?? []).map { ReplicaID(node: $0) }
        let voters = Set((named.isEmpty ? members.voters : named).compactMap(present)).sorted()
        let all = Set((members.replicas + state.nodes.map { ReplicaID($0.replica) }).compactMap(present))
        self.init(
            voters: voters, learners: all.subtracting(voters).sorted(),
            waiting: voters.filter { state.node(replica: $0.rawValue)?.hasJoined == false },
            domains: state.hasCloudGoal ? state.domains(.cloud, of: members) : [:])
    }
}

extension Membership {
    /// The first members of a placement's group.
    package init(founding group: DirectoryGroup, in state: DirectoryState) {
        var plan = MembershipPlan(voters: group.replicas.map { ReplicaID($0) }.sorted())
        plan.regions = state.regionsOfNodes(in: group)
        self.init(voters: plan.voters)
        regions = plan.divided(plan.voters) ?? []
    }
}

extension DirectoryState {
    /// By node number. Empty unless the group is to be in two regions.
    fileprivate func regionsOfNodes(in group: DirectoryGroup) -> [UInt16: String] {
        group.hasTwoRegions ? Dictionary(nodes.map { ($0.number, $0.region) }) { first, _ in first } : [:]
    }

    /// The members' failure domains of one kind, by node number. Empty for nodes, since any three voters survive the
    /// loss of one.
    fileprivate func domains(_ kind: FailureDomain, of members: Membership) -> [UInt16: String] {
        guard kind.covers(.region) else { return [:] }
        var domains: [UInt16: String] = [:]
        for member in members.replicas { domains[member.node] = location(of: member.node)?[kind] }
        return domains
    }
}

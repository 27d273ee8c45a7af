import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

extension SimulatedFederation {
    /// Ten times a second: one request per group, if it wants one.
    func manage() {
        if phase == .setup { finishSetup() }
        if phase == .healing { recoverNodes() }
        if plan.hasNonVoters { noteWantedRoles() }
        if plan.isReconfigured, phase != .setup { runControllers() }
        if phase != .setup { runMaintenance() }
        storeLineages()
        if phase != .setup, plan.hasDisaster { manageDisaster() }
        if plan.faults.contains(.auditRecords) { runAuditors() }
        attestWipes()
        rejoin()
        for node in nodes where node.mustBeWiped && isFoundOut(node) && mayLoseDisk(node) { wipe(node) }
        for place in manager.work.indices {
            let work = manager.work[place]
            if work.operation != 0, now < work.operationEnds, !isImpatient { continue }
            manager.work[place].operation = 0
            manager.work[place].isSetupStep = false
            manager.work[place].isProbe = false
            if let first = work.setup.first {
                manager.work[place].isSetupStep = true
                propose(first, to: place)
            } else if plan.isReconfigured {
                if phase != .setup { applyTarget(place) }
            } else {
                reconcile(place)
            }
        }
        if let wiped = manager.wiped, node(wiped.number).incarnation > wiped.incarnation, isBack(wiped.number) {
            events.note(.wipedRejoined)
            record(.management, node(wiped.number), "is back everywhere")
            manager.wiped = nil
        }
    }

    /// Where replicas move, a second operator now and then does not wait for what the first one asked for.
    private var isImpatient: Bool {
        phase == .trouble && plan.faults.contains(.moves) && streams[.moves].draw(below: 4) == 0
    }

    /// The directory knows its nodes first; then the trouble may begin.
    private func finishSetup() {
        let place = manager.place(of: SimulationPlan.directory)
        if nodes.allSatisfy({ $0.directory.state.cluster == nil }) {
            if manager.work[place].setup.isEmpty {
                manager.work[place].setup =
                    [SimulatedManager.bootstrap(nodes, plan)] + SimulatedManager.directorySetup(plan)
            }
            return
        }
        guard manager.isSetUp, nodes.allSatisfy({ $0.directory.state.cluster != nil }) else { return }
        phase = .trouble
        troubleEnds = now + plan.trouble
        record(.management, nil, "the federation stands")
        schedule(at: now + 100_000_000) { self.injectFaults(turn: 0) }
        if plan.isReconfigured { beginReconfigurations() }
        if plan.faults.contains(.turnover) { operateKeys() }
        if plan.faults.contains(.approvals) { operateApprovals() }
        if plan.hasFloods { operateFlood() }
        if plan.faults.contains(.resources) {
            operateResources()
            operateKeyDetails()
            operateSecrets()
            if plan.faults.contains(.leases) { operateLeases() }
            if plan.faults.contains(.clusterRecords) { operateClusterRecords() }
            if plan.faults.contains(.caches) { beginCaches() }
        }
        if plan.faults.contains([.objects, .turnover]) { operateObjects() }
        if plan.faults.contains([.objects, .turnover, .resources]), !plan.faults.contains(.unmarkedHistories) {
            operateLabels()
        }
        exportKeys()
        if plan.hasDisaster { prepareDisaster() }
        if plan.hasNonVoters { beginNonVoters() }
    }

    // MARK: Requests

    /// The running nodes that operators talk to.
    var trusted: [SimulatedNode] { nodes.filter { $0.condition == .running && !$0.isGivenUp } }

    func leader(of group: GroupID) -> SimulatedNode? {
        var leading = trusted.filter { $0.published(of: group)?.isLeader == true }
        // A kept replica still shows the role in which it stopped.
        if leading.contains(where: { $0.keepsReplica(of: group) }) { events.note(.keptReplicaShowedLead) }
        leading.removeAll { $0.keepsReplica(of: group) }
        return leading.max { a, b in (a.published(of: group)?.term ?? .zero) < (b.published(of: group)?.term ?? .zero) }
    }

    private func begin(_ place: Int, _ purpose: Purpose) -> UInt64 {
        let operation = newOperation()
        operations[operation] = purpose
        manager.work[place].operation = operation
        manager.work[place].operationEnds = now + 3_000_000_000
        return operation
    }

    func propose(_ payload: [UInt8], to place: Int, isProbe: Bool = false) {
        let group = manager.work[place].group
        guard let node = leader(of: group) ?? trusted.first(where: { $0.place(of: group) != nil }) else { return }
        manager.work[place].isProbe = isProbe
        let operation = begin(place, .manager(group))
        record(.management, node, about: group, isProbe ? "the last write" : "a command")
        turn(node, [.propose(group, payload, deadline: deadline(at: node), node.answer(to: operation))])
    }

    private func change(_ changes: [MembershipChange.Change], at node: SimulatedNode, _ place: Int) {
        let group = manager.work[place].group
        let operation = begin(place, .manager(group))
        record(
            .management, node, about: group, changes.map { "\($0.kind) \($0.replica.label)" }.joined(separator: ", "))
        let change = MembershipChange(changes: changes)
        turn(node, [.changeMembership(group, change, deadline: deadline(at: node), node.answer(to: operation))])
        if changes.count > 1 { events.note(.jointEntered) }
    }

    // MARK: Members

    /// One step from the members that a group has to those that it should have.
    private func reconcile(_ place: Int) {
        let work = manager.work[place]
        guard phase != .setup, let leader = leader(of: work.group), let core = leader.core,
            let status = core.status(of: work.group)
        else { return }
        for match in status.matches { checker.matchWasDurable(work.group, leader: leader.replica, match) }
        // Replica ids change when a disk is lost: the leader is told who should lead now.
        leader.inbox.append(.preferLeaders(work.group, preference(for: work.group)))
        let members = status.membership
        guard !members.isJoint else { return }
        let wanted = work.desired.map { node($0) }.filter { !$0.isTurnedAway }.map(\.replica)
        host(members.replicas.filter(wanted.contains), place)
        if let assignment = missingAssignment(of: wanted, in: leader.view(of: work.group)) {
            return propose(SimulatedManager.payload(.assignReplicas(assignment, regions: [])), to: place)
        }
        let obsolete = members.replicas.filter { !wanted.contains($0) }
        let voters = wanted.filter { shouldVote($0, work.group) && !members.voters.contains($0) }
        let epochs = leader.view(of: work.group)?.openEpochs ?? []
        let ready = voters.filter { voter in
            members.learners.contains(voter) && isCaughtUp(voter, status) && isHosted(voter, work.group)
                && !epochs.contains { $0.isMissing(at: voter.rawValue) }
        }
        if !ready.isEmpty, ready.count == voters.count || waitsNoLonger {
            let old = obsolete.filter(members.voters.contains).prefix(ready.count)
            guard !old.isEmpty || members.voters.count.isMultiple(of: 2) else { return }
            let changes =
                ready.prefix(max(1, old.count)).map { MembershipChange.Change(.addVoter, $0) }
                + old.map { MembershipChange.Change(.removeReplica, $0) }
            return change(changes, at: leader, place)
        }
        if let newcomer = wanted.first(where: { !members.replicas.contains($0) }) {
            return bring(newcomer, into: place, at: leader)
        }
        if let learner = obsolete.first(where: { members.learners.contains($0) }) {
            return change([MembershipChange.Change(.removeReplica, learner)], at: leader, place)
        }
        tidy(place, members, at: leader)
    }

    /// As in `LeaderStep`, the group's rows name the replicas that stay before any member changes. Without that the
    /// state machine counts a second former holder as staying, and waits for ever for its receipt of a later epoch.
    private func missingAssignment(of wanted: [ReplicaID], in view: KeyView?) -> ReplicaAssignment? {
        guard let view, let record = view.placement, view.featureLevel >= FeatureLevel.reconfiguration else {
            return nil
        }
        let replicas = wanted.map(\.rawValue).sorted()
        let present = record.assignment?.replicas ?? view.holders.map(\.replica)
        guard !replicas.isEmpty, replicas != present.sorted() else { return nil }
        return ReplicaAssignment(version: (record.assignment?.version ?? 1) + 1, replicas: replicas)
    }

    /// Who moves two replicas waits a while for the second one, and changes both at once.
    private var waitsNoLonger: Bool { phase == .healing || streams[.operators].draw(below: 8) == 0 }

    private func shouldVote(_ replica: ReplicaID, _ group: GroupID) -> Bool {
        group != SimulationPlan.directory
            || target.voters.contains(SimulatedNode.number(of: replica))
    }

    private func isCaughtUp(_ replica: ReplicaID, _ status: GroupStatus) -> Bool {
        status.matches.contains {
            $0.replica == replica && $0.isActive && $0.match.rawValue + 64 >= status.commit.rawValue
        }
    }

    /// A member whose replica could not be made yet, because its machine died at that moment, gets it now.
    private func host(_ members: [ReplicaID], _ place: Int) {
        let group = manager.work[place].group
        for member in members {
            let node = node(SimulatedNode.number(of: member))
            // A machine with an empty disk must not act under its old id: it knows no directory that would tell it to.
            guard node.condition == .running, node.replica == member, node.place(of: group) == nil,
                manager.wiped.map({ $0.number != node.number || $0.incarnation < node.incarnation }) ?? true
            else { continue }
            events.note(.replicaMadeAgain)
            create(group, Membership(), on: node)
        }
    }

    private func isHosted(_ replica: ReplicaID, _ group: GroupID) -> Bool {
        let node = node(SimulatedNode.number(of: replica))
        return node.condition == .running && node.replica == replica && node.place(of: group) != nil
    }

    /// The steps by which a node comes into a group: admitted as a holder, given an empty replica, then a learner.
    private func bring(_ newcomer: ReplicaID, into place: Int, at leader: SimulatedNode) {
        let group = manager.work[place].group
        let node = node(SimulatedNode.number(of: newcomer))
        guard node.condition == .running, node.replica == newcomer else { return }
        // Whose disk is to be replaced comes in afterwards: as the only voter it could not do without it any more.
        guard !node.mustBeWiped else {
            if manager.desired(group) == [node.number] { events.note(.onlyReplicaAwaitedNewDisk) }
            return
        }
        if group != SimulationPlan.directory {
            guard let view = leader.view(of: group) else { return }
            guard view.holder(newcomer.rawValue) != nil else {
                let holder = SimulatedManager.holder(node.number, node.incarnation, plan)
                let command = KeyCommand(.admitHolder(holder), header: SimulatedManager.header())
                return propose(KeyCommandCodec.encode(command), to: place)
            }
        }
        if node.place(of: group) == nil {
            if !manager.work[place].hosted.contains(node.number) { manager.work[place].hosted.append(node.number) }
            create(group, Membership(), on: node)
        }
        change([MembershipChange.Change(.addLearner, newcomer)], at: leader, place)
    }

    /// What is left of replicas that are no members any more; then the last write.
    private func tidy(_ place: Int, _ members: Membership, at leader: SimulatedNode) {
        let work = manager.work[place]
        if let view = leader.view(of: work.group),
            let gone = view.holders.first(where: { !members.replicas.contains(ReplicaID($0.replica)) })
        {
            noteFormerHolders(in: view, beside: members)
            let command = KeyCommand(.removeHolder(replica: gone.replica), header: SimulatedManager.header())
            return propose(KeyCommandCodec.encode(command), to: place)
        }
        for node in nodes where node.condition == .running && node.place(of: work.group) != nil {
            guard !members.replicas.contains(node.replica) else { continue }
            node.replicas.removeAll { $0.group == work.group }
            node.epochKeys[work.group] = nil
            turn(node, [.removeGroup(work.group) { _ in }])
        }
        if phase == .healing, !work.isProbed { propose(probe(work.group), to: place, isProbe: true) }
    }

    func probe(_ group: GroupID) -> [UInt8] {
        if group == SimulationPlan.directory {
            let region = Region(name: "probe", cloud: "aws", jurisdictions: ["EU"])
            return DirectoryCommandCodec.encode(DirectoryCommand(.putRegion(region), header: SimulatedManager.header()))
        }
        return KeyCommandCodec.encode(KeyCommand(.raiseFeatureLevel(1), header: SimulatedManager.header()))
    }

    // MARK: Lost disks

    /// Whether a node may lose its disk now: each of its groups has two other voters and no change of members under
    /// way, and no other disk is missing.
    func mayLoseDisk(_ node: SimulatedNode) -> Bool {
        guard manager.wiped == nil, !node.isTurnedAway, phase != .setup else { return false }
        guard nodes.allSatisfy({ !$0.mustBeWiped || $0 === node }) else { return false }
        guard !plan.isReconfigured || node.mustBeWiped || pendingChange == nil else { return false }
        guard nodes.contains(where: { $0 === node }) else { return false }
        return manager.work.filter { !$0.desired.isEmpty }.allSatisfy { work in
            guard let known = checker.groups[work.group] else { return false }
            let members = known.membership.value
            // A member that has not applied the last change still counts by the one before.
            let areUpToDate = members.voters.allSatisfy { voter in
                if voter == node.replica { return true }
                let voter = self.node(SimulatedNode.number(of: voter))
                return voter.published(of: work.group).map { $0.applied >= known.membership.index } ?? false
            }
            guard areUpToDate else {
                if known.wasRemovedLast(node.replica) { events.note(.lossAwaitedRemoval) }
                return false
            }
            guard members.contains(node.replica) else { return true }
            return !members.isJoint
                && members.learners.allSatisfy {
                    isDirectoryLearner($0, work.group) || work.nonVoters.contains(SimulatedNode.number(of: $0))
                        || node.mustBeWiped && $0 == node.replica
                }
                && (members.voters.count >= 3 || !members.voters.contains(node.replica)
                    || isBesideLoneRegion(node, of: work.group))
        }
    }

    private func isDirectoryLearner(_ replica: ReplicaID, _ group: GroupID) -> Bool {
        group == SimulationPlan.directory && !shouldVote(replica, group)
    }

    /// The machine comes back with an empty disk, under its old id at first.
    func wipe(_ node: SimulatedNode) {
        record(.fault, node, "DISK LOST")
        noteLossOfDisk(at: node)
        crash(node, .lost, isSeen: true, restartAfter: 400_000_000)
        // One that refused its disk is down already, and nobody has started it again.
        schedule(at: now + 400_000_000) { self.restart(node) }
        node.storeID = newStoreID()
        node.mustBeWiped = false
        node.forgotten = []
        node.shortened = []
        putDisk(into: node)
        manager.wiped = (node.number, node.incarnation)
        for place in manager.work.indices { manager.work[place].hosted.removeAll { $0 == node.number } }
    }

    /// Gives a node that was turned away its next incarnation, through the directory.
    func rejoin() {
        guard let (number, incarnation) = manager.wiped else { return }
        let node = node(number)
        guard node.condition == .running else { return }
        if phase == .healing, node.incarnation == incarnation { meet(node) }
        guard node.isTurnedAway else { return }
        let registered = leader(of: SimulationPlan.directory)?.directory.state.node(UInt16(number))
        guard let registered else { return }
        if registered.incarnation > node.incarnation {
            node.incarnation = registered.incarnation
            node.storeID = registered.storeID
            node.isTurnedAway = false
            record(.management, node, "takes its seat as \(node.replica.label)")
            crash(node, isSeen: true, restartAfter: 50_000_000)
            putDisk(into: node)
            return
        }
        let place = manager.place(of: SimulationPlan.directory)
        guard manager.work[place].operation == 0 else { return }
        var entry = SimulatedManager.directoryNode(node)
        entry.incarnation = node.incarnation + 1
        entry.storeID = newStoreID()
        propose(
            DirectoryCommandCodec.encode(DirectoryCommand(.renewNode(entry), header: SimulatedManager.header())),
            to: place)
    }

    /// Nodes connect even with nothing to send: peers that know the directory then turn away an empty disk that a
    /// leader without one had let in.
    private func meet(_ node: SimulatedNode) {
        for peer in nodes where peer !== node && peer.condition == .running && !node.isTurnedAway {
            let isCut = network.isCut(peer.number, node.number) || network.isCut(node.number, peer.number)
            if !isCut, accepts(node, present(peer)) { _ = accepts(peer, present(node)) }
            if node.isTurnedAway { events.note(.emptyDiskTurnedAwayByMeeting) }
        }
    }

    private func isBack(_ number: Int) -> Bool { missing(number) == nil }

    /// What a node that lost its disk has not got back, or nil.
    func missing(_ number: Int) -> String? {
        let node = node(number)
        if node.isTurnedAway || node.condition != .running { return "\(node.name) does not take part" }
        for work in manager.work where !work.desired.isEmpty {
            guard let members = checker.groups[work.group]?.membership.value else { continue }
            let isStale = members.replicas.contains { SimulatedNode.number(of: $0) == number && $0 != node.replica }
            let isMember =
                shouldVote(node.replica, work.group)
                ? members.voters.contains(node.replica) : members.learners.contains(node.replica)
            if isStale || members.isJoint || work.desired.contains(number) && !isMember {
                return "group \(work.group.rawValue) has \(InvariantChecker.text(members)), "
                    + "\(node.replica.label) should be in it"
            }
        }
        return nil
    }
}

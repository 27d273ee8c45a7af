import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// The controllers of each node. They act by the node's own copy of the directory, however far that lags. The steps of
/// leaders are those of production; the loops around them are not, because those await.
extension SimulatedFederation {
    private var random: RandomStream { streams[.controllers] }

    func runControllers() {
        observeDirectory()
        for node in nodes where node.condition == .running && !node.isFenced {
            let state = node.directory.state
            listen(at: node, state)
            // A machine with an empty disk does nothing under its old id.
            if let wiped = manager.wiped, wiped == (node.number, node.incarnation) { continue }
            guard random.draw(below: 4) > 0 else { continue }
            if plan.hasTwoRegions { controlModes(at: node) }
            if isIdle(node, SimulationPlan.directory) { controlDirectory(at: node, state) }
            for group in state.groups where isIdle(node, GroupID(group.id)) { control(group, at: node, state) }
            reviewRemnants(at: node)
        }
        if plan.faults.contains(.addressChanges) { dial() }
    }

    private func isIdle(_ node: SimulatedNode, _ group: GroupID) -> Bool {
        node.condition == .running && node.busyUntil[group] ?? 0 <= now
    }

    // MARK: The directory

    private func controlDirectory(at node: SimulatedNode, _ state: DirectoryState) {
        let group = SimulationPlan.directory
        guard node.place(of: group) != nil else { return create(group, Membership(), on: node) }
        guard let entry = state.node(UInt16(node.number)) else { return }
        if entry.isRemoved { return switchOff(node) }
        if entry.replica == node.replica.rawValue, let own = node.listening.last,
            !entry.hasJoined || entry.endpoints != own
        {
            var renewed = SimulatedManager.directoryNode(node)
            renewed.endpoints = own
            renewed.override = own == node.file[node.number - 1] ? nil : entry.override
            return perform(.tellDirectory(.renewNode(renewed)), for: group, at: node)
        }
        guard let status = leadingStatus(of: group, at: node) else { return }
        let step = MembershipPlan(directory: state, members: status.membership).next(from: status)
        if step != .done, step != .wait { perform(.changeMembers(step), for: group, at: node) }
    }

    private func listen(at node: SimulatedNode, _ state: DirectoryState) {
        var own = node.file[node.number - 1]
        if let override = state.node(UInt16(node.number))?.override, override.replaced == own {
            own = override.assigned
        }
        if node.listening.last != own { node.listening.append(own) }
    }

    // MARK: Placements

    private func control(_ row: DirectoryGroup, at node: SimulatedNode, _ state: DirectoryState) {
        let group = GroupID(row.id)
        if let departure = row.departure(of: UInt16(node.number)), departure.state == .released {
            return wipe(group, at: node, departure)
        }
        if node.keepsReplica(of: group) { return removeIfSuperseded(by: row, at: node) }
        if row.wasFoundedWithout(node.replica.node), row.hasLeftBehind(node.lastPosition(of: group)) {
            record(.management, node, about: group, "sets its replica aside")
            return turn(node, [.setAside(group)])
        }
        guard node.place(of: group) != nil, let view = node.view(of: group) else {
            guard row.holders.contains(node.replica.rawValue) else { return }
            return create(group, row.version == 1 ? Membership(founding: row, in: state) : Membership(), on: node)
        }
        guard let status = leadingStatus(of: group, at: node) else { return }
        node.inbox.append(.preferLeaders(group, preference(for: group)))
        if let step = LeaderStep(for: row, in: state, view: view, status: status) {
            perform(step, for: group, at: node)
        }
    }

    /// The replica, the epoch key and the confirmation are a step each, so that crashes come between them.
    private func wipe(_ group: GroupID, at node: SimulatedNode, _ departure: Departure) {
        if node.place(of: group) != nil {
            // Only a recovery from a former holder can make a member of a node that the directory has released.
            if !plan.faults.contains(.missedMoves) { checkWipe(of: group, at: node) }
            guard isDispensable(group, at: node) else { return }
            checkWipe(of: group, at: node)
            if node.keepsReplica(of: group), !keepRemnant(of: group, at: node) { return }
            record(.management, node, about: group, "wipes its replica")
            removeReplica(of: group, at: node)
        } else if node.epochKeys.removeValue(forKey: group) == nil, node.disk.isSwept, !node.hasRemnant(of: group) {
            let done = DirectoryCommand.Body.confirmWipe(
                group: group.rawValue, node: departure.node, version: departure.version)
            perform(.tellDirectory(done), for: group, at: node)
        }
    }

    /// As in `PlacementController`, a node confirms its departure with the newest directory, and the directory's word
    /// alone destroys no key: a holder must report, with a quorum behind it, that the group can do without the node.
    private func isDispensable(_ group: GroupID, at node: SimulatedNode) -> Bool {
        guard let row = target.directory.group(group.rawValue), row.departure(of: node.replica.node)?.state == .released
        else { return false }
        if row.replicas.isEmpty, node.view(of: group)?.hasIrreplaceableData != true { return true }
        guard let leader = leader(of: group), let status = leader.core?.status(of: group) else { return false }
        let members = status.membership
        let answering = members.replicas.map { self.node(SimulatedNode.number(of: $0)) }.filter { answers($0, leader) }
        let hasQuorum = members.quorum(in: status.mode).outcome(answering.map(\.replica).contains) == .won
        guard hasQuorum, answering.contains(where: { answers($0, node) }), let view = leader.view(of: group) else {
            return false
        }
        return view.holder(node.replica.rawValue) == nil
    }

    func removeReplica(of group: GroupID, at node: SimulatedNode) {
        node.replicas.removeAll { $0.group == group }
        node.holders.removeAll { $0.group == group }
        turn(node, [.removeGroup(group) { _ in }])
    }

    // MARK: Steps

    private func leadingStatus(of group: GroupID, at node: SimulatedNode) -> GroupStatus? {
        guard node.published(of: group)?.isLeader == true, let status = node.core?.status(of: group) else { return nil }
        for match in status.matches { checker.matchWasDurable(group, leader: node.replica, match) }
        return status
    }

    private func perform(_ step: LeaderStep, for group: GroupID, at node: SimulatedNode) {
        record(.management, node, about: group, step.words)
        node.busyUntil[group] = now + 3_000_000_000
        switch step {
        case .propose(let body): submit(SimulatedManager.payload(body), to: group, at: node, for: .controller(group))
        case .tellDirectory(let body):
            submit(SimulatedManager.payload(body), to: SimulationPlan.directory, at: node, for: .controller(group))
        case .changeMembers(.change(let changes, let regions)):
            let operation = newOperation()
            operations[operation] = .controller(group)
            if changes.count > 1 { events.note(.jointEntered) }
            let change = MembershipChange(changes: changes, regions: regions)
            turn(node, [.changeMembership(group, change, deadline: deadline(at: node), node.answer(to: operation))])
        case .changeMembers(.handOver(let successors)):
            events.note(.leaderLeft)
            node.busyUntil[group] = now + 500_000_000
            turn(node, [.transferLeadership(group, to: successors[random.draw(below: successors.count)]) { _ in }])
        case .changeMembers: node.busyUntil[group] = nil
        }
    }

    func submit(_ payload: [UInt8], to group: GroupID, at node: SimulatedNode, for purpose: Purpose) {
        let operation = newOperation()
        operations[operation] = purpose
        turn(node, [.propose(group, payload, deadline: deadline(at: node), node.answer(to: operation))])
    }
}

extension LeaderStep {
    fileprivate var words: String {
        switch self {
        case .propose(let body): body.words
        case .tellDirectory(let body): caseName(of: body)
        case .changeMembers(.change(let changes, _)):
            changes.map { "\($0.kind) \($0.replica.label)" }.joined(separator: ", ")
        case .changeMembers(let step): caseName(of: step)
        }
    }
}

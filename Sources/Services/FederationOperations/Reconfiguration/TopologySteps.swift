package import KeyModel
package import Raft

/// The way from a federation as it is to what an operator wants: the differences, the steps in order, and what cannot
/// be done. No plan is stored. Each call makes it anew and takes the steps up to the first wait, so a change that was
/// interrupted anywhere goes on when it is asked for again.
package struct TopologySteps: Sendable {
    /// One thing to do or to wait for.
    package struct Step: Hashable, Sendable {
        package var text: String
        package var action: Action
        var phase: Phase
    }

    /// What a step does.
    package enum Action: Hashable, Sendable {
        case propose(DirectoryCommand.Body)
        case createGroup(PlacementName, replicas: [UInt64])
        case close(DirectoryGroup)
        /// The nodes do it by themselves.
        case wait
    }

    /// The order of steps.
    enum Phase: Comparable { case prepare, awaitNodes, move, awaitMoves, wipe, finish }

    /// What the directory's group knows beside its rows.
    package struct Members: Sendable {
        /// Numbers of the nodes in the group, registered or not.
        package var numbers: [UInt16]
        /// Those that vote. A voter that came back without its disk is among them: its former incarnation stays a voter
        /// until the new one is.
        package var voters: [UInt16]

        package init(numbers: [UInt16], voters: [UInt16]) {
            self.numbers = numbers
            self.voters = voters
        }

        package init(of membership: Membership) {
            self.init(numbers: membership.replicas.map(\.node), voters: membership.allVoters.map(\.node))
        }
    }

    /// The federation as one node sees it.
    package struct Observation: Sendable {
        package var state: DirectoryState
        package var members: Members
        /// Numbers of the nodes that are not connected.
        package var unreachable: [UInt16] = []
        /// The reports of the groups in `groupsToAsk` that answered, by group.
        package var reports: [UInt64: GroupReport] = [:]
        /// The non-voters that have the epoch keys in use, for each group with non-voters that has said so.
        package var servingNonVoters: [UInt64: [UInt64]] = [:]
        /// Whether this rehearses a federation's first topology. The real call raises the feature level first.
        package var awaitsFirstLevel = false

        package init(state: DirectoryState, members: Members) {
            self.state = state
            self.members = members
        }
    }

    /// How a plan speaks of what the caller can do. The protocol supplies it, because only the protocol knows what its
    /// options are called. The audit record quotes the plan as the caller saw it.
    package struct Wording: Sendable {
        /// The wording for a protocol without advice of its own.
        package static let plain = Wording(abandonOption: "abandon", message: { $0.message })

        /// The name of the option with which a caller abandons a node.
        package var abandonOption: String
        /// The text of an error, with the protocol's advice.
        package var message: @Sendable (KMSError) -> String

        package init(abandonOption: String, message: @escaping @Sendable (KMSError) -> String) {
            self.abandonOption = abandonOption
            self.message = message
        }
    }

    /// Who asks, and how.
    package struct Caller: Sendable {
        package var principal: String
        /// Whether it repeats its call until no step is left. Others may not begin what takes more than one.
        package var repeats: Bool
        /// Nodes whose wipes are not waited for.
        package var abandoned: [String]
        package var wording: Wording

        package init(principal: String, repeats: Bool, abandoned: [String] = [], wording: Wording = .plain) {
            self.principal = principal
            self.repeats = repeats
            self.abandoned = abandoned
            self.wording = wording
        }
    }

    /// Every difference with both values; those that cannot be made so begin with `!` and end with the reason.
    package internal(set) var lines: [String] = []
    /// The differences that cannot be applied. While there is one, nothing may be changed.
    package private(set) var obstacles: [String] = []
    package internal(set) var steps: [Step] = []
    /// The texts of steps that are not known to be done, and that nothing waits for.
    package internal(set) var unawaitedSteps: [String] = []
    /// Whether a quorum has confirmed the directory that the steps begin with.
    package internal(set) var isConfirmed = true
    /// What of the differences cannot be undone. Callers name these texts to allow them, so they stay as they are.
    package private(set) var removals: [String] = []
    /// What the caller's next request may act on. Nil until the plan is confined.
    package internal(set) var scope: TopologyScope?
    /// The groups on whose reports the steps depend.
    private(set) var groupsToAsk: [DirectoryGroup] = []
    let seen: Observation
    let caller: Caller
    let cluster: ClusterRecord
    /// The nodes that the steps announce.
    var announced: [DirectoryNode] = []
    var addedRegions: [KeyModel.Region] = []
    /// Every step that was added, so that none is added twice.
    private var added: Set<Step> = []

    init(_ seen: Observation, for caller: Caller) throws(KMSError) {
        guard let cluster = seen.state.cluster else {
            throw KMSError(.noLeader, "the directory has not been started yet")
        }
        self.seen = seen
        self.caller = caller
        self.cluster = cluster
    }

    var state: DirectoryState { seen.state }

    /// The voters that the directory has, or is on its way to.
    var voters: [UInt16] { cluster.voters.isEmpty ? Set(seen.members.voters).sorted() : cluster.voters }

    /// Throws `invalidKeyState` if the steps would make a removal that the caller has not allowed.
    package func checkRemovals(among allowed: [String]) throws(KMSError) {
        let further = removals.filter { !allowed.contains($0) }
        guard !further.isEmpty else { return }
        throw KMSError(
            reason: .removalNotAllowed,
            "nothing was changed, because the topology would \(further.joined(separator: ", ")), which the caller "
                + "has not allowed: review it with `claviger topology plan`")
    }

    // MARK: Writing down

    /// The error as a line of a plan gives it. Audit records quote these lines, so they keep the released words.
    static func obstacle(_ error: KMSError) -> String {
        error.reason == .upgradeRequired ? Refusal(.upgradeNotFinished).releasedSentence : error.message
    }

    static func list(_ texts: [String]) -> String { "[\(texts.joined(separator: ", "))]" }

    func name(_ number: UInt16) -> String {
        (state.node(number) ?? announced.first { $0.number == number })?.name ?? "node \(number)"
    }

    func names(_ numbers: [UInt16]) -> String { numbers.sorted().map(name).joined(separator: ", ") }

    func replica(_ number: UInt16) -> UInt64 { state.node(number)?.replica ?? ReplicaID(node: number).rawValue }

    mutating func add(_ phase: Phase, _ text: String, _ action: Action = .wait) {
        let step = Step(text: text, action: action, phase: phase)
        guard added.insert(step).inserted else { return }
        steps.insert(step, at: steps.lastIndex { $0.phase <= phase }.map { $0 + 1 } ?? 0)
    }

    mutating func refuse(_ difference: String, because reason: String) {
        lines.append("! \(difference); \(reason)")
        obstacles.append("\(difference); \(reason)")
    }

    mutating func refuse(_ path: String, from old: String, to new: String, because reason: String) {
        if old != new { refuse("\(path): \(old) -> \(new)", because: reason) }
    }

    mutating func change(_ path: String, from old: String, to new: String) -> Bool {
        if old != new { lines.append("~ \(path): \(old) -> \(new)") }
        return old != new
    }

    /// Notes a difference in nodes, voters or replicas, or refuses it where those cannot change.
    mutating func reconfigure(_ sign: Character, _ difference: String) -> Bool {
        do throws(KMSError) {
            try FeatureLevel.require(FeatureLevel.reconfiguration, inForce: cluster.featureLevel)
            guard caller.repeats else { throw KMSError(.unsupported, "this takes `claviger` of version 0.2 or later") }
        } catch {
            refuse(difference, because: Self.obstacle(error))
            return false
        }
        lines.append("\(sign) \(difference)")
        return true
    }

    // MARK: Steps

    mutating func awaitNodes(_ numbers: [UInt16]) {
        for number in numbers where state.node(number)?.hasJoined != true || seen.unreachable.contains(number) {
            add(.awaitNodes, "wait until node \(name(number)) runs and has joined")
        }
    }

    private mutating func report(of group: DirectoryGroup) -> GroupReport? {
        groupsToAsk.append(group)
        if seen.reports[group.id] == nil {
            add(.awaitNodes, "wait until a majority of placement \(group.placement) answers")
        }
        return seen.reports[group.id]
    }

    /// Brings a group to these voters and non-voters, from wherever it stands on its way.
    mutating func move(_ group: DirectoryGroup, to nodes: [UInt16], nonVoters: [UInt16]) {
        let placement = group.placement
        let present = group.nodes
        let areVotersNew = Set(nodes) != Set(present)
        let areNonVotersNew = Set(nonVoters) != Set(group.nonVoterNodes)
        let difference = "placements.\(placement) replicas at: [\(names(present))] -> [\(names(nodes))]"
        if areVotersNew, !reconfigure("~", difference) { return }
        if areNonVotersNew, !reconfigure(nonVotersOf: placement, from: group.nonVoterNodes, to: nonVoters) { return }
        for node in group.nonVoterNodes where !(nodes + nonVoters).contains(node) {
            let removal = "remove non-voter \(name(node)) from placement \(placement)"
            removals.append(removal)
        }
        if areVotersNew || areNonVotersNew { assign(group, to: nodes, nonVoters: nonVoters) }
        let held = group.isSettled ? present : group.previous.map { ReplicaID($0).node }
        let joining = nodes.filter { !held.contains($0) }
        let leaving = (group.holderNodes + group.departures.filter { $0.state == .leaving }.map(\.node)).filter {
            !(nodes + nonVoters).contains($0)
        }
        let copying = joining.filter { !group.nonVoterNodes.contains($0) }
        if !copying.isEmpty {
            add(.awaitMoves, "placement \(placement): copy rows and epoch keys to \(names(copying)), as learners")
        }
        if !joining.isEmpty || (present + held).contains(where: { !nodes.contains($0) }) {
            add(.awaitMoves, "placement \(placement): change the voters to \(names(nodes))")
        } else if !leaving.isEmpty {
            add(.awaitMoves, "placement \(placement): take \(names(leaving)) out of the group")
        }
        awaitWipes(of: group, staying: nodes + nonVoters)
    }

    private mutating func assign(_ group: DirectoryGroup, to nodes: [UInt16], nonVoters: [UInt16]) {
        let placement = group.placement
        // A voter that is down may lose its vote, but no node that is down gets a replica or a vote.
        awaitNodes(nodes.filter { !group.nodes.contains($0) } + nonVoters.filter { !group.holderNodes.contains($0) })
        for node in nodes + nonVoters where [.released, .abandoned].contains(group.departure(of: node)?.state) {
            add(.awaitNodes, "wait until node \(name(node)) has wiped its former replica of placement \(placement)")
        }
        _ = report(of: group)
        let others = nonVoters.isEmpty ? "" : ", and without a vote to \(names(nonVoters))"
        add(
            .move, "assign placement \(placement) to \(names(nodes))\(others)",
            .propose(group.assigning(voters: nodes.map(replica), nonVoters: nonVoters.map(replica))))
    }

    private mutating func awaitWipes(of group: DirectoryGroup, staying: [UInt16]) {
        for node in state.nodes where group.involves(node.number) && !staying.contains(node.number) {
            if caller.abandoned.contains(node.name) {
                let text = "abandon node \(node.name): its disk may still hold keys, so destroy it"
                add(.wipe, text, .propose(.abandonNode(number: node.number)))
                if !removals.contains("abandon node \(node.name)") { removals.append("abandon node \(node.name)") }
            } else {
                let isSilent = seen.unreachable.contains(node.number)
                let hint = isSilent ? " (it does not answer; see \(caller.wording.abandonOption))" : ""
                add(.wipe, "placement \(group.placement): wipe the replica at \(node.name)\(hint)")
            }
        }
    }

    mutating func remove(_ placement: PlacementName) {
        let group = state.groups(of: placement).first
        if let group, !group.replicas.isEmpty, let report = report(of: group) {
            let difference = "placements.\(placement): missing in the file"
            guard !report.hasKeys else { return refuse(difference, because: "it has keys, which would be lost") }
            guard !report.hasResources else {
                return refuse(difference, because: "it has secrets or leases, which would be lost")
            }
            guard !report.hasApprovers else {
                let error = KMSError(Refusal(.placementHasApprovers, .placement(placement)))
                return refuse(difference, because: caller.wording.message(error))
            }
        }
        guard reconfigure("-", "placement \(placement)") else { return }
        removals.append("remove placement \(placement)")
        guard let group else {
            return add(.move, "remove placement \(placement)", .propose(.removePlacement(placement, group: 0)))
        }
        if !group.replicas.isEmpty {
            add(.move, "close placement \(placement) if it has no key", .close(group))
            add(.awaitMoves, "placement \(placement): release all replicas")
        }
        awaitWipes(of: group, staying: [])
    }

    mutating func setVoters(_ wanted: [UInt16]) {
        let isNew = Set(wanted) != Set(voters)
        if isNew {
            guard reconfigure("~", "directory.voters: [\(names(voters))] -> [\(names(wanted))]") else { return }
            awaitNodes(wanted.filter { !voters.contains($0) || state.node($0) == nil })
            add(.move, "assign the directory's votes to \(names(wanted))", .propose(.setVoters(wanted)))
        }
        guard isNew || Set(wanted) != Set(seen.members.voters) else { return }
        add(.awaitMoves, "directory: change the voters to \(names(wanted))")
    }

    /// Removes nodes once they hold nothing. Only those may be abandoned, and only while they cannot wipe themselves.
    mutating func remove(_ nodes: [DirectoryNode]) {
        for node in nodes where reconfigure("-", "node \(node.name)") {
            removals.append("remove node \(node.name)")
            add(.finish, "remove node \(node.name)", .propose(.removeNode(number: node.number)))
        }
        for name in caller.abandoned {
            let option = "\(caller.wording.abandonOption) \(name)"
            if let node = nodes.first(where: { $0.name == name }) {
                guard !seen.unreachable.contains(node.number) else { continue }
                refuse(option, because: "the node answers, so it can wipe its replicas")
            } else if state.node(named: name) != nil || !state.nodes.contains(where: { $0.name == name }) {
                refuse(option, because: "no node of this name is being removed")
            }
        }
    }
}

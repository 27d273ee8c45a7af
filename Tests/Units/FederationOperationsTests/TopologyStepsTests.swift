import FederationOperations
import Foundation
import KeyModel
import Raft
import Testing
import Topology

/// What a topology file comes to, compared with a directory that was made from another one.
@Suite("Steps to a topology")
struct TopologyStepsTests {
    private static let text = """
        cluster: {name: steps}
        trustDomain: d
        operators: ["spiffe://d/operator/ann"]
        regions:
          a: {cloud: aws, jurisdictions: [EU]}
          b: {cloud: gcp, jurisdictions: [EU]}
          c: {cloud: azure, jurisdictions: [EU]}
        nodes:
          - {name: n1, number: 1, region: a, host: 127.0.0.1, peerPort: 1001, apiPort: 2001, metricsPort: 3001}
          - {name: n2, number: 2, region: b, host: 127.0.0.1, peerPort: 1002, apiPort: 2002, metricsPort: 3002}
          - {name: n3, number: 3, region: c, host: 127.0.0.1, peerPort: 1003, apiPort: 2003, metricsPort: 3003}
        directory: {voters: [n1, n2, n3]}
        placements:
          eu: {jurisdictions: [EU], maxStaleness: 60s}
        """

    private static let fourth =
        "  - {name: n4, number: 4, region: a, host: 127.0.0.1, peerPort: 1004, apiPort: 2004, metricsPort: 3004}\n"

    private static let ann = TopologySteps.Caller(principal: "spiffe://d/operator/ann", repeats: true)

    /// The directory as `text` makes it.
    private func directory(level: UInt32 = 3) throws -> DirectoryState {
        let topology = try FederationTopology.parse(Self.text, source: "steps")
        let empty = DirectoryState(
            cluster: ClusterRecord(
                cluster: topology.clusterID, operators: topology.operators.map(\.uri), clock: 5, featureLevel: level),
            nodes: topology.nodes.map {
                DirectoryNode(
                    name: $0.name, number: $0.number, incarnation: 1, region: $0.region,
                    storeID: [UInt8](repeating: 1, count: 16), sealingKey: [1], peerEndpoint: $0.peerEndpoint,
                    apiEndpoint: $0.apiEndpoint)
            },
            regions: topology.regions.map {
                KeyModel.Region(name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions)
            })
        var state = empty
        let founding = try steps(from: empty, to: Self.text)
        #expect(founding.obstacles.isEmpty && founding.lines.last == "+ group of placement eu on n1, n2, n3")
        for case .putPlacement(var placement) in founding.commands {
            placement.version = 1
            state.placements.append(placement)
        }
        let eu = try PlacementName("eu")
        state.groups = [DirectoryGroup(id: 2, placement: eu, replicas: [1, 2, 3].map { ReplicaID(node: $0).rawValue })]
        return state
    }

    private func steps(_ old: String, _ new: String, level: UInt32 = 3) throws -> TopologySteps {
        let parts = Self.text.components(separatedBy: old)
        try #require(parts.count == 2, "\(old)")
        return try steps(from: try directory(level: level), to: parts.joined(separator: new))
    }

    /// Plans `text` within the scope of the plan before it.
    private func confined(_ state: DirectoryState, to text: String, after former: TopologySteps?) throws
        -> TopologySteps
    {
        var plan = try steps(from: state, to: text)
        try plan.confine(to: former?.scope)
        return plan
    }

    @Test func `a change does not undo what another operator has changed since its plan`() throws {
        let text = Self.text.replacingOccurrences(of: "60s", with: "30s")
        var state = try directory()
        let plan = try confined(state, to: text, after: nil)
        state.cluster?.operators = ["spiffe://d/operator/bob"]
        let error = #expect(throws: KMSError.self) { try confined(state, to: text, after: plan) }
        #expect(error?.message.contains("would undo that: ~ operators: [spiffe://d/operator/bob] -> ") == true)
    }

    @Test func `a change makes no difference twice`() throws {
        let text = Self.text.replacingOccurrences(of: "60s", with: "30s")
        let before = try directory()
        var after = before
        after.placements[0].maxStaleness = 30_000
        let first = try confined(before, to: text, after: confined(before, to: text, after: nil))
        let second = try confined(after, to: text, after: first)
        #expect(first.lines.count == 1 && second.lines.isEmpty)
        #expect(throws: KMSError.self) { try confined(before, to: text, after: second) }
    }

    @Test func `a node that a change adds may join with other endpoints, but no other node may differ`() throws {
        let whole = try directory()
        var state = whole
        state.nodes.removeLast()
        let plan = try confined(state, to: Self.text, after: nil)
        let joined = try confined(whole, to: Self.text, after: plan)
        state = whole
        state.nodes[2].apiEndpoint = "127.0.0.1:9"
        #expect(try confined(state, to: Self.text, after: joined).lines.count == 1)
        state.nodes[1].apiEndpoint = "127.0.0.1:8"
        #expect(throws: KMSError.self) { try confined(state, to: Self.text, after: joined) }
    }

    private func steps(from state: DirectoryState, to text: String, for caller: TopologySteps.Caller = ann) throws
        -> TopologySteps
    {
        try TopologySteps(from: seen(state), to: try FederationTopology.parse(text, source: "steps"), for: caller) {
            $0 == "wrong" ? "it is wrong" : nil
        }
    }

    private func seen(_ state: DirectoryState, unreachable: [UInt16] = []) -> TopologySteps.Observation {
        var seen = TopologySteps.Observation(
            state: state, members: .init(numbers: state.nodes.map(\.number), voters: [1, 2, 3]))
        seen.reports = [2: GroupReport(hasKeys: true)]
        seen.unreachable = unreachable
        return seen
    }

    /// With a fourth node that holds nothing.
    private func directory(fourthIn region: String, jurisdiction: String = "EU") throws -> DirectoryState {
        var state = try directory()
        state.regions.append(KeyModel.Region(name: "d", cloud: "aws", jurisdictions: [jurisdiction]))
        state.nodes.append(
            DirectoryNode(
                name: "n4", number: 4, incarnation: 1, region: region, storeID: [UInt8](repeating: 4, count: 16),
                sealingKey: [1], peerEndpoint: "127.0.0.1:1004", apiEndpoint: "127.0.0.1:2004"))
        return state
    }

    /// The file with a fourth node, and with these non-voters.
    private static func file(nonVoters: String) -> String {
        text.replacing("directory:", with: fourth + "directory:")
            .replacing("maxStaleness: 60s", with: "nonVoters: [\(nonVoters)]")
    }

    private func directory(nonVoters: [UInt16], level: UInt32 = FeatureLevel.nonVoters) throws -> DirectoryState {
        var state = try directory(fourthIn: "a")
        state.cluster?.featureLevel = level
        state.groups[0].nonVoters = Self.replicas(nonVoters)
        return state
    }

    private static func replicas(_ nodes: [UInt16]) -> [UInt64] { nodes.map { ReplicaID(node: $0).rawValue } }

    private static func assignment(_ voters: [UInt16], _ nonVoters: [UInt16]) -> [DirectoryCommand.Body] {
        [.setGroupHolders(id: 2, voters: replicas(voters), nonVoters: replicas(nonVoters))]
    }

    @Test("Dropping a non-voter is a removal, and promoting one is neither that nor a copy") func nonVoterDropped()
        throws
    {
        let dropped = try steps(from: try directory(nonVoters: [4]), to: Self.file(nonVoters: ""))
        let promoted = try steps(from: try directory(nonVoters: [4]), to: Self.file(nonVoters: "n1"))
        let copies = promoted.steps.map(\.text).filter { $0.hasSuffix("as learners") }
        #expect(dropped.removals == ["remove non-voter n4 from placement eu"])
        #expect(promoted.removals.isEmpty)
        #expect(copies.isEmpty)
    }

    @Test("A non-voter is added at feature level 5, and the plan ends when it has the keys") func nonVoterAdded() throws
    {
        let early = try steps(from: try directory(nonVoters: [], level: 4), to: Self.file(nonVoters: "n4"))
        let added = try steps(from: try directory(nonVoters: []), to: Self.file(nonVoters: "n4"))
        #expect(early.obstacles.first?.hasSuffix("run `claviger federation upgrade`") == true)
        #expect(added.lines == ["~ placements.eu.nonVoters: [] -> [n4]"])
        #expect(added.commands == Self.assignment([1, 2, 3], [4]))
        #expect(added.steps.last?.text == "placement eu: copy rows and epoch keys to n4, as a non-voter")
    }

    @Test("A plan waits for the keys of a non-voter that runs, and not for one that is down")
    func nonVoterAwaited() throws {
        let topology = try FederationTopology.parse(Self.file(nonVoters: "n4"), source: "steps")
        var counts: [Int] = []
        for (isServing, isDown) in [(false, false), (true, false), (false, true)] {
            var observed = seen(try directory(nonVoters: [4]), unreachable: isDown ? [4] : [])
            observed.servingNonVoters = [2: Self.replicas(isServing ? [4] : [])]
            let plan = try TopologySteps(from: observed, to: topology, for: Self.ann)
            let copy = "placement eu: copy rows and epoch keys to n4, as a non-voter"
            #expect(plan.unawaitedSteps == (isDown ? [copy] : []))
            counts.append(plan.steps.count)
        }
        #expect(counts == [1, 0, 0])
    }

    @Test("A voter and a non-voter swap their roles in one command, and nobody wipes") func rolesSwapped() throws {
        let swapped = try steps(from: try directory(nonVoters: [4]), to: Self.file(nonVoters: "n1"))
        let wipes = swapped.steps.filter { $0.text.contains("wipe") }
        guard case .setGroupHolders(_, let voters, let nonVoters)? = swapped.commands.first else {
            Issue.record("\(swapped.commands)")
            return
        }
        #expect(voters.sorted() == Self.replicas([2, 3, 4]) && nonVoters == Self.replicas([1]))
        #expect(wipes.isEmpty)
    }

    @Test("A removed non-voter needs no successor, and a non-voter gets a vote only if it is named")
    func nonVoterAndRemovals() throws {
        let observed = seen(try directory(nonVoters: [4]))
        let removed = try TopologySteps(from: observed, removing: "n4", successor: nil, for: Self.ann)
        let unnamed = try TopologySteps(from: observed, removing: "n1", successor: nil, for: Self.ann)
        let named = try TopologySteps(from: observed, removing: "n1", successor: "n4", for: Self.ann)
        #expect(removed.commands == Self.assignment([1, 2, 3], []) + [.removeNode(number: 4)])
        #expect(unnamed.obstacles.first?.hasPrefix("placements.eu replica at n1") == true)
        #expect(named.commands.contains(Self.assignment([2, 3, 4], [])[0]))
    }

    @Test("The file that a federation was made from changes nothing")
    func same() throws {
        let steps = try steps("name: steps", "name: steps")
        #expect(steps.lines.isEmpty && steps.commands.isEmpty && steps.obstacles.isEmpty)
    }

    @Test(
        "What can be made so is shown with both values and has its command",
        arguments: [
            ("maxStaleness: 60s", "maxStaleness: 30s", "~ placements.eu.maxStaleness: 1m -> 30s"),
            ("maxStaleness: 60s", "leaderPreference: [a]", "~ placements.eu.leaderPreference: [] -> [a]"),
            ("cloud: gcp", "cloud: aws", "~ regions.b.cloud: gcp -> aws"),
            ("operator/ann", "operator/bob", "~ operators: [spiffe://d/operator/ann] -> [spiffe://d/operator/bob]"),
        ])
    func changes(old: String, new: String, line: String) throws {
        let steps = try steps(old, new)
        #expect(steps.lines == [line] && steps.commands.count == 1 && steps.obstacles.isEmpty)
    }

    @Test(
        "What cannot be made so is refused with its reason",
        arguments: [
            ("number: 3,", "number: 7,", "nodes.n3.number: 3 -> 7; a node keeps its number"),
            (
                "directory: {voters: [n1, n2, n3]}", fourth + "directory: {voters: [n4]}",
                "directory.voters: [n1, n2, n3] -> [n4]; new nodes"
            ),
            ("  eu: {", "  e3: {", "placements.eu: missing in the file; it has keys"),
        ])
    func obstacles(old: String, new: String, obstacle: String) throws {
        let steps = try steps(old, new)
        #expect(steps.obstacles.contains { $0.hasPrefix(obstacle) }, "\(steps.obstacles)")
        #expect(steps.lines.contains { $0.hasPrefix("! \(obstacle)") }, "\(steps.lines)")
    }

    @Test(
        "Replicas stay where that is right, and no more of them move than must",
        arguments: [
            ([1, 2, 3], "a", "maxStaleness: 60s, leaderPreference: [a]", nil),
            // A new placement would be put elsewhere.
            ([2, 3, 4], "a", "maxStaleness: 60s", nil),
            ([2, 3, 4], "d", "maxStaleness: 60s", nil),
            ([1, 2, 4], "a", "maxStaleness: 60s", "[n1, n2, n4] -> [n1, n2, n3]"),
            ([1, 2, 3], "d", "maxStaleness: 60s, leaderPreference: [d]", "[n1, n2, n3] -> [n2, n3, n4]"),
            ([2, 3, 4], "d", "regions: [a, b, d]", "[n2, n3, n4] -> [n1, n2, n4]"),
        ] as [([UInt64], String, String, String?)])
    func replicas(holders: [UInt64], region: String, placement: String, difference: String?) throws {
        var state = try directory(fourthIn: region)
        state.groups[0].replicas = holders.map { ReplicaID(node: $0).rawValue }
        let text = Self.text
            .replacing("nodes:", with: "  d: {cloud: aws, jurisdictions: [EU]}\nnodes:")
            .replacing("directory:", with: Self.fourth.replacing("region: a", with: "region: \(region)") + "directory:")
            .replacing("maxStaleness: 60s", with: placement)
        let moves = try steps(from: state, to: text).lines.filter { $0.contains("replicas at") }
        #expect(moves == (difference.map { ["~ placements.eu replicas at: \($0)"] } ?? []))
    }

    @Test(
        "Nodes, addresses and voters wait for the upgrade, and for a caller that sees the change through",
        arguments: [
            ("directory:", fourth + "directory:"), ("apiPort: 2002", "apiPort: 2009"), ("[n1, n2, n3]", "[n1]"),
        ])
    func gates(old: String, new: String) throws {
        #expect(try steps(old, new).obstacles.isEmpty && steps(old, new).commands.count == 1)
        #expect(try steps(old, new, level: 2).obstacles.first?.contains("claviger cluster upgrade") == true)
        let once = try steps(
            from: directory(), to: Self.text.replacing(old, with: new), for: .init(principal: "", repeats: false))
        #expect(once.obstacles.count == 1 && once.commands.isEmpty)
    }

    @Test("A node is replaced in this order, and a caller gives up its rights last")
    func order() throws {
        let text = Self.text.replacing("n3", with: "n4").replacing("number: 3", with: "number: 4").replacing(
            "ann", with: "bob")
        #expect(
            try steps(from: directory(), to: text).steps.map(\.text) == [
                "admit node n4", "wait until node n4 runs and has joined", "assign the directory's votes to n1, n2, n4",
                "assign placement eu to n1, n2, n4", "directory: change the voters to n1, n2, n4",
                "placement eu: copy rows and epoch keys to n4, as learners",
                "placement eu: change the voters to n1, n2, n4",
                "placement eu: wipe the replica at n3", "remove node n3", "set the operators",
            ])
        #expect(
            try steps(from: directory(), to: Self.text.replacing("n3", with: "n4")).obstacles.first?.hasPrefix(
                "nodes.n4.number") == true)
    }

    @Test(
        "A node's replica goes only to a node inside the placement that keeps it spread",
        arguments: [("c", "EU", true), ("d", "EU", true), ("a", "EU", false), ("d", "US", false)], [nil, "n4"])
    func removal(fourth: (region: String, jurisdiction: String, suits: Bool), successor: String?) throws {
        let state = try directory(fourthIn: fourth.region, jurisdiction: fourth.jurisdiction)
        let steps = try TopologySteps(from: seen(state), removing: "n3", successor: successor, for: Self.ann)
        let move = DirectoryCommand.Body.setGroupReplicas(
            id: 2, replicas: [1, 2, 4].map { ReplicaID(node: $0).rawValue })
        #expect(steps.obstacles.isEmpty == fourth.suits && steps.commands.contains(move) == fourth.suits)
    }

    @Test(
        "Only a silent node that is being removed can be abandoned", arguments: ["n2", "n3"],
        [[], [2, 3]] as [[UInt16]])
    func abandoning(name: String, silent: [UInt16]) throws {
        let steps = try TopologySteps(
            from: seen(directory(fourthIn: "c"), unreachable: silent), removing: "n3", successor: nil,
            for: .init(principal: "", repeats: true, abandoned: [name]))
        #expect(steps.obstacles.isEmpty == (name == "n3" && !silent.isEmpty))
    }

    @Test("The policy of a new placement is looked at before anything is changed")
    func policies() throws {
        let text = Self.text + "\n  new: {jurisdictions: [EU], policy: wrong}\n"
        let steps = try steps(from: try directory(), to: text)
        #expect(steps.obstacles == ["placements.new.policy; it is wrong"])
    }

    @Test("A node that came back without its disk is a voter only where it was one")
    func returned() {
        let replica = { (node: UInt64, incarnation: UInt64) in ReplicaID(node: node, incarnation: incarnation) }
        let members = TopologySteps.Members(
            of: Membership(
                voters: [replica(1, 1), replica(2, 1), replica(3, 1)], learners: [replica(3, 2), replica(4, 2)]))
        #expect(members.voters == [1, 2, 3] && Set(members.numbers) == [1, 2, 3, 4])
    }

    @Test("Operators wait for the upgrade, and cannot be such that nobody may administer")
    func operators() throws {
        let early = try steps("operator/ann", "operator/bob", level: 1)
        #expect(early.obstacles.first?.contains("claviger cluster upgrade") == true && early.commands.isEmpty)
        var state = try directory()
        let bob = try PrincipalPattern(parsing: "spiffe://d/operator/bob")
        state.policies = [
            Policy(
                name: "p",
                statements: [PolicyStatement(id: "s", effect: .forbid, principals: [bob], actions: [.group(.admin)])])
        ]
        let text = Self.text.replacingOccurrences(of: "operator/ann", with: "operator/bob")
        let late = try steps(from: state, to: text)
        #expect(late.obstacles.first?.contains("forbid applyTopology") == true)
    }
}

extension TopologySteps {
    fileprivate var commands: [DirectoryCommand.Body] {
        steps.compactMap { if case .propose(let body) = $0.action { body } else { nil } }
    }
}

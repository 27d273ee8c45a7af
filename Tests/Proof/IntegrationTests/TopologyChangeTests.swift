import ClientAPI
import FederationHarness
import Files
import Glibc
import LocalDeployment
import TestSupport
import Testing
import Topology

/// A federation of three nodes changes while it works, by the commands that an operator types.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(5)))
struct TopologyChangeTests {
    @Test("`local up` with a changed file grows, shrinks and grows again without a failed call")
    func localUp() async throws {
        try await ChangingFederation.run { changing, client in
            let five = changing.withSpares.replacing("replicas: 3", with: "replicas: 5")
            let ciphertext = Array(try await client.encrypt(key: TestFederation.key, plaintext: [7]).ciphertext)
            try await changing.up(changing.original)
            try await changing.base.underLoad(client, writes: true) {
                for (text, count) in [(five, 5), (changing.withSpares, 3), (five, 5)] {
                    try await changing.up(text)
                    #expect(try await changing.holding(client).count == count)
                }
                try await changing.view(five).expectDecrypt(at: "eu-east", of: ciphertext, giving: [7])
                try await changing.up(changing.original)
            }
            #expect(try await client.describeFederation().nodes.map(\.name) == TestFederation.holders)
            #expect(try changing.view(five).process("eu-east").pid() == nil)
            try await changing.base.expectGood()
        }
    }

    @Test("`apply` that is killed at each step and repeated ends as one that is not")
    func interrupted() async throws {
        var ends: [[String]] = []
        for isKilled in [false, true] {
            try await ChangingFederation.run { changing, client in
                try await changing.apply(changing.original + "  empty: {jurisdictions: [EU]}\n")
                let text = changing.replacingNorth
                var (kills, isStarted) = (0, false)
                while true {
                    let command = try OperatorCommand(["topology", "apply", changing.file(text)], in: changing.base)
                    // Each call takes the steps up to the next wait, so a death after each call meets every one.
                    try await eventually("the first call is answered") {
                        try command.ending() != nil || command.hasSaid("now:")
                    }
                    if isKilled { command.kill() }
                    if !isStarted { try await changing.launch("eu-south", by: text) }
                    isStarted = true
                    let ending = try await command.end(within: .seconds(60))
                    if ending.code == 0 { break }
                    try #require(ending.code == nil, "\(ending)")
                    kills += 1
                }
                #expect((kills > 2) == isKilled)
                try await eventually("the removed node ends") { try changing.base.process("eu-north").pid() == nil }
                try await changing.view(text).expectGood()
                #expect(try await client.applyTopology(text, dryRun: true, repeats: true).steps.isEmpty)
                #expect(try await changing.holding(client) == ["eu-west", "eu-central", "eu-south"])
                let groups = try await client.nodeStatus(node: "eu-west").groups
                ends.append(groups.map { "\($0.placement) \($0.replicas.filter(\.isVoter).map(\.node))" })
            }
        }
        #expect(ends[0] == ends[1] && ends[0].count == 2)
    }

    @Test("A dead node is replaced, and nodes find each other after a cold start with their old files")
    func deadNode() async throws {
        try await ChangingFederation.run { changing, client in
            try await changing.expect(["node", "remove", "eu-north"], code: 1, saying: "! placements.eu replica")
            let port = try changing.base.node("eu-west").peerPort
            let text = changing.withSpares.replacing("peerPort: \(port)", with: "peerPort: \(changing.sparePort)")
            try await changing.launch("eu-south", by: text)
            try await changing.apply(text)
            try #require(changing.base.process("eu-north").crash())
            let replace = ["node", "replace", "eu-north", "--with", "eu-south"]
            try await changing.expect(replace + ["--wait", "2"], code: 1, saying: "see --abandon")
            try await changing.expect(replace + ["--abandon", "eu-north"], saying: "applied")
            try await changing.expect(["node", "remove", "eu-east"], saying: "applied")
            try await changing.expect(["placement", "verify"], saying: "eu-north was abandoned")
            try await changing.expect(["topology", "plan", changing.file(text)], code: 1, saying: "the removed node")

            try await changing.view(text).stop()
            try await changing.base.start("eu-west", untilReady: false)
            try await changing.view(text).start("eu-south")
            try await eventually("the two are a majority") { try await client.rotateKey(TestFederation.key).hasKey }
            let plan = try await client.applyTopology(text, dryRun: true, repeats: true)
            #expect(!plan.diff.contains { $0.contains("endpoint") }, "\(plan.diff)")
        }
    }

    @Test("A node that starts at another address is found, and a new placement works when `apply` ends")
    func startedElsewhere() async throws {
        try await ChangingFederation.run { changing, _ in
            let port = try changing.base.node("eu-north").peerPort
            let text = changing.original.replacing("peerPort: \(port)", with: "peerPort: \(changing.sparePort)")
            try #require(changing.base.process("eu-north").crash())
            try await changing.view(text).start("eu-north")
            let policy =
                "statements: [{id: a, effect: allow, "
                + "principals: ['spiffe://claviger.local/operator/admin'], actions: [manage]}]"
            try await changing.apply(
                text + "  new: {jurisdictions: [EU]}\n  own: {jurisdictions: [EU], policy: \"\(policy)\"}\n")
            try await changing.expect(["policy", "put", "new", "first", changing.file(policy)], saying: "first")
            try await changing.expect(["key", "create", "new/acme/first"], saying: "new/acme/first")
            try await changing.expect(["key", "create", "own/acme/first"], saying: "own/acme/first")
        }
    }

    @Test("A node that was away finds a leader that joined meanwhile")
    func wasAway() async throws {
        try await ChangingFederation.run { changing, client in
            try #require(changing.base.process("eu-north").crash())
            let text = changing.withSpares.replacing("eu-central, eu-north]", with: "eu-central, eu-south]")
            try await changing.launch("eu-south", by: text)
            try await changing.apply(text)
            try await eventually("the new node leads the directory") {
                _ = try await OperatorCommand.run(
                    ["leadership", "transfer", "directory", "--to", "eu-south"], in: changing.base)
                return try await client.nodeStatus(node: "eu-west").groups.first?.leader == "eu-south"
            }
            try await changing.base.start("eu-north")
            try await eventually("it follows") {
                try await client.nodeStatus(node: "eu-north").groups.first?.leader == "eu-south"
            }
        }
    }
}

/// A test's federation, and topologies with two more nodes.
private struct ChangingFederation {
    let base: TestFederation
    let original: String
    let withSpares: String
    let sparePort: UInt16

    private init(_ base: TestFederation) throws {
        self.base = base
        original = try TextFile.read(base.federation.topologyPath, limit: 1 << 20)
        let port = try FederationTopology.parse(TestFederation.text(), source: "").nodes[0].peerPort
        sparePort = port + 6
        withSpares = [("eu-south", 4, port), ("eu-east", 5, port + 3)].reduce(original) { text, spare in
            let (name, number, port) = spare
            let node =
                "  - {name: \(name), number: \(number), region: \(name), host: 127.0.0.1, peerPort: \(port), "
                + "apiPort: \(port + 1), metricsPort: \(port + 2)}"
            return text.replacing("nodes:", with: "  \(name): {cloud: aws, jurisdictions: [EU]}\nnodes:")
                .replacing("directory:", with: "\(node)\ndirectory:")
        }
    }

    static func run(_ body: (ChangingFederation, FailoverClient) async throws -> Void) async throws {
        try await TestFederation.run(of: TestFederation.holders, leaders: []) { base, client in
            let changing = try ChangingFederation(base)
            defer { for name in ["eu-south", "eu-east"] { _ = LocalProcess(base.files(name)).crash() } }
            try await body(changing, client)
        }
    }

    /// A new node in the place of eu-north, and another port for the callers of eu-central.
    var replacingNorth: String {
        withSpares.replacing("eu-north]", with: "eu-south]")
            .replacing("apiPort: \(base.federation.topology.nodes[1].apiPort)", with: "apiPort: \(sparePort)")
            .split(separator: "\n").filter { !$0.contains("eu-north") && !$0.contains("eu-east") }.joined(
                separator: "\n")
    }

    func file(_ text: String) throws -> String {
        let path = "\(base.federation.layout.root)/topology-\(text.hashValue.magnitude).yaml"
        try PrivateFile.write(text, to: path, replacing: true)
        return path
    }

    /// The federation with another file.
    func view(_ text: String) throws -> TestFederation {
        TestFederation(federation: try LocalFederation(topologyPath: file(text), layout: base.federation.layout))
    }

    func launch(_ name: String, by text: String) async throws {
        try view(text).federation.prepare()
        try await view(text).start(name, untilReady: false)
    }

    func expect(_ arguments: [String], code: Int32 = 0, saying words: String) async throws {
        let ending = try await OperatorCommand.run(arguments, in: base, within: .seconds(90))
        try #require(ending.code == code && ending.text.contains(words), "\(ending)")
    }

    func apply(_ text: String) async throws { try await expect(["topology", "apply", file(text)], saying: "applied") }

    func up(_ text: String) async throws {
        try await expect(["local", "up", "--topology", file(text)], saying: "running")
    }

    /// The nodes that have rows or epoch keys, by their own word.
    func holding(_ client: FailoverClient) async throws -> [String] {
        var names: [String] = []
        for node in try await client.describeFederation().nodes {
            let inventory = try await client.inventory(node: node.name)
            if !inventory.epochs.isEmpty || inventory.groups.count > 1 { names.append(node.name) }
        }
        return names
    }
}

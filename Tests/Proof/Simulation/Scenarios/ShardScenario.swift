import Cluster
import Raft

/// Commands that drive whole nodes; `docs/design/testing.md` lists them. The first is `nodes`. Each ends when nothing
/// is under way any more, in no time at all: only `run` lets time pass.
struct ShardScenario: ScenarioInterpreter {
    let printsLogLines = false
    private var cluster: ScriptedCluster?

    mutating func run(_ directive: ScenarioDirective) -> String {
        do throws(ScenarioError) {
            if directive.command == "nodes" { return try begin(directive) }
            guard let cluster else { throw ScenarioError("the first command must be nodes") }
            cluster.begin()
            try Self.perform(directive, on: cluster)
            return cluster.lines.isEmpty ? "ok" : cluster.lines.joined(separator: "\n")
        } catch {
            return error.text
        }
    }

    /// `nodes COUNT [voters=(…)] [groups=(…)] [kind=notes|keys|directory] [leader=NODE] [SETTING=VALUE]…`
    private mutating func begin(_ directive: ScenarioDirective) throws(ScenarioError) -> String {
        let settings = try ScriptedSettings(directive)
        let cluster = try ScriptedCluster(settings)
        self.cluster = cluster
        guard let number = settings.leader else { return "ok" }
        guard let node = cluster.nodes.first(where: { $0.number == number }), settings.groups.allSatisfy(node.leads),
            let term = node.status(of: settings.groups[0])?.term.rawValue
        else { throw ScenarioError("n\(number) did not become the leader") }
        return "\(node.name) leads in term \(term)"
    }

    private static func perform(_ directive: ScenarioDirective, on cluster: ScriptedCluster) throws(ScenarioError) {
        let call = ShardCommand(directive: directive, cluster: cluster)
        switch directive.command {
        case "run": try call.run()
        case "write", "read", "wait", "change", "verify", "fill": try call.request()
        case "key": try call.proposeKeyCommand()
        case "directory": try call.proposeDirectoryCommand()
        case "create", "remove", "prefer", "transfer", "drain", "space", "slow", "alarm", "ban", "damage", "tamper":
            try call.control()
        case "force", "fence": try call.changeHistory()
        case "crash", "restart", "wipe", "pause", "resume", "close": try call.changeProcess()
        case "cut", "isolate", "heal", "delay", "inject": try call.changeNetwork()
        case "snapshots", "carry": try call.moveSnapshots()
        case "state", "rows", "fresh", "keys": try call.show()
        default: throw ScenarioError("unknown command")
        }
    }
}

struct ShardCommand {
    let directive: ScenarioDirective
    let cluster: ScriptedCluster

    // MARK: Arguments

    /// Arguments without a value that are no words of the language.
    var plain: [String] { directive.arguments.filter { $0.values.isEmpty }.map(\.key) }

    func has(_ word: String) -> Bool { plain.contains(word) }

    func value(of key: String) -> String? { directive.values(of: key).first }

    func number(of key: String, or fallback: UInt64) throws(ScenarioError) -> UInt64 {
        let values = directive.values(of: key)
        return values.isEmpty ? fallback : try ScriptedSettings.number(values)
    }

    /// `3` or `n3`: the node's program as it runs now.
    func node(_ text: String?) throws(ScenarioError) -> ScriptedNode {
        let digits = text.map { $0.hasPrefix("n") ? $0.dropFirst() : Substring($0) } ?? ""
        guard let number = UInt64(digits), let node = cluster.nodes.first(where: { $0.number == number }) else {
            throw ScenarioError("no such node: \(text ?? "none given")")
        }
        return node
    }

    func firstNode() throws(ScenarioError) -> ScriptedNode { try node(directive.arguments.first?.key) }

    func nodes() throws(ScenarioError) -> [ScriptedNode] {
        let named = try plain.filter { $0.first?.isNumber ?? false }.map { text throws(ScenarioError) in
            try node(text)
        }
        return named.isEmpty ? cluster.nodes : named
    }

    /// `3` is the node's present replica, `3.1` the one of its first incarnation.
    func replica(_ text: some StringProtocol) throws(ScenarioError) -> ReplicaID {
        let parts = text.split(separator: ".").map { UInt64($0) }
        guard let number = parts.first ?? nil, parts.count <= 2 else { throw ScenarioError("no replica: \(text)") }
        if parts.count == 2, let incarnation = parts[1] { return ReplicaID(node: number, incarnation: incarnation) }
        return cluster.nodes.first { $0.number == number }?.replica ?? ReplicaID(node: number)
    }

    func group() throws(ScenarioError) -> GroupID {
        GroupID(try number(of: "group", or: cluster.settings.groups[0].rawValue))
    }

    func deadline(on node: ScriptedNode) throws(ScenarioError) -> UInt64 {
        node.clock + (try number(of: "within", or: 3_000)) * 1_000_000
    }

    func name(_ kind: String, at node: ScriptedNode) -> String { value(of: "as") ?? "\(kind) at \(node.name)" }

    // MARK: Time

    /// `run MS [until=NAME]`: time passes in ticks of 10 ms, to its end or until the named answer is there. The word
    /// `trace` writes every delivered frame down.
    func run() throws(ScenarioError) {
        guard let first = directive.arguments.first, let time = UInt64(first.key), time <= 600_000 else {
            throw ScenarioError("a time in milliseconds is needed, at most ten minutes")
        }
        cluster.isTracing = has("trace")
        defer { cluster.isTracing = false }
        let awaited = value(of: "until")
        if let awaited, !cluster.isDue(awaited) { throw ScenarioError("no answer \(awaited) is due") }
        for _ in 0..<max(1, time / 10) {
            cluster.step()
            if let awaited, !cluster.isDue(awaited) { return }
        }
    }

    /// Hands events over. The word `hold` leaves what they cause under way, `trace` writes it down.
    func post(_ events: [ShardEvent], to node: ScriptedNode) throws(ScenarioError) {
        guard node.condition == .up else { throw ScenarioError("\(node.name) does not run") }
        cluster.isTracing = has("trace")
        defer { cluster.isTracing = false }
        cluster.turn(node, events)
        if !has("hold") { cluster.settle() }
    }
}

/// How the nodes of a cluster are set up. Times in scenario files are milliseconds.
struct ScriptedSettings {
    var count: UInt64 = 0
    var voters: [UInt64] = []
    var groups = [GroupID(7)]
    var kind = ScriptedGroupKind.notes
    var leader: UInt64?
    var preference: [UInt64] = []
    private var changes: [(WritableKeyPath<ShardConfiguration, UInt64>, UInt64)] = []
    private var maxPendingProposals: Int?
    /// Off unless asked for: most scenarios are about the heartbeats and rounds of a group at work.
    private var quiesces = false

    init(_ directive: ScenarioDirective) throws(ScenarioError) {
        guard let count = directive.arguments.first.flatMap({ UInt64($0.key) }), (1...9).contains(count) else {
            throw ScenarioError("1 to 9 nodes are needed")
        }
        self.count = count
        voters = Array(1...count)
        for argument in directive.arguments.dropFirst() { try take(argument.key, argument.values) }
    }

    private mutating func take(_ key: String, _ values: [String]) throws(ScenarioError) {
        switch key {
        case "voters": voters = try Self.numbers(values)
        case "groups": groups = try Self.numbers(values).map { GroupID($0) }
        case "leader": leader = try Self.number(values)
        case "prefer": preference = try Self.numbers(values)
        case "kind":
            guard let kind = values.first.flatMap(ScriptedGroupKind.init(rawValue:)) else {
                throw ScenarioError("a group is of notes, keys or directory")
            }
            self.kind = kind
        case "log-trail": changes.append((\.logTrail, try Self.number(values)))
        case "compaction-step": changes.append((\.compactionStep, try Self.number(values)))
        case "patient-steps": changes.append((\.patientSteps, try Self.number(values)))
        case "digest-interval": changes.append((\.digestInterval, try Self.number(values)))
        case "hysteresis": changes.append((\.preferenceHysteresis, try Self.number(values) * 1_000_000))
        case "freshness": changes.append((\.freshnessInterval, try Self.number(values) * 1_000_000))
        case "read-retry": changes.append((\.readRetry, try Self.number(values) * 1_000_000))
        case "unwilling-pause": changes.append((\.unwillingPause, try Self.number(values) * 1_000_000))
        case "stagger": changes.append((\.crashStagger, try Self.number(values) * 1_000_000))
        case "quiesce": quiesces = true
        case "max-pending": maxPendingProposals = Int(clamping: try Self.number(values))
        default: throw ScenarioError("unknown setting \(key)")
        }
    }

    /// A replica's shard. The seed decides about nothing but its election timeouts.
    func configuration(of replica: ReplicaID, session: UInt64) -> ShardConfiguration {
        var configuration = ShardConfiguration(replica: replica, seed: replica.rawValue, session: session)
        configuration.quiesces = quiesces
        // A script has no step for background work.
        configuration.inlineSnapshotBytes = .max
        for (path, value) in changes { configuration[keyPath: path] = value }
        if let maxPendingProposals { configuration.maxPendingProposals = maxPendingProposals }
        return configuration
    }

    static func number(_ values: [String]) throws(ScenarioError) -> UInt64 {
        guard values.count == 1, let number = UInt64(values[0]), number < 1 << 40 else {
            throw ScenarioError("one number is needed")
        }
        return number
    }

    private static func numbers(_ values: [String]) throws(ScenarioError) -> [UInt64] {
        try values.map { value throws(ScenarioError) in try number([value]) }
    }
}

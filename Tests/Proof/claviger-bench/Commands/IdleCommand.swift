import ArgumentParser
import ClientAPI
import FederationHarness
import FoundationEssentials
import NIOCore
import TestSupport
import Topology

/// `claviger-bench idle`
struct IdleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "idle", abstract: "CPU of three nodes that nobody calls, by the number of their groups.",
        discussion:
            "Fails unless, afterwards, every node encrypts in every placement and every placement takes a write.")

    @OptionGroup var federation: FederationOptions

    @Option(parsing: .upToNextOption, help: "Numbers of groups: the directory, and placements with one key each.")
    var groups = [2, 200]

    @Option(help: "Seconds without calls before the measurement.")
    var settle = 15.0

    @Option(help: "Seconds of each measurement.")
    var seconds = 30.0

    @Flag(help: "Measures three idle members of etcd with TLS during the same seconds.")
    var againstEtcd = false

    @OptionGroup var etcd: EtcdOptions

    func validate() throws {
        try ThreeNodes.validate(federation)
        guard groups.allSatisfy((2...257).contains) else { throw ValidationError("--groups are from 2 to 257") }
        guard (0...600).contains(settle), (0.1...600).contains(seconds) else {
            throw ValidationError("--settle is from 0 to 600, --seconds from 0.1 to 600")
        }
    }

    /// Percent of one core that each process of a system took.
    private struct Share: Encodable {
        let percentOfCore: [Double]
        var mean: Double { percentOfCore.reduce(0, +) / Double(percentOfCore.count) }
        var busiest: Double { percentOfCore.max() ?? 0 }
        var cells: [String] { [mean, busiest].map { "\($0.rounded(to: 3))" } }
    }

    private struct Row: Encodable {
        let groups: Int
        let claviger: Share
        let etcd: Share?
        let meanRatio: Double?
        let busiestRatio: Double?

        init(groups: Int, claviger: Share, etcd: Share?) {
            (self.groups, self.claviger, self.etcd) = (groups, claviger, etcd)
            let other = etcd.flatMap { $0.mean > 0 ? $0 : nil }
            meanRatio = other.map { (claviger.mean / $0.mean).rounded(to: 2) }
            busiestRatio = other.map { (claviger.busiest / $0.busiest).rounded(to: 2) }
        }

        static let titles = ["groups", "% of a core", "busiest", "etcd", "busiest", "over etcd", "busiest"]

        var cells: [String] {
            let ratios = [meanRatio, busiestRatio].map { $0?.description ?? "-" }
            return ["\(groups)"] + claviger.cells + (etcd?.cells ?? ["-", "-"]) + ratios
        }
    }

    func run() async throws {
        let started = Date()
        if againstEtcd { try etcd.check() }
        let machine = try Machine.probe()
        var rows: [Row] = []
        for count in groups { rows.append(try await measure(groups: count)) }
        try Report("idle", started: started, machine: machine, rows)
            .emit(federation.output, titles: Row.titles, rows: rows.map(\.cells))
    }

    private func measure(groups: Int) async throws -> Row {
        let topology = ThreeNodes(placements: groups - 1, federation, spreadsLeaders: true)
        let bench = try await topology.open(federation)
        let keys = topology.placements.map { "\($0)/bench/idle" }
        for key in keys { _ = try await bench.client.createKey(key, timeout: .seconds(30)) }
        var members: [Int32] = []
        if againstEtcd {
            let cluster = try await etcd.start(in: TemporaryDirectory(isKept: federation.keep), hasTLS: true)
            members = try await cluster.generator().servers
        }
        // An open connection has keepalives, and etcd has no client either.
        await bench.client.close()
        Progress.tell("\(groups) groups serve")
        let nodes = bench.pids
        try await Task.sleep(for: .seconds(settle))
        let shares = try await shares(of: nodes + members)
        let row = Row(
            groups: groups, claviger: Share(percentOfCore: Array(shares.prefix(nodes.count))),
            etcd: againstEtcd ? Share(percentOfCore: Array(shares.suffix(members.count))) : nil)
        Progress.tell(zip(Row.titles, row.cells).map { "\($0): \($1)" }.joined(separator: "  "))
        try await check(keys, at: bench.running())
        await bench.close()
        return row
    }

    private func shares(of pids: [Int32]) async throws -> [Double] {
        let (start, before) = (ContinuousClock.now, pids.map { ProcessTime.used(by: [$0]) })
        try await Task.sleep(for: .seconds(seconds))
        let (end, after) = (ContinuousClock.now, pids.map { ProcessTime.used(by: [$0]) })
        guard !after.contains(0) else { throw BenchFailure("a process has ended during the measurement") }
        return zip(after, before).map { (100 * ($0 - $1) / ((end - start) / .seconds(1))).rounded(to: 3) }
    }

    /// Encrypts come first: a write would refresh a group whose replicas had gone stale.
    private func check(_ keys: [String], at running: RunningFederation) async throws {
        let client = try await running.client()
        for key in keys {
            for node in running.topology.nodes {
                do {
                    _ = try await client.encrypt(key: key, plaintext: [1], at: node.name, timeout: .seconds(10))
                } catch {
                    throw BenchFailure("after the idle time \(node.name) does not encrypt with \(key): \(error)")
                }
            }
        }
        for key in keys {
            do {
                _ = try await client.setKeyTags(key, tags: ["after": "idle"], timeout: .seconds(10))
            } catch {
                throw BenchFailure("after the idle time \(key) cannot be changed: \(error)")
            }
        }
        await client.close()
    }
}

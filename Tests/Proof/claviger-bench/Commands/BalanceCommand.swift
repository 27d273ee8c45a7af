import ArgumentParser
import ClientAPI
import FederationHarness
import FoundationEssentials
import NIOCore
import Transport

/// `claviger-bench balance`
struct BalanceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "balance", abstract: "Counts the Encrypts that each of three holders of one region serves.",
        discussion: """
            Fails if a call fails, if a holder serves less than a quarter with `balance: region`, or if a holder that \
            runs for 5 % of the time serves a tenth or more.
            """)

    private static let holders = ["eu-1", "eu-2", "eu-3"]

    @OptionGroup var federation: FederationOptions

    @Option(help: "Clients with equal settings. Each has its own connections.")
    var clients = 12

    @Option(help: "Calls outstanding over all clients; the default is that of the shape 8x8.")
    var callers = 64

    @Option(help: "Seconds of each measurement.")
    var seconds = 5.0

    func validate() throws {
        try ThreeNodes.validate(federation)
        guard (1...256).contains(clients), (clients...1024).contains(callers) else {
            throw ValidationError("--clients is from 1 to 256, --callers from the number of clients to 1024")
        }
        guard (1...600).contains(seconds) else { throw ValidationError("--seconds is from 1 to 600") }
    }

    private struct Row: Encodable {
        let balance: String
        /// The holder that was slowed, if one was.
        let slowed: String?
        /// The calls that each holder has answered.
        let calls: [String: Int]
        let callsPerSecond: Double
        let p50Microseconds: Double
        let p99Microseconds: Double
        let errors: [String: Int]

        init(_ balance: Balance, slowed: String?, _ served: ClientLoad.Served, seconds: Double) {
            self.balance = balance.rawValue
            self.slowed = slowed
            calls = served.byHolder
            callsPerSecond = (Double(served.counts.calls) / seconds).rounded()
            p50Microseconds = served.counts.microseconds(at: 50)
            p99Microseconds = served.counts.microseconds(at: 99)
            errors = served.counts.errors
        }

        static let titles = ["balance", "slowed"] + BalanceCommand.holders + ["calls/s", "p50 us", "p99"]

        var cells: [String] {
            let figures = [callsPerSecond, p50Microseconds, p99Microseconds].map { "\(Int($0))" }
            return [balance, slowed ?? "-"] + shares + figures
        }

        func percentage(of holder: String) -> Double {
            let total: Int = calls.values.reduce(0, +)
            return 100 * Double(calls[holder] ?? 0) / Double(max(1, total))
        }

        func judge(into verdict: inout Verdict) {
            if let (error, count) = errors.first { verdict.failures.append("\(count) calls failed with \(error)") }
            guard !calls.isEmpty else { return verdict.failures.append("no call was answered") }
            if let slowed {
                guard percentage(of: slowed) >= 10 else { return }
                verdict.missedBounds.append("the slowed holder \(slowed) has served a tenth of the calls or more")
            } else if balance == Balance.region.rawValue {
                for holder in BalanceCommand.holders where percentage(of: holder) < 25 {
                    verdict.missedBounds.append("\(holder) has served less than a quarter of the calls")
                }
            }
        }

        /// Such as `with eu-1 slowed 2.3%, 50.0%, 47.7%`.
        var summary: String {
            let beginning = slowed.map { "with \($0) slowed" } ?? "shares"
            return "\(beginning) \(shares.joined(separator: ", "))"
        }

        private var shares: [String] { BalanceCommand.holders.map { "\(percentage(of: $0).rounded(to: 1))%" } }
    }

    func run() async throws {
        let started = Date()
        let bench = try await BenchFederation.open(federation, topology: topology)
        let machine = Machine(directory: bench.directory)
        let rows = try await measure(bench)
        await bench.close()
        let spread = rows.filter { $0.balance == Balance.region.rawValue }
        var verdict = Verdict(summary: spread.map(\.summary).joined(separator: "; "))
        for row in rows { row.judge(into: &verdict) }
        try Report("balance", started: started, machine: machine, rows, verdict: verdict)
            .emit(federation.output, titles: Row.titles, rows: rows.map(\.cells))
        try verdict.check()
    }

    private func measure(_ bench: BenchFederation) async throws -> [Row] {
        let key = "\(bench.placement)/bench/balance"
        _ = try await bench.client.createKey(key, timeout: .seconds(10))
        try await bench.waitUntilHoldersApplied()
        let load = ClientLoad(bench: bench, key: key, clients: clients, callers: callers, seconds: seconds)
        var rows: [Row] = []
        for balance in [Balance.first, .region] {
            Progress.tell("balance: \(balance.rawValue)")
            let served = try await load.run(balance)
            rows.append(Row(balance, slowed: nil, served, seconds: seconds))
        }
        // A slowed leader would lose its office, and the election would be measured too.
        let leader = try await bench.leader()
        let follower = leader == Self.holders[0] ? Self.holders[1] : Self.holders[0]
        Progress.tell("balance: region, while \(follower) is slowed")
        let slowed = try SlowedNode(try bench.running().process(follower))
        defer { slowed.end() }
        let served = try await load.run(.region)
        return rows + [Row(.region, slowed: follower, served, seconds: seconds)]
    }

    private var topology: String {
        let nodes = zip(1..., Self.holders).map { number, name in
            "  - {name: \(name), number: \(number), region: eu-west, host: 127.0.0.1, "
                + "peerPort: \(7400 + number), apiPort: \(7500 + number), metricsPort: \(7600 + number)}"
        }
        return """
            cluster: {name: balance}
            trustDomain: claviger.local
            operators: ["spiffe://claviger.local/operator/admin"]
            regions:
              eu-west: {cloud: aws, jurisdictions: [EU]}
            nodes:
            \(nodes.joined(separator: "\n"))
            directory:
              voters: [\(Self.holders.joined(separator: ", "))]
            placements:
              "\(federation.placement)": {jurisdictions: [EU], replicas: 3, survive: node}

            """
    }
}

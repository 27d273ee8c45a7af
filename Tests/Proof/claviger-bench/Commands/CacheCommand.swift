import ArgumentParser
import ClavigerClient
import ClientAPI
import FederationHarness
import FoundationEssentials
import LocalDeployment
import NIOCore
import Topology

/// `claviger-bench cache`
struct CacheCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cache", abstract: "Seals and opens messages with a DataKeyCache, and counts the calls of nodes.",
        discussion: """
            Fails if a message does not open to its plaintext, or if the cached messages take 100 calls or more for \
            each million. The nodes' own metrics count the calls.
            """)

    private static let callsPerMillion = 100
    private static let countedSeries = ["GenerateDataKey", "Decrypt"].map {
        "claviger_operations_total{operation=\"\($0)\"}"
    }

    @OptionGroup var federation: FederationOptions

    @Option(help: "Messages that are sealed and opened under a key with a cache policy.")
    var messages = 1_000_000

    @Option(help: "Messages under a key without one, for comparison.")
    var uncachedMessages = 5000

    @Option(help: "Bytes of each plaintext.")
    var size = 256

    @Option(help: "Tasks that share the cache.")
    var callers = 8

    func validate() throws {
        try ThreeNodes.validate(federation)
        guard (1...1_000_000_000).contains(messages), (1...1_000_000).contains(uncachedMessages) else {
            throw ValidationError("--messages is from 1 to 1000000000, --uncached-messages from 1 to 1000000")
        }
        guard (0...(1 << 20)).contains(size), (1...1024).contains(callers) else {
            throw ValidationError("--size is from 0 to 1048576, --callers from 1 to 1024")
        }
    }

    private struct Row: Encodable {
        static let titles = ["policy", "messages", "calls of nodes", "messages/s"]

        let policy: String
        /// Each was sealed and opened.
        let messages: Int
        let nodeCalls: Int
        let messagesPerSecond: Double

        var cells: [String] { [policy, "\(messages)", "\(nodeCalls)", "\(Int(messagesPerSecond))"] }
    }

    func run() async throws {
        let started = Date()
        let bench = try await ThreeNodes(placements: 1, federation, spreadsLeaders: false).open(federation)
        let machine = Machine(directory: bench.directory)
        let cachedKey = "\(bench.placement)/bench/cached"
        let plainKey = "\(bench.placement)/bench/uncached"
        try await prepare(cached: cachedKey, plain: plainKey, in: bench)
        let uncached = try await measure(uncachedMessages, under: plainKey, policy: "off", in: bench)
        let cached = try await measure(messages, under: cachedKey, policy: "5m,1000000", in: bench)
        await bench.close()
        let rows = [uncached, cached]
        let verdict = judge(cached, beside: uncached)
        try Report("cache", started: started, machine: machine, rows, verdict: verdict)
            .emit(federation.output, titles: Row.titles, rows: rows.map(\.cells))
        try verdict.check()
    }

    private func judge(_ cached: Row, beside uncached: Row) -> Verdict {
        let (calls, rate) = (cached.nodeCalls, Int(cached.messagesPerSecond))
        var verdict = Verdict(summary: "\(messages) messages in \(calls) calls of nodes, \(rate) a second")
        // Without this, metrics that count nothing would pass.
        if uncached.nodeCalls < 2 * uncachedMessages || calls < 2 {
            verdict.failures.append("the nodes have counted fewer calls than the messages must have taken")
        }
        let limit = Self.callsPerMillion * ((messages + 999_999) / 1_000_000)
        if calls >= limit {
            verdict.missedBounds.append("\(messages) messages took \(calls) calls, and must take fewer than \(limit)")
        }
        return verdict
    }

    private func prepare(cached: String, plain: String, in bench: BenchFederation) async throws {
        let document = """
            statements:
              - id: caching
                effect: allow
                principals: ["spiffe://\(bench.trustDomain)/operator/admin"]
                actions: [setCachePolicy]
            """
        _ = try await bench.client.putPolicy(
            placement: bench.placement, name: "caching", document: document, timeout: .seconds(10))
        for key in [cached, plain] { _ = try await bench.client.createKey(key, timeout: .seconds(10)) }
        var policy = Claviger_V1_CachePolicy()
        policy.maxAgeMs = 300_000
        policy.maxMessages = 1_000_000
        _ = try await bench.client.setCachePolicy(policy, of: cached)
        try await bench.waitUntilHoldersApplied()
    }

    private func measure(_ count: Int, under key: String, policy: String, in bench: BenchFederation) async throws -> Row
    {
        Progress.tell("\(count) messages with the cache policy \(policy)")
        let nodes = try bench.running().topology.nodes
        let keys = try await KeyClient(endpoints: nodes.map(\.apiEndpoint), identity: bench.identity)
        let cache = DataKeyCache(keys)
        let plaintext = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
        let callsBefore = try Self.calls(of: nodes)
        let began = ContinuousClock.now
        try await withThrowingDiscardingTaskGroup { group in
            for first in 0..<callers {
                let numbers = stride(from: first, to: count, by: callers)
                group.addTask { try await Self.roundTrips(numbers, of: plaintext, under: key, through: cache) }
            }
        }
        let seconds = (ContinuousClock.now - began) / .seconds(1)
        await keys.close()
        // A node keeps its page of metrics for a moment.
        try await Task.sleep(for: .milliseconds(100))
        return Row(
            policy: policy, messages: count, nodeCalls: try Self.calls(of: nodes) - callsBefore,
            messagesPerSecond: (Double(count) / seconds).rounded())
    }

    private static func roundTrips(
        _ numbers: StrideTo<Int>, of plaintext: [UInt8], under key: String, through cache: DataKeyCache
    ) async throws {
        let context = ["shop": "berlin"]
        for (place, number) in numbers.enumerated() {
            let record = Array("order-\(number)".utf8)
            let message = try await cache.seal(plaintext, key: key, context: context, associatedData: record)
            let opened = try await cache.open(message, key: key, context: context, associatedData: record)
            guard opened == plaintext else { throw BenchFailure("message \(number) has opened to something else") }
            // A hit does not suspend, and a renewal needs a thread too.
            if place.isMultiple(of: 256) { await Task.yield() }
        }
    }

    /// The calls for data keys that all nodes have answered so far.
    private static func calls(of nodes: [FederationTopology.Node]) throws -> Int {
        var total = 0
        for node in nodes {
            guard let page = LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics") else {
                throw BenchFailure("the metrics of \(node.name) cannot be read")
            }
            for line in page.split(separator: "\n") {
                let words = line.split(separator: " ")
                guard words.count == 2, countedSeries.contains(String(words[0])) else { continue }
                total += Int(words[1]) ?? 0
            }
        }
        return total
    }
}

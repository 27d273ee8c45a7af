import ArgumentParser
import ClientAPI
import FoundationEssentials
import NIOCore
import NIOPosix
import SwiftProtobuf
import UnaryGRPC

/// `claviger-bench keys`
struct KeysCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keys",
        abstract: "Grows a placement: creation, memory, lists, Encrypt, start and snapshot by size.",
        discussion: """
            Works only on a federation that it starts itself, of three nodes unless --topology names another. --limit \
            is at least a second for each 200 keys.
            """)

    @OptionGroup var federation: FederationOptions

    @Option(parsing: .upToNextOption, help: "Rising numbers of keys at which it measures.")
    var count = [100_000, 1_000_000]

    @Option(help: "Tenants that the keys are spread over.")
    var tenants = 1000

    @Option(help: "Seconds of each measurement of Encrypt.")
    var seconds = 3.0

    @Flag(help: "Rotates every key, too. The new versions stay, and count at the next number.")
    var rotate = false

    @Flag(help: "Turns the epoch and all tenant keys over, too, which wraps every key anew.")
    var turnover = false

    func validate() throws {
        guard federation.isOwn else { throw ValidationError("it destroys a disk, so it takes no --dir or --endpoint") }
        if federation.topology == nil { try ThreeNodes.validate(federation) }
        guard count.allSatisfy((1...10_000_000).contains), zip(count, count.dropFirst()).allSatisfy(<) else {
            throw ValidationError("--count are rising numbers from 1 to 10000000")
        }
        guard (1...100_000).contains(tenants), (0.1...600).contains(seconds) else {
            throw ValidationError("--tenants is from 1 to 100000, --seconds from 0.1 to 600")
        }
    }

    /// The figures at one number of keys.
    private struct Size: Encodable {
        struct Figure: Encodable {
            let name: String
            let value: Double
        }

        let keys: Int
        var createdBy = ""
        private(set) var figures: [Figure] = []

        mutating func note(_ name: String, _ value: Double) {
            figures.append(Figure(name: name, value: value.rounded(to: 2)))
            Progress.tell("\(keys) keys: \(name): \(value.rounded(to: 2))")
        }
    }

    private struct Results: Encodable {
        let tenants: Int
        var sizes: [Size] = []
        /// Each figure at the last number over that at the first.
        var ratios: [String: Double] = [:]
    }

    func run() async throws {
        let started = Date()
        var options = federation
        options.limit = max(options.limit, (count.last ?? 0) / 200)
        let three = ThreeNodes(placements: 1, options, spreadsLeaders: false)
        let bench = try await options.topology == nil ? three.open(options) : BenchFederation.open(options)
        let machine = Machine(directory: bench.directory)
        var results = Results(tenants: tenants, sizes: try await grow(bench))
        await bench.close()
        guard let first = results.sizes.first, let last = results.sizes.last else { return }
        for (small, large) in zip(first.figures, last.figures) where first.keys < last.keys && small.value > 0 {
            results.ratios[small.name] = (large.value / small.value).rounded(to: 2)
        }
        let rows = first.figures.enumerated().map { index, figure in
            let values = results.sizes.map { "\($0.figures[index].value)" }
            return [figure.name] + values + [results.ratios[figure.name]?.description ?? "-"]
        }
        try Report("keys", started: started, machine: machine, results)
            .emit(federation.output, titles: ["keys"] + count.map(String.init) + ["last/first"], rows: rows)
    }

    private func grow(_ bench: BenchFederation) async throws -> [Size] {
        let keys = KeySpace(placement: bench.placement, tenants: tenants)
        for number in 0..<5 { _ = try await bench.client.createKey("\(keys.smallTenant)k\(number)") }
        var sizes: [Size] = []
        var creation = 0.0
        for (made, goal) in zip([0] + count, count) {
            var size = Size(keys: goal)
            let start = ContinuousClock.now
            size.createdBy = try await KeyCreator.create(made..<goal, in: bench) { keys.name($0) }
            let step = (.now - start) / .seconds(1)
            creation += step
            size.note("\(size.createdBy), keys/s", Double(goal - made) / step)
            size.note("creation of all, s", creation)
            try await bench.waitUntilHoldersApplied()
            let memory = try await bench.holders().compactMap(\.pid).map(ProcessStatus.residentMegabytes)
            size.note("memory of the largest holder, MB", memory.max() ?? 0)
            try await measureLists(keys, at: bench.node(bench.leader()), &size)
            try await measureEncrypts(keys, bench, &size)
            try await measureReturns(keys, bench, &size)
            try await measureRotation(keys, bench, &size)
            sizes.append(size)
        }
        return sizes
    }

    /// Pages of 100 keys at most. The first call counts apart, since it may find nothing cached.
    private func measureLists(_ keys: KeySpace, at node: BenchNode, _ size: inout Size) async throws {
        let client = try await LoadTarget.unary(node.target).connect(on: MultiThreadedEventLoopGroup.singleton.any())
        let middle = keys.prefix(ofTenant: min(tenants, size.keys) / 2)
        var longest = 0.0
        for (name, prefix) in [
            ("first", "\(keys.placement)/"), ("middle", middle), ("small tenant's", keys.smallTenant),
        ] {
            let request = try KeyWorkloads.bytes(Claviger_V1_ListKeysRequest.with { $0.prefix = prefix })
            var times: [Double] = []
            for _ in 0..<9 {
                let start = ContinuousClock.now
                let reply = try await client.reply(to: KeyMethod.listKeys, request, within: .seconds(120))
                times.append((.now - start) / .milliseconds(1))
                let page = try Claviger_V1_ListKeysResponse(serializedBytes: Array(reply.readableBytesView))
                guard !page.keys.isEmpty else { throw BenchFailure("the list of \(prefix) is empty") }
            }
            size.note("\(name) list page, p50 ms", Spread(times).p50)
            longest = max(longest, Spread(times).worst)
        }
        size.note("longest list page, ms", longest)
        await client.close()
    }

    private func measureEncrypts(_ keys: KeySpace, _ bench: BenchFederation, _ size: inout Size) async throws {
        let generator = try await bench.generator(for: bench.node(bench.leader()))
        let plan = LoadPlan(
            shape: LoadShape(1, 1), warmup: .milliseconds(500), duration: .nanoseconds(Int64(seconds * 1e9)), threads: 1
        )
        for (name, count) in [("random keys", size.keys), ("one key", 1)] {
            let result = try await generator.measure(keys.encrypts(over: count), plan)
            try result.check()
            size.note("Encrypt, \(name), p50 us", result.latencyMicroseconds.p50)
        }
    }

    private func measureReturns(_ keys: KeySpace, _ bench: BenchFederation, _ size: inout Size) async throws {
        let holder = try await HolderReturn(in: bench, key: keys.name(size.keys - 1))
        size.note("start to first answer, s", try await holder.restart() / .seconds(1))
        let pid = try await holder.waitUntilQuiet()
        size.note("CPU of the start until quiet, s", ProcessTime.used(by: [pid]))
        size.note("memory after the start, MB", try ProcessStatus.residentMegabytes(of: pid))
        size.note("snapshot to an emptied node, s", try await holder.refill() / .seconds(1))
        size.note(
            "memory after the snapshot, MB", try await ProcessStatus.residentMegabytes(of: holder.waitUntilQuiet()))
    }

    private func measureRotation(_ keys: KeySpace, _ bench: BenchFederation, _ size: inout Size) async throws {
        if turnover { size.note("turnover, s", try await bench.turnOver() / .seconds(1)) }
        guard rotate else { return }
        let start = ContinuousClock.now
        try await forEach(0..<size.keys, atOnce: 128) { [count = size.keys] number in
            if number % 50_000 == 0 { Progress.tell("\(number) of \(count) keys rotated") }
            _ = try await bench.client.rotateKey(keys.name(number), timeout: .seconds(60))
        }
        size.note("rotation of all, s", (.now - start) / .seconds(1))
    }
}

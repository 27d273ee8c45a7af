import ArgumentParser
import ClientAPI
import FoundationEssentials
import NIOCore
import ProgramSupport
import SwiftProtobuf

/// `claviger-bench snapshot`
struct SnapshotCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Small placements under load, while their leader installs a large snapshot.",
        discussion: """
            Starts four nodes with one shard thread each, and moves a replica of the large placement. Fails if a \
            small placement has an election, if a call fails, or if the longest call of an operation is more than \
            100 ms longer with the snapshot. --limit is at least a second for each 400 keys.
            """)

    @OptionGroup var federation: FederationOptions

    @Option(help: "Keys of the large placement.")
    var keys = 1_000_000

    @Option(help: "Small placements that the receiver of the snapshot leads.")
    var placements = 10

    @Option(help: "Encrypts a second in those, together; latency counts from when a call was due.")
    var rate = 200.0

    @Option(help: "Writes a second in those, together.")
    var writes = 50.0

    @Option(help: "Seconds of the load without a snapshot.")
    var seconds = 40.0

    @Option(help: "Cores of all nodes together.")
    var cores = 2

    func validate() throws {
        guard federation.isOwn, federation.topology == nil else {
            throw ValidationError("it starts four nodes of its own, so it takes no --dir, --endpoint or --topology")
        }
        try ThreeNodes.validate(federation)
        guard (1...10_000_000).contains(keys), (1...200).contains(placements) else {
            throw ValidationError("--keys is from 1 to 10000000, --placements from 1 to 200")
        }
        guard (1...100_000).contains(rate), (1...100_000).contains(writes), (1...600).contains(seconds) else {
            throw ValidationError("--rate and --writes are from 1 to 100000, --seconds from 1 to 600")
        }
    }

    private struct Results: Encodable {
        let keys: Int
        let placements: Int
        var snapshotSeconds = 0.0
        var electionsDuringSnapshot: UInt64 = 0
        /// From the installation until the former holder has confirmed its wipe.
        var wipeSeconds = 0.0
        var electionsDuringWipe: UInt64 = 0
        var operations: [Disturbance] = []
    }

    func run() async throws {
        let started = Date()
        guard let setup = NodeSetup(argument: "\(cores):1:1") else {
            throw ValidationError("--cores is from 1 to 1024")
        }
        var options = federation
        options.limit = max(options.limit, keys / 400)
        Cleanup.arm(limit: options.limit)
        options.daemon = try CoreConfinement(for: [setup])
            .launcher(of: federation.daemonPath(), setup, in: TemporaryDirectory(isKept: federation.keep))
        let move = ReplicaMove(smallPlacements: placements, options)
        let bench = try await move.open()
        let machine = Machine(directory: bench.directory)
        let results = try await measure(move, in: bench)
        await bench.close()
        let verdict = judge(results)
        try Report("snapshot", started: started, machine: machine, results, verdict: verdict)
            .emit(
                federation.output, titles: Disturbance.titles(of: "snapshot"), rows: results.operations.flatMap(\.rows))
        if federation.output == .table {
            try Console.say("\n\(keys) keys installed in \(results.snapshotSeconds) s")
            try Console.say("wiped at the former holder \(results.wipeSeconds) s later")
            try Console.say("elections during the snapshot: \(results.electionsDuringSnapshot)")
            try Console.say("elections during the wipe: \(results.electionsDuringWipe)")
        }
        try verdict.check()
    }

    private func judge(_ results: Results) -> Verdict {
        var verdict = Verdict()
        let elections = results.electionsDuringSnapshot + results.electionsDuringWipe
        if elections > 0 { verdict.missedBounds.append("the small placements had \(elections) elections") }
        for operation in results.operations {
            if operation.with.calls == 0 {
                verdict.failures.append("no call of \(operation.name) was answered during the snapshot; raise --keys")
            }
            operation.judge(cause: "snapshot", into: &verdict)
        }
        return verdict
    }

    private func measure(_ move: ReplicaMove, in bench: BenchFederation) async throws -> Results {
        let names = move.small.map { "\($0)/bench/small" }
        for name in names { _ = try await bench.client.createKey(name, timeout: .seconds(30)) }
        let space = KeySpace(placement: bench.placement, tenants: min(keys, 1000))
        try await KeyCreator.create(0..<keys, in: bench) { space.name($0) }
        try await bench.waitUntilHoldersApplied()
        // A node that the creation has slowed down may have given leaderships away.
        try await move.placeLeaders(in: bench)
        let generator = bench.generator(for: try await bench.node(ReplicaMove.receiver))
        var results = Results(keys: keys, placements: placements)

        Progress.tell("warming up")
        _ = try await generator.run(loads(on: names, seconds: 10))
        // This phase comes first, because a turnover of all tenant keys follows the move.
        Progress.tell("load without a snapshot")
        let plain = try loads(on: names, seconds: seconds)
        let without = try await generator.run(plain).counts

        Progress.tell("load with a snapshot")
        let before = try await move.terms(in: bench)
        let with = try await generator.run(loads(on: names, seconds: 1800)) {
            let start = ContinuousClock.now
            try await move.install(in: bench)
            results.snapshotSeconds = ((.now - start) / .seconds(1)).rounded(to: 1)
        }.counts
        let installedAt = ContinuousClock.now
        let installed = try await move.terms(in: bench)
        try await move.complete(in: bench)
        results.wipeSeconds = ((.now - installedAt) / .seconds(1)).rounded(to: 1)
        results.electionsDuringSnapshot = installed - before
        results.electionsDuringWipe = try await move.terms(in: bench) - installed
        results.operations = plain.indices.map {
            Disturbance(name: plain[$0].0.name, without: .init(without[$0]), with: .init(with[$0]))
        }
        return results
    }

    private func loads(on names: [String], seconds: Double) throws -> [(any Workload, LoadPlan)] {
        func plan(_ rate: Double) -> LoadPlan {
            let duration = TimeAmount.nanoseconds(Int64(seconds * 1e9))
            return LoadPlan(shape: LoadShape(4, 1), rate: rate, warmup: .seconds(2), duration: duration, threads: 1)
        }
        var messages: [ByteBuffer] = []
        for name in names {
            var request = Claviger_V1_EncryptRequest()
            request.key = name
            request.plaintext = Data(repeating: 7, count: 32)
            messages.append(try KeyWorkloads.bytes(request))
        }
        let encrypts = CannedWorkload(
            name: "encrypt", method: KeyMethod.encrypt, messages: messages, leastReplyBytes: 32)
        return [(encrypts, plan(rate)), (TagWorkload(keys: names, size: 32), plan(writes))]
    }
}

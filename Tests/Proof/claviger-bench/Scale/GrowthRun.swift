import ArgumentParser
import ClientAPI
import FederationHarness
import Files
import FoundationEssentials
import LocalDeployment
import NIOCore
import TestSupport
import Topology

/// The work on a whole placement, each kind once, in one federation with one number of keys.
struct GrowthRun {
    /// What can be left out. A restore requires the backup.
    enum Part: String, CaseIterable, ExpressibleByArgument { case rotation, turnover, reports, backup, restore }

    struct Step: Encodable {
        let name: String
        let cost: StepCost
        /// Whether the limit on added memory holds for it.
        let isMemoryBounded: Bool
    }

    private static let reportKinds = ["keys", "residency", "access", "crypto-inventory"]
    /// Further keys, whose ciphertexts must open after the restore.
    private static let sampleSize = 200

    private let bench: BenchFederation
    private let count: Int
    private let keys: KeySpace
    private let meter: CommandMeter
    private let commands: BackupOperator
    private(set) var steps: [Step] = []

    init(_ bench: BenchFederation, keys count: Int, tenants: Int) throws {
        let meter = try CommandMeter(bench)
        let topology = try bench.running().topology
        self.bench = bench
        self.count = count
        self.meter = meter
        keys = KeySpace(placement: bench.placement, tenants: tenants)
        commands = BackupOperator(bench.placement, of: topology, folder: bench.directory) { try await meter.run($0) }
    }

    mutating func measure(without omitted: [Part], reportFormat: String) async throws {
        let restores = !omitted.contains(.restore) && !omitted.contains(.backup)
        let holders = try await bench.holders().map(\.name)
        let nodeCount = try bench.running().topology.nodes.count
        guard !restores || holders.count < nodeCount else {
            throw BenchFailure("the restore needs a node that does not hold \(bench.placement); see --without")
        }
        try await commands.prepare()
        let sample = try await KeyPopulation(keys: Self.sampleSize, tenants: 1, in: bench)
        try await measureCreation()
        if !omitted.contains(.rotation) { try await measureRotation() }
        if !omitted.contains(.turnover) {
            try await settle()
            let duration = try await bench.turnOver()
            note("turnover", StepCost(duration))
        }
        if !omitted.contains(.reports) { try await measureReports(as: reportFormat) }
        if !omitted.contains(.backup) { try await measureBackup() }
        if restores { try await measureRestore(of: holders, opening: sample) }
    }

    private mutating func measureCreation() async throws {
        let keys = keys
        let start = ContinuousClock.now
        try await KeyCreator.create(0..<count, in: bench) { keys.name($0) }
        note("creation", StepCost(ContinuousClock.now - start))
    }

    private mutating func measureRotation() async throws {
        try await settle()
        let keys = keys
        let client = bench.client
        let start = ContinuousClock.now
        try await forEach(0..<count, atOnce: 128) { number in
            if number % 50_000 == 0 { Progress.tell("\(number) keys rotated") }
            _ = try await client.rotateKey(keys.name(number), timeout: .seconds(60))
        }
        note("rotation", StepCost(ContinuousClock.now - start))
    }

    private mutating func measureReports(as format: String) async throws {
        let file = "\(bench.directory)/report"
        let publicKeys = "\(bench.directory)/report-keys"
        for kind in Self.reportKinds {
            try await settle()
            try await meter.run(["report", kind, bench.placement, "--format", format, "--out", file])
            note("report \(kind)", try meter.lastCost(), isMemoryBounded: true)
            let text = try await meter.run(["report", "public-keys", bench.placement])
            try PrivateFile.write(text, to: publicKeys, replacing: true)
            try await meter.run(["report", "verify", file, "--keys", publicKeys])
            if kind == "keys" { note("report verify", try meter.lastCost(), isMemoryBounded: true) }
            var lines = 0
            try TextFile.readInPieces(file, limit: .max) { piece in lines += piece.count { $0 == 0x0A } }
            guard kind == "crypto-inventory" || lines > count else {
                throw BenchFailure("the report \(kind) has \(lines) lines for \(count) keys")
            }
        }
    }

    private mutating func measureBackup() async throws {
        try await settle()
        let backup = try await commands.backUp()
        guard backup.keys > count else { throw BenchFailure("the backup has \(backup.keys) of \(count) keys") }
        note("backup", try meter.lastCost(), isMemoryBounded: true)
    }

    private mutating func measureRestore(of holders: [String], opening sample: KeyPopulation) async throws {
        let running = try bench.running()
        guard let node = holders.first else { throw BenchFailure("\(bench.placement) has no holder") }
        for process in try holders.map(running.process) {
            guard process.crash() else { throw BenchFailure("node \(process.files.name) has ended by itself") }
            try FileManager.default.removeItem(atPath: process.files.dataPath)
        }
        try await commands.readmit(holders)
        for holder in holders { try await running.start(holder, untilReady: false) }
        let shares = try await commands.release(to: node)
        _ = try await commands.restore(at: node, shares: shares)
        note("restore", try meter.lastCost())
        try await bench.waitUntilHoldersApplied()
        for holder in try await bench.holders() {
            let opened = try await sample.opened(at: holder)
            guard opened == Self.sampleSize else {
                throw BenchFailure("node \(holder.name) opens \(opened) of \(Self.sampleSize) earlier ciphertexts")
            }
        }
    }

    /// Waits up to two minutes for the end of the work that the step before has left, such as the merging of files.
    private func settle() async throws {
        try await bench.waitUntilHoldersApplied()
        let nodes = bench.pids
        for _ in 0..<120 {
            let before = ProcessTime.used(by: nodes)
            try await Task.sleep(for: .seconds(1))
            if ProcessTime.used(by: nodes) - before < 0.2 { return }
        }
    }

    private mutating func note(_ name: String, _ cost: StepCost, isMemoryBounded: Bool = false) {
        steps.append(Step(name: name, cost: cost, isMemoryBounded: isMemoryBounded))
        Progress.tell("\(count) keys: \(name): \(cost.seconds) s")
    }
}

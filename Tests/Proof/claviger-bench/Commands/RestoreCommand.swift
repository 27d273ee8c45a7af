import ArgumentParser
import ClientAPI
import FederationHarness
import FoundationEssentials
import LocalDeployment
import NIOCore
import ProgramSupport
import TestSupport
import Topology

/// `claviger-bench restore`
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Backs a placement up, destroys all its holders, and restores it.",
        discussion: """
            Works only on a federation that it starts itself, with nodes outside the placement. Fails unless every \
            holder opens a ciphertext of every key afterwards.
            """)

    @OptionGroup var federation: FederationOptions

    @Option(help: "Keys that are made and restored.")
    var keys = 100_000

    @Option(help: "Tenants that they are spread over; one for each 100 keys if absent.")
    var tenants: Int?

    @Option(help: "Keys that are rotated between the two backups.")
    var changes = 10

    func validate() throws {
        guard federation.isOwn else { throw ValidationError("it destroys disks, so it takes no --dir or --endpoint") }
        guard (1...1_000_000).contains(keys), (1...keys).contains(tenants ?? 1), changes >= 0 else {
            throw ValidationError("--keys is from 1 to 1000000, --tenants from 1 to --keys, --changes from 0")
        }
    }

    private struct Step: Encodable {
        let name: String
        let seconds: Double
        var chunksWritten: Int?
        var bytesWritten: Int?

        static let titles = ["step", "seconds", "chunks written", "bytes written"]

        var cells: [String] {
            [name, "\(seconds)"] + [chunksWritten, bytesWritten].map { $0.map(String.init) ?? "-" }
        }
    }

    private struct Results: Encodable {
        let keys: Int
        var steps: [Step] = []
        /// Earlier ciphertexts, by holder.
        var opened: [String: Int] = [:]

        @discardableResult
        mutating func time<Value>(_ name: String, _ body: () async throws -> Value) async throws -> Value {
            Progress.tell(name)
            let start = ContinuousClock.now
            let value = try await body()
            let backup = value as? BackupOperator.Backup
            steps.append(
                Step(
                    name: name, seconds: ((.now - start) / .seconds(1)).rounded(to: 2),
                    chunksWritten: backup?.chunksWritten, bytesWritten: backup?.bytesWritten))
            return value
        }
    }

    func run() async throws {
        let started = Date()
        let bench = try await BenchFederation.open(federation)
        let machine = Machine(directory: bench.directory)
        let results = try await measure(bench)
        await bench.close()
        try Report("restore", started: started, machine: machine, results)
            .emit(federation.output, titles: Step.titles, rows: results.steps.map(\.cells))
        if federation.output == .table {
            let opened = results.opened.map { "\($1) at \($0)" }.sorted().joined(separator: ", ")
            try Console.say("\nciphertexts of \(keys) keys opened: \(opened)")
        }
        if let (node, count) = results.opened.first(where: { $1 != keys }) {
            throw BenchFailure("node \(node) does not open \(keys - count) earlier ciphertexts")
        }
    }

    private func measure(_ bench: BenchFederation) async throws -> Results {
        let holders = try await bench.holders().map(\.name)
        guard let running = bench.local, let node = holders.first, holders.count < running.topology.nodes.count else {
            throw BenchFailure("the topology needs a node that does not hold \(bench.placement)")
        }
        let commands = try backupOperator(bench, running.topology)
        try await commands.prepare()
        let population = try await KeyPopulation(keys: keys, tenants: tenants ?? max(1, keys / 100), in: bench)
        var results = Results(keys: keys)
        try await results.time("full backup", commands.backUp)
        for name in population.names.prefix(changes) { _ = try await bench.client.rotateKey(name) }
        try await results.time("incremental backup", commands.backUp)
        try await results.time("drill", commands.drill)

        for process in try holders.map(running.process) {
            guard process.crash() else { throw BenchFailure("node \(process.files.name) has ended by itself") }
            try FileManager.default.removeItem(atPath: process.files.dataPath)
        }
        let shares = try await results.time("empty nodes and shares") {
            try await commands.readmit(holders)
            for holder in holders { try await running.start(holder, untilReady: false) }
            return try await commands.release(to: node)
        }
        try await results.time("restore") { try await commands.restore(at: node, shares: shares) }
        let restored = await bench.client.applied(at: node, of: bench.placement) ?? 0
        for holder in try await bench.holders() {
            try await eventually("\(holder.name) has applied the restore") {
                await bench.client.applied(at: holder.name, of: bench.placement) ?? 0 >= restored
            }
            results.opened[holder.name] = try await population.opened(at: holder)
        }
        return results
    }

    private func backupOperator(_ bench: BenchFederation, _ topology: FederationTopology) throws -> BackupOperator {
        let (program, root) = (try FederationPrograms().command, bench.directory)
        return BackupOperator(bench.placement, of: topology, folder: root) { arguments in
            let options = arguments.contains("keygen") ? [] : ["--dir", root]
            let end = try await blocking { try runProgram(program, arguments + options) }
            guard end.code == 0 else { throw BenchFailure("claviger \(arguments.joined(separator: " ")): \(end)") }
            return end.text
        }
    }
}

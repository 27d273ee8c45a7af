import Files
import Glibc
import LocalDeployment
import TestSupport

/// Confines nodes and this process to some of the machine's cores, by `taskset`.
struct CoreConfinement {
    private let taskset: String
    private let allowed: [Int]
    /// Cores that no setup gives to the nodes.
    let spare: [Int]

    init(for setups: [NodeSetup]) throws {
        taskset = try ExternalProgram.find("taskset", remedy: "apt-get install util-linux")
        allowed = try ProcessStatus.allowedCores()
        let most = setups.map(\.cores).max() ?? 0
        guard most <= allowed.count else {
            throw BenchFailure("\(most) cores are asked for; there are \(allowed.count)")
        }
        spare = Array(allowed.dropFirst(most))
    }

    /// Writes a program that becomes `daemon` in this setup. A node is confined from its start, because it counts its
    /// cores then.
    func launcher(of daemon: String, _ setup: NodeSetup, in directory: TemporaryDirectory) throws -> String {
        let command = [taskset, "--cpu-list", Self.list(allowed.prefix(setup.cores)), LocalLayout.absolute(daemon)]
        let words = command.map {
            "'" + $0.split(separator: "'", omittingEmptySubsequences: false).joined(separator: #"'\''"#) + "'"
        }
        let settings = [
            setup.shardThreads.map { "--shard-threads \($0)" }, setup.eventLoops.map { "--event-loops \($0)" },
        ]
        let line = (["exec"] + words + [#""$@""#] + settings.compactMap { $0 }).joined(separator: " ")
        let path = "\(directory.path)/clavigerd"
        try PrivateFile.write("#!/bin/sh\n\(line)\n", to: path, mode: 0o700)
        return path
    }

    /// Moves the load generator to the spare cores. Without any it shares those of the nodes: if it had the second of
    /// two cores to itself, the run with one core would have the work of two.
    func confineGenerator(beside setup: NodeSetup) async throws {
        let cores = Self.list(spare.isEmpty ? allowed.prefix(setup.cores) : spare[...])
        // It fails if one of our threads ends meanwhile.
        try await retrying("the load generator is not confined", for: .seconds(5)) { [taskset] in
            let end = try await blocking {
                try runProgram(taskset, ["--all-tasks", "--cpu-list", "--pid", cores, "\(getpid())"])
            }
            guard end.code == 0 else { throw BenchFailure("taskset: \(end)") }
        }
    }

    private static func list(_ cores: ArraySlice<Int>) -> String { cores.map(String.init).joined(separator: ",") }
}

import FederationHarness
import LocalDeployment
import Synchronization
import TestSupport

/// The time of a step, and the memory that it has needed in millions of bytes.
struct StepCost: Encodable, Sendable {
    let seconds: Double
    /// The most by which the resident memory of any node rose above that at the start.
    var nodeMegabytes: Double?
    /// The peak of the command's whole resident memory.
    var commandMegabytes: Double?

    init(_ duration: Duration) { seconds = (duration / .seconds(1)).rounded(to: 2) }
}

/// Runs `claviger`, and watches its memory and that of the nodes.
final class CommandMeter: Sendable {
    private static let pause = Duration.milliseconds(20)

    private let bench: BenchFederation
    private let program: String
    private let latest = Mutex<StepCost?>(nil)

    init(_ bench: BenchFederation) throws {
        self.bench = bench
        program = try FederationPrograms().command
    }

    /// Of the last command that has succeeded. Refused attempts before it do not count.
    func lastCost() throws -> StepCost {
        guard let cost = latest.withLock({ $0 }) else { throw BenchFailure("no command has run") }
        return cost
    }

    /// Returns the output, and throws unless the command exits with 0.
    @discardableResult
    func run(_ arguments: [String]) async throws -> String {
        let isOffline = arguments.contains("keygen") || arguments.starts(with: ["report", "verify"])
        let options = isOffline ? [] : ["--dir", bench.directory]
        let folder = try TemporaryFolder()
        let nodes = bench.pids
        let before = try nodes.map { try ProcessStatus.residentMegabytes(of: $0) }
        var added = 0.0
        var peak = 0.0
        let start = ContinuousClock.now
        let process = try DetachedProcess.spawn(program, arguments: arguments + options, log: "\(folder.path)/output")
        while process.status == nil {
            // A process that has just ended has no memory to read.
            peak = max(peak, (try? ProcessStatus.peakMegabytes(of: process.pid)) ?? 0)
            for (pid, former) in zip(nodes, before) {
                let present = try ProcessStatus.residentMegabytes(of: pid)
                added = max(added, present - former)
            }
            try await Task.sleep(for: Self.pause)
        }
        var cost = StepCost(ContinuousClock.now - start)
        cost.nodeMegabytes = added.rounded()
        cost.commandMegabytes = peak.rounded()
        let end = ProgramEnd(status: process.wait(), text: String(decoding: try folder.bytes("output"), as: UTF8.self))
        guard end.code == 0 else { throw BenchFailure("claviger \(arguments.joined(separator: " ")): \(end)") }
        let measured = cost
        latest.withLock { $0 = measured }
        return end.text
    }
}

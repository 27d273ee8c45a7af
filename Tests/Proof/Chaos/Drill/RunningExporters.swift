import FederationHarness
import FoundationEssentials
import Glibc
import LocalDeployment
import Synchronization
import TestSupport
import Topology

/// The audit exporters of a run, and when each record reached their files.
final class RunningExporters: Sendable {
    /// How often a file is read. Arrivals are late by up to this time.
    private static let interval = Duration.milliseconds(20)

    private let running = Mutex<[(process: DetachedProcess, reader: Task<Void, Never>)]>([])
    private let arrivals = Mutex<[RunRecord.ExportedRow]>([])

    var rows: [RunRecord.ExportedRow] { arrivals.withLock { $0 } }

    func add(_ process: DetachedProcess, writingTo path: String, clock: RunClock) {
        let reader = Task { await read(path, clock: clock) }
        running.withLock { $0.append((process, reader)) }
    }

    /// Forgets the records from before the load, whose times are of another clock.
    func begin() { arrivals.withLock { $0 = [] } }

    func stop() async {
        for (process, reader) in running.withLock({ exchange(&$0, with: []) }) {
            reader.cancel()
            try? await blocking { process.stop() }
        }
    }

    private func read(_ path: String, clock: RunClock) async {
        var offset = 0
        var buffer = [UInt8](repeating: 0, count: 1 << 20)
        while (try? await Task.sleep(for: Self.interval)) != nil {
            let file = open(path, O_RDONLY | O_CLOEXEC)
            guard file >= 0 else { continue }
            let count = pread(file, &buffer, buffer.count, offset)
            close(file)
            guard count > 0, let end = buffer[..<count].lastIndex(of: 0x0A) else { continue }
            offset += end + 1
            let now = clock.now
            let origin = Int64(Date().timeIntervalSince1970 * 1e9) - now
            let found = buffer[..<end].split(separator: 0x0A).compactMap {
                RunRecord.ExportedRow(line: $0, origin: origin, arrived: now)
            }
            arrivals.withLock { $0 += found }
        }
    }
}

extension FederationUnderTest {
    /// Starts `claviger audit export --follow` at its defaults, among the clients of the last holder's region.
    func startExporter(of placement: String) async throws {
        guard let holder = nodes(of: placement).last,
            let jurisdiction = topology.placements.first(where: { $0.name == placement })?.jurisdictions.first
        else { throw TestFailure(placement, "has no holder") }
        let path = "\(folder)/export-\(placement)"
        let arguments =
            ["audit", "export", placement, "--jurisdiction", jurisdiction, "--follow"]
            + ["--cursor", "\(path).cursor", "--file", "\(path).jsonl"] + federationOptions
        let process = try await blocking { [self] in
            try network.run(at: .clients(region(of: holder))) { [programs] in
                try DetachedProcess.spawn(programs.command, arguments: arguments, log: "\(path).log")
            }
        }
        exporters.add(process, writingTo: "\(path).jsonl", clock: clock)
        try await eventually("the audit log of \(placement) is exported") { !exporters.rows.isEmpty }
    }
}

import Audit
import Glibc
import Simulation
import Synchronization
import TestSupport
import Testing

/// A short run of what `claviger-sim crash` and `claviger-sim bitrot` do at length.
@Suite("Faults of the disk")
struct DiskFaultTests {
    @Test("No crash loses what was acknowledged", arguments: cases([UInt64(1), 2], quick: [1]))
    func crash(seed: UInt64) throws {
        let report = try #require(DiskRun(seed: seed).crash(0..<20))
        for failure in report.failures { Issue.record("seed \(seed), cycle \(failure.cycle): \(failure.text)") }
        #expect(report.cycles == 20)
        #expect(report.recovered > 20)
        // The faults must have come, or the run shows nothing.
        #expect(report.lostBytes > 0)
        #expect(report.crashes.count == CrashMode.allCases.count)
    }

    /// Cycles that once went wrong: a row behind the deletion of its group (280), chunks of another transfer (403).
    @Test("What was mended stays mended", arguments: [280, 403]) func regressions(cycle: Int) throws {
        let report = try #require(DiskRun(seed: 1).crash(cycle..<cycle + 1))
        for failure in report.failures { Issue.record("cycle \(failure.cycle): \(failure.text)") }
        #expect(report.recovered > 0)
    }

    @Test("A cycle is the same every time") func repeatable() throws {
        let runner = DiskRun(seed: 7)
        let (one, two) = (try #require(runner.crash(0..<6)), try #require(runner.crash(0..<6)))
        #expect(one.calls == two.calls)
        #expect(one.during == two.during)
        #expect(one.lostBytes == two.lostBytes)
    }

    @Test("No flipped bits give a wrong answer in silence", arguments: cases([UInt64(1), 2], quick: [1]))
    func bitrot(seed: UInt64) throws {
        let report = try #require(try DiskRun(seed: seed).bitrot(0..<180))
        for failure in report.failures {
            Issue.record("seed \(seed), trial \(failure.trial), \(failure.target.rawValue): \(failure.text)")
        }
        for target in BitrotTarget.allCases {
            let noticed = report.count(.detected, of: target) + report.count(.repaired, of: target)
            #expect(noticed > 0, "\(target.rawValue)")
        }
    }
}

@Suite("The audit log on a disk that fails")
struct AuditOnDiskTests {
    /// An empty folder of its own, removed afterwards.
    private func withFolder<Value>(_ body: (String) async throws -> Value) async throws -> Value {
        let folder = try #require(ScratchFolder())
        defer { withExtendedLifetime(folder) {} }
        return try await body(folder.path)
    }

    @Test(
        "Whatever step of a start or a stop the machine dies at, the log starts again with all its records",
        arguments: CrashMode.allCases)
    func everyStep(mode: CrashMode) async throws {
        for (moment, isFresh) in [
            (AuditCrashPoint.Moment.start, true), (.start, false), (.stop, false), (.rest, false),
        ] {
            var step = 0
            var died = moment
            // Until the moment is over before the step comes.
            while died == moment, step < 200 {
                step += moment == .rest ? 200 : 1
                let death = AuditCrashPoint(moment, step: step)
                died = try await withFolder { folder in
                    var workload = try #require(AuditCrashWorkload(folder: folder, seed: UInt64(step)))
                    if !isFresh {
                        _ = try workload.run(batches: 2, until: AuditCrashPoint(.rest))
                        try workload.crash(.kept)
                    }
                    let died = try workload.run(batches: 1, until: death)
                    try workload.crash(mode)
                    if step.isMultiple(of: 2) { try workload.audit() }
                    _ = try workload.run(batches: 1, until: AuditCrashPoint(.rest))
                    try workload.audit()
                    return died
                }
            }
            #expect(step > 5 && (moment == .rest || died != moment), "\(moment) has \(step) steps")
        }
    }

    @Test(
        "A quota that is used up is a full disk: records wait for room, and the process lives",
        arguments: [EDQUOT, ENOSPC])
    func noRoom(code: Int32) async throws {
        try await withFolder { folder in
            let disk = try #require(CrashDisk(root: folder))
            let (log, reasons) = try open(folder, disk)
            _ = try await log.append([Self.record(1)])
            disk.refuseRoom(code)
            await #expect(throws: AuditError.noSpace) { _ = try await log.append([Self.record(2)]) }
            disk.refuseRoom(0)
            for _ in 0..<2_000 where log.isDegraded { try await Task.sleep(for: .milliseconds(5)) }
            _ = try await log.append([Self.record(3)])
            log.close()
            #expect(reasons.all == [])
            let kept = try AuditReader.tail(directory: folder + "/audit", limit: 10).map(\.record)
            #expect(kept.filter { $0.action == "encrypt" } == [Self.record(1), Self.record(3)])
        }
    }

    @Test("Any other write that fails ends the process") func brokenDisk() async throws {
        try await withFolder { folder in
            let disk = try #require(CrashDisk(root: folder))
            let (log, reasons) = try open(folder, disk)
            disk.refuseRoom(EIO)
            await #expect(throws: AuditError.self) { _ = try await log.append([Self.record(1)]) }
            #expect(reasons.all.count == 1)
            log.close()
        }
    }

    /// With what the log said when it wanted the process to end.
    private func open(_ folder: String, _ disk: CrashDisk) throws -> (AuditLog, Reasons) {
        let reasons = Reasons()
        var configuration = AuditConfiguration(directory: folder + "/audit", node: "eu-west", region: "west")
        configuration.system = AuditDisk(disk)
        configuration.reserve = 0
        configuration.probeInterval = .milliseconds(20)
        configuration.terminate = { reason in reasons.add(reason) }
        return (try AuditLog(configuration), reasons)
    }

    /// Written on the log's thread and read by the test.
    private final class Reasons: Sendable {
        private let texts = Mutex<[String]>([])
        var all: [String] { texts.withLock { $0 } }
        func add(_ text: String) { texts.withLock { $0.append(text) } }
    }

    private static func record(_ number: Int64) -> AuditRecord {
        AuditRecord(time: number, action: "encrypt", decision: .allow, outcome: .done, node: "eu-west", region: "west")
    }
}

import Chaos
import FederationHarness
import Files
import FoundationEssentials
import Glibc
import LocalDeployment
import TestSupport
import Testing

/// Runs the program as it ships on real nodes.
@Suite("Playing scenarios", .serialized)
struct ChaosRunTests {
    private let program = "\(BuildFolder.path)/claviger-chaos"

    /// Writes a scenario whose fault comes after a second.
    private func makeScenario(expecting bounds: String, length: Int = 6, in folder: String) throws -> String {
        let text = """
            title: A leader is killed in a test
            topology: \(SourceTree.root)/topology/three.yaml
            load:
              - writes: {placement: eu, rate: 20}
              - lifecycle: {placement: eu, rate: 10, clients: 1, keys: 2}
              - crypto: {placement: eu, rate: 40}
            length: \(length)s
            schedule:
              - {at: 1s, kill: leader of eu, for: 2s}
            expect:
              \(bounds)

            """
        let path = "\(folder)/test.yaml"
        try Data(text.utf8).write(to: URL(filePath: path))
        return path
    }

    private func withFolder(_ body: (String) throws -> Void) throws {
        let folder = try TemporaryFolder()
        try withExtendedLifetime(folder) { try body(folder.path) }
    }

    private func run(
        _ scenario: String, report folder: String, log: String, options: [String] = []
    ) throws -> DetachedProcess {
        try DetachedProcess.spawn(
            program, arguments: ["run", scenario, "--report", folder, "--verbose"] + options,
            environment: ["TMPDIR": folder], log: log)
    }

    private func report(in folder: String) throws -> ChaosReport {
        try ChaosReport(json: try Data(contentsOf: URL(filePath: "\(folder)/report.json")))
    }

    private func processes(naming folder: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: "/proc").filter { Int($0) != nil }.filter { name in
            guard let words = FileManager.default.contents(atPath: "/proc/\(name)/cmdline") else { return false }
            return String(decoding: words, as: UTF8.self).contains(folder)
        }
    }

    @Test("A promise that is kept passes, with a report and nothing left behind")
    func passes() throws {
        try withFolder { folder in
            let scenario = try makeScenario(expecting: "writesBack: 5s", in: folder)
            let status = try run(scenario, report: folder, log: "\(folder)/log").wait()
            let log = try TextFile.read("\(folder)/log", limit: 1 << 20)
            #expect(status == 0, "\(log)")
            #expect(log.contains("clean-up complete"))
            let report = try report(in: folder)
            let run = try #require(report.scenarios.first?.runs.first)
            #expect(report.passed && run.passed && run.mishaps.isEmpty && run.findings.isEmpty)
            #expect(run.figure(.lostWrites) == 0 && run.figure(.violations) == 0 && run.figure(.auditMismatches) == 0)
            let gap = try #require(run.figure(.writesBack))
            #expect(gap > 0 && gap < 5)
            #expect(run.calls > 100)
            let names = try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
            #expect(names == ["log", "report.html", "report.json", "test.yaml"])
        }
    }

    @Test("A promise that is broken fails")
    func fails() throws {
        try withFolder { folder in
            let scenario = try makeScenario(expecting: "writesBack: 1us", in: folder)
            let status = try run(scenario, report: folder, log: "\(folder)/log").wait()
            #expect((status >> 8) & 0xFF == 1)
            let report = try report(in: folder)
            #expect(!report.passed)
            #expect(report.scenarios.first?.row(.writesBack)?.passed == false)
        }
    }

    @Test("Without bounds, runs side by side pass whatever their times, and the first to end ignores the other's nodes")
    func sideBySide() throws {
        try withFolder { root in
            let runs = try [5, 12].map { length in
                let folder = "\(root)/\(length)"
                try PrivateFile.makeDirectory(folder)
                let scenario = try makeScenario(expecting: "writesBack: 1us", length: length, in: folder)
                let process = try run(scenario, report: folder, log: "\(folder)/log", options: ["--without-bounds"])
                return (folder: folder, process: process)
            }
            for (folder, process) in runs {
                let status = process.wait()
                let log = try TextFile.read("\(folder)/log", limit: 1 << 20)
                #expect(status == 0, "\(log)")
                #expect(log.contains("test: not judged: writes back") && log.contains("clean-up complete"))
                #expect(try report(in: folder).strictness == .withoutBounds)
            }
        }
    }

    @Test(
        "A run that is interrupted leaves nothing",
        .enabled(if: Sandbox.obstacle() == nil, "SKIPPED: no sandbox; run as root, where namespaces are allowed"),
        arguments: [SIGTERM, SIGKILL])
    func interrupted(signal: Int32) throws {
        try withFolder { folder in
            let scenario = try makeScenario(expecting: "writesBack: 5s", length: 60, in: folder)
            let process = try run(scenario, report: folder, log: "\(folder)/log")
            var isKilled = false
            for _ in 0..<600 where !isKilled {
                usleep(100_000)
                let log = (try? TextFile.read("\(folder)/log", limit: 1 << 20)) ?? ""
                isKilled = log.contains("kill eu-")
            }
            #expect(isKilled)
            let during = try processes(naming: "\(folder)/claviger-chaos.")
            #expect(during.count >= 2)
            #expect(process.send(signal))
            process.wait()
            var left = during
            for _ in 0..<100 where !left.isEmpty {
                usleep(50_000)
                left = try processes(naming: "\(folder)/claviger-chaos.")
            }
            #expect(left.isEmpty)
        }
    }
}

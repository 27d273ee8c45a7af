import FederationHarness
package import FoundationEssentials
import Glibc
package import TestSupport

/// The result of `claviger-chaos run`: the source of `report.json` and `report.html`.
package struct ChaosReport: Sendable, Codable, Equatable {
    /// The beginning of the first run, ISO 8601 in UTC.
    package var started: String
    /// The length of all runs in seconds; 0 until the first scenario is done.
    package var seconds = 0.0
    package var machine: ReportMachine
    /// The version of the harness and the nodes; empty if unknown.
    package var version: String
    /// The command line.
    package var command: [String]
    /// What the runs were held to.
    package var strictness = Strictness.withBounds
    /// In the order of the runs.
    package var scenarios: [ScenarioReport] = []
    /// Processes and mounts that outlived their run, a line each.
    package var leftBehind: [String] = []

    package init(started: Date, machine: ReportMachine, version: String, command: [String]) {
        self.started = started.formatted(.iso8601)
        self.machine = machine
        self.version = version
        self.command = command
    }

    /// Whether something ran, nothing failed and nothing was left behind. Without bounds, a skip fails too.
    package var passed: Bool {
        let accepted: [ScenarioReport.Verdict] = strictness == .withBounds ? [.passed, .skipped] : [.passed]
        let verdicts = scenarios.map(\.verdict)
        return leftBehind.isEmpty && verdicts.contains(.passed) && verdicts.allSatisfy(accepted.contains)
    }

    /// What every form of the report says beside the verdict of runs without bounds.
    static let withoutBoundsNotice = "bounds on times and rates were not judged"

    var runs: Int { scenarios.reduce(0) { $0 + $1.runs.count } }

    /// The sum of a figure over all runs; nil if no run has it.
    func total(_ measure: Measure) -> Double? {
        let figures = scenarios.flatMap(\.runs).compactMap { $0.figure(measure) }
        return figures.isEmpty ? nil : figures.reduce(0, +)
    }
}

extension ChaosReport {
    /// The content of `report.json`: keys are sorted, and an infinite figure is the text `never`.
    ///
    /// Throws what `JSONEncoder` throws.
    package func json() throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "never", negativeInfinity: "-never", nan: "none")
        return try encoder.encode(self)
    }

    /// Reads what `json` wrote. Throws what `JSONDecoder` throws.
    package init(json: Data) throws {
        let decoder = JSONDecoder()
        decoder.nonConformingFloatDecodingStrategy = .convertFromString(
            positiveInfinity: "never", negativeInfinity: "-never", nan: "none")
        self = try decoder.decode(ChaosReport.self, from: json)
    }

    /// Writes `report.json` and `report.html` into a folder, which is made if it is not there. Each file is whole or as
    /// it was before.
    package func write(to folder: String) throws(TestFailure) {
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            try json().write(to: URL(filePath: "\(folder)/report.json"), options: .atomic)
            try Data(html().utf8).write(to: URL(filePath: "\(folder)/report.html"), options: .atomic)
        } catch {
            throw TestFailure(folder, "the report cannot be written: \(error)")
        }
    }

    /// The content of `report.html`, which needs no other file and no scripts.
    package func html() -> String { ReportPage(report: self).text }
}

/// The machine of the runs.
package struct ReportMachine: Sendable, Codable, Equatable {
    package var processor: String
    package var cores: Int
    package var kernel: String
    /// In bytes.
    package var memory: Int

    /// This machine; unknown values are `unknown` or 0.
    package static func current() -> ReportMachine {
        let information = (try? String(contentsOfFile: "/proc/cpuinfo", encoding: .utf8)) ?? ""
        let model = information.split(separator: "\n").first { $0.hasPrefix("model name") }
        let processor = model.flatMap { $0.split(separator: ":").last }.map { String($0.drop { $0 == " " }) }
        let release = (try? String(contentsOfFile: "/proc/sys/kernel/osrelease", encoding: .utf8)) ?? ""
        return ReportMachine(
            processor: processor ?? "unknown", cores: max(0, sysconf(Int32(_SC_NPROCESSORS_ONLN))),
            kernel: release.split(separator: "\n").first.map(String.init) ?? "unknown",
            memory: max(0, sysconf(Int32(_SC_PHYS_PAGES))) * max(0, sysconf(Int32(_SC_PAGESIZE))))
    }
}

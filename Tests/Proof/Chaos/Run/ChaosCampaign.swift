package import FederationHarness
import FoundationEssentials
package import TestSupport
import Topology

/// Plays scenarios one after the other, each several times, and puts the report together.
package struct ChaosCampaign: Sendable {
    /// How often to play, and what to do with what comes out.
    package struct Settings: Sendable {
        package var runs: Int
        /// Of the first run; each further one has the next number.
        package var seed: UInt64
        package var strictness: Strictness
        /// Where to write the report after each scenario; nil: nowhere.
        package var reportFolder: String?
        /// Whether folders with disks and logs stay.
        package var keeps: Bool
        package var version: String
        package var command: [String]

        package init(
            runs: Int, seed: UInt64, strictness: Strictness, reportFolder: String?, keeps: Bool, version: String,
            command: [String]
        ) {
            self.runs = runs
            self.seed = seed
            self.strictness = strictness
            self.reportFolder = reportFolder
            self.keeps = keeps
            self.version = version
            self.command = command
        }
    }

    package let scenarios: [Scenario]
    package let settings: Settings
    /// Told one line for each step.
    private let progress: @Sendable (String) -> Void

    package init(_ scenarios: [Scenario], settings: Settings, progress: @escaping @Sendable (String) -> Void) {
        self.scenarios = scenarios
        self.settings = settings
        self.progress = progress
    }

    /// Plays all. Throws only when the report cannot be written.
    package func play() async throws(TestFailure) -> ChaosReport {
        let began = ContinuousClock.now
        var report = ChaosReport(
            started: Date(), machine: .current(), version: settings.version, command: settings.command)
        report.strictness = settings.strictness
        for (index, scenario) in scenarios.enumerated() {
            progress("[\(index + 1)/\(scenarios.count)] \(scenario.name): \(scenario.title)")
            report.scenarios.append(await play(scenario))
            report.leftBehind = Remains.found()
            report.seconds = (((ContinuousClock.now - began) / .milliseconds(100)).rounded()) / 10
            if let folder = settings.reportFolder { try report.write(to: folder) }
        }
        return report
    }

    private func play(_ scenario: Scenario) async -> ScenarioReport {
        let seeds = (0..<UInt64(settings.runs)).map { settings.seed &+ $0 }
        let option = settings.strictness == .withBounds ? "" : " --without-bounds"
        let command = "claviger-chaos run \(scenario.name) --seed \(settings.seed) --runs \(settings.runs)\(option)"
        if let obstacle = ScenarioNeeds.obstacle(to: scenario) {
            progress("  skipped: \(obstacle)")
            return ScenarioReport(scenario, seeds: seeds, command: command, runs: [], skipped: obstacle)
        }
        var runs: [RunReport] = []
        for seed in seeds {
            let run = await play(scenario, seed: seed)
            progress(Self.line(run, number: runs.count + 1, of: seeds.count))
            runs.append(run)
        }
        return ScenarioReport(scenario, seeds: seeds, command: command, runs: runs, strictness: settings.strictness)
    }

    private func play(_ scenario: Scenario, seed: UInt64) async -> RunReport {
        let folder: RunFolder
        let network: VirtualNetwork?
        let stage: any SystemUnderTest
        do {
            folder = try RunFolder(keep: settings.keeps)
            network = VirtualNetwork.obstacle() == nil ? try VirtualNetwork() : nil
            let programs = try ChaosPrograms.beside()
            switch scenario.subject {
            case .claviger:
                stage = try await FederationUnderTest(
                    scenario: scenario, programs: programs, folder: folder.path, network: network, seed: seed)
            case .etcd:
                stage = try EtcdUnderTest(
                    scenario: scenario, programs: programs, folder: folder.path, network: network, seed: seed)
            }
        } catch {
            return RunReport(seed: seed, passed: false, mishaps: ["\(error)"])
        }
        defer {
            network?.close()
            folder.remove()
        }
        if settings.keeps { progress("  kept: \(folder.path)") }
        let began = ContinuousClock.now
        let tell: @Sendable (String) -> Void = { step in
            let seconds = ((ContinuousClock.now - began) / .milliseconds(100)).rounded() / 10
            progress("  at \(seconds) s: \(step)")
        }
        let play = ScenarioRun(
            scenario, seed: seed, folder: folder.path, sharesMachine: settings.strictness == .withoutBounds,
            progress: tell)
        let founders = stage.nodes.map { ($0, stage.region(of: $0)) }
        var record = await play.play(on: stage)
        if let proxies = (stage as? FederationUnderTest)?.proxies {
            record.calls += await proxies.finishLoads(numberingFrom: record.calls.count)
        }
        for call in record.calls.of(.proxy) {
            if case .done(.listed(let count)) = call.outcome { tell("\(count) writes have taken effect once each") }
        }
        tell("judge the history")
        defer { tell("done") }
        let staleness = Self.staleness(in: scenario)
        let places = Dictionary(
            founders + stage.nodes.map { ($0, stage.region(of: $0)) }, uniquingKeysWith: { one, _ in one })
        return RunReport(judging: record, strictness: settings.strictness, places: places, staleness: staleness)
    }

    /// How old what each placement's nodes serve from may be.
    private static func staleness(in scenario: Scenario) -> [String: Duration] {
        let placements = (try? FederationTopology.load(from: scenario.topology))?.placements ?? []
        return Dictionary(placements.map { ($0.name, $0.maxStaleness) }, uniquingKeysWith: { one, _ in one })
    }

    private static func line(_ run: RunReport, number: Int, of count: Int) -> String {
        let figures: [(Measure, String)] = [
            (.writesBack, "writes back"), (.cryptoGap, "crypto gap"), (.lostWrites, "lost"),
            (.violations, "violations"),
        ]
        let words = figures.compactMap { measure, name in
            run.figure(measure).map { "\(name) \(measure.text($0))" }
        }
        let verdict = run.passed ? "passed" : "FAILED"
        let troubles = run.mishaps.prefix(3).map { "; \($0)" }.joined()
        return "  run \(number) of \(count), seed \(run.seed): \(verdict): \(words.joined(separator: ", "))\(troubles)"
    }
}

import Foundation
import Simulation

/// The layers of checks of the copy, each a process that is told which mistake to make.
struct SeededChecks {
    var tree: String
    var seeds: Int
    var cycles: Int
    var trials: Int
    var jobs: Int
    var etcd: String?
    /// The scenarios of chaos that are run without a mistake.
    var scenarios: [String]
    /// Seconds that a layer may take before it counts as hung. A scenario takes a minute.
    var limits: [CheckLayer: Double] = [.chaos: 3600]

    /// Tests of the modules with mistakes and of those right above.
    private static let tests = "^(Raft|Wire|Storage|Cluster|KeyModel|KeyReplication)Tests\\."
    private static let storms = "^RaftTests\\.SafetyTests"
    /// The five locks, and the test in which a holder outlives the bound of its staleness.
    private static let locks = "^(FederationOperations|KeyOperations)Tests\\..*(FiveLocks|Rotation/outlasts)"

    /// `bug` is nil for the control. Chaos runs last and alone: its figures need a quiet machine.
    func run(_ layers: [CheckLayer], seeding bug: SeededBug?) throws -> [CheckVerdict] {
        try run(layers.filter { $0 != .chaos }, atOnce: jobs, seeding: bug)
            + run(layers.filter { $0 == .chaos }, atOnce: 1, seeding: bug)
    }

    private func run(_ layers: [CheckLayer], atOnce: Int, seeding bug: SeededBug?) throws -> [CheckVerdict] {
        let number = bug?.number ?? 0
        let logs = "\(tree)/.build/seeded"
        try FileManager.default.createDirectory(atPath: logs, withIntermediateDirectories: true)
        let report = "\(logs)/\(number)-chaos"
        // One of an earlier run must not speak for this one.
        if layers.contains(.chaos), FileManager.default.fileExists(atPath: report) {
            try FileManager.default.removeItem(atPath: report)
        }
        let orders = layers.map { layer in
            let (program, arguments) = command(for: layer, scenarios: bug?.scenarios ?? scenarios, report: report)
            return ChildProcess.Order(
                program: program, arguments: arguments, log: "\(logs)/\(number)-\(layer.rawValue).log",
                limit: limits[layer] ?? 600,
                environment: [SeededBugList.variable: "\(number)", "SWIFT_BACKTRACE": "enable=no"])
        }
        let ends = try ChildProcess.run(orders, atOnce: atOnce)
        return zip(layers, zip(orders, ends)).map { layer, run in
            let (order, end) = run
            let output = layer == .chaos ? "\(report)/report.json" : order.log
            return CheckVerdict(
                layer: layer, output: (try? String(contentsOfFile: output, encoding: .utf8)) ?? "",
                succeeded: end.succeeded, isTrap: end.isSignal, isHung: end.isTooLate, seconds: end.seconds)
        }
    }

    private func command(
        for layer: CheckLayer, scenarios: [String], report: String
    ) -> (program: String, arguments: [String]) {
        let simulator = "\(tree)/.build/release/claviger-sim"
        switch layer {
        case .simulation:
            return (simulator, ["run", "--first", "1", "--seeds", "\(seeds)", "--verbose", "--until-failure"])
        case .scenarios:
            var arguments = ["conformance", "--dir", "\(tree)/Tests/Units/RaftTests/scenarios"]
            if let etcd { arguments += ["--dir", etcd] }
            return (simulator, arguments)
        case .crashes: return (simulator, ["crash", "--cycles", "\(cycles)", "--until-failure"])
        case .bitrot: return (simulator, ["bitrot", "--trials", "\(trials)"])
        case .tests: return tests(Self.tests, except: Self.storms)
        case .storms: return tests(Self.storms)
        case .locks: return tests(Self.locks)
        case .chaos:
            let arguments = ["run"] + scenarios + ["--folder", "\(tree)/chaos", "--report", report]
            return ("\(tree)/.build/release/claviger-chaos", arguments)
        }
    }

    private func tests(_ filter: String, except skipped: String? = nil) -> (program: String, arguments: [String]) {
        var arguments = ["--testing-library", "swift-testing", "--filter", filter]
        if let skipped { arguments += ["--skip", skipped] }
        return ("\(tree)/.build/release/clavigerPackageTests.xctest", arguments)
    }
}

/// Programs that run side by side until all have ended.
enum ChildProcess {
    struct Order {
        var program: String
        var arguments: [String]
        /// File for both of its output streams.
        var log: String
        /// Seconds until it is killed.
        var limit: Double
        /// Variables besides our own.
        var environment: [String: String] = [:]
    }

    struct End {
        var succeeded = false
        var isSignal = false
        var isTooLate = false
        var seconds = 0.0
    }

    private struct Running {
        var place: Int
        var process: Process
        var began: ContinuousClock.Instant
    }

    /// Runs all, at most `atOnce` at a time. Blocks.
    static func run(_ orders: [Order], atOnce: Int) throws -> [End] {
        var ends = orders.map { _ in End() }
        var running: [Running] = []
        var next = 0
        while next < orders.count || !running.isEmpty {
            while next < orders.count, running.count < atOnce {
                running.append(Running(place: next, process: try start(orders[next]), began: .now))
                next += 1
            }
            running.removeAll { child in
                let seconds = (ContinuousClock.now - child.began) / .seconds(1)
                if child.process.isRunning {
                    guard seconds > orders[child.place].limit else { return false }
                    kill(child.process.processIdentifier)
                    ends[child.place].isTooLate = true
                    child.process.waitUntilExit()
                }
                let isSignal = child.process.terminationReason == .uncaughtSignal
                ends[child.place].isSignal = isSignal
                ends[child.place].succeeded = !isSignal && child.process.terminationStatus == 0
                ends[child.place].seconds = seconds
                return true
            }
            usleep(20_000)
        }
        return ends
    }

    private static func start(_ order: Order) throws -> Process {
        let log = URL(fileURLWithPath: order.log)
        try Data().write(to: log)
        let process = Process()
        process.executableURL = URL(fileURLWithPath: order.program)
        process.arguments = order.arguments
        process.environment = ProcessInfo.processInfo.environment.merging(order.environment) { $1 }
        let output = try FileHandle(forWritingTo: log)
        process.standardOutput = output
        process.standardError = output
        process.standardInput = FileHandle.nullDevice
        try process.run()
        return process
    }

    /// With the processes that it started, where it is the first of a group of its own.
    private static func kill(_ pid: Int32) {
        _ = getpgid(pid) == pid ? Foundation.kill(-pid, SIGKILL) : Foundation.kill(pid, SIGKILL)
    }
}

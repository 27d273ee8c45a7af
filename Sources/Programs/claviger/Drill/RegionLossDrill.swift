import ClientAPI
import FoundationEssentials
import NIOCore
import ProgramSupport
import Synchronization
import Verification

/// Isolates the nodes of a region for a limited time, while probes measure what callers see.
final class RegionLossDrill: Sendable {
    struct Settings: Sendable {
        /// How long the nodes are isolated.
        let hold: Duration
        /// How long probes run before that, and after.
        let around: Duration
        /// How long callers may be without an acknowledged write, and without an answered crypto call.
        let bounds: (writes: Duration, crypto: Duration)
    }

    private let plan: DrillPlan
    private let settings: Settings
    /// Isolates nodes and ends that; no probe waits behind it.
    private let control: FailoverClient
    private let probes: [DrillProbe]
    private let clients: [FailoverClient]
    private let began: ContinuousClock.Instant
    private let started = Date()
    private let problems = Mutex<[String]>([])
    /// Nodes that were told to leave service and have not confirmed that they are back.
    private let isolated = Mutex<Set<String>>([])

    /// A node ends its isolation by itself so much later than it would be told to.
    private static let grace: Duration = .seconds(15)
    private static let timeout = TimeAmount.seconds(10)

    private init(
        _ plan: DrillPlan, _ settings: Settings, control: FailoverClient, probes: [DrillProbe],
        clients: [FailoverClient], began: ContinuousClock.Instant
    ) {
        self.plan = plan
        self.settings = settings
        self.control = control
        self.probes = probes
        self.clients = clients
        self.began = began
    }

    /// Makes the drill's keys and a client for each region. `connect` makes a client that prefers the regions given.
    static func prepare(
        _ plan: DrillPlan, _ settings: Settings, control: FailoverClient,
        connect: ([String]) async throws -> FailoverClient
    ) async throws -> RegionLossDrill {
        for placement in plan.placements { try await DrillKey.make(in: placement.name, control) }
        var clients: [String: FailoverClient] = [:]
        do {
            for region in plan.placements.flatMap(plan.regions) where clients[region] == nil {
                clients[region] = try await connect([region])
            }
        } catch {
            for client in clients.values { await client.close() }
            throw error
        }
        let began = ContinuousClock.now
        var probes: [DrillProbe] = []
        for placement in plan.placements {
            let regions = plan.regions(of: placement)
            // Writes go to the leader from anywhere, so their client is where no node leaves.
            let writers = regions.first { $0 != plan.region } ?? plan.region
            for (kind, region, home) in [(DrillOutcome.Kind.writes, "", writers)] + regions.map({ (.crypto, $0, $0) }) {
                guard let client = clients[home] else { continue }
                probes.append(DrillProbe(kind, placement: placement.name, region: region, client: client, began: began))
            }
        }
        return RegionLossDrill(
            plan, settings, control: control, probes: probes, clients: Array(clients.values), began: began)
    }

    /// Runs the drill. Whatever ends it, nodes are back in service, or will be when their time is over. Throws when it
    /// was interrupted.
    func run() async throws -> DrillOutcome {
        let result: Result<DrillOutcome, CommandFailure>
        do {
            let (fault, end) = try await Interruption.guarding { try await self.measure() }
            await restoreAtLast()
            result = .success(await outcome(fault: fault, end: end))
        } catch {
            // This task was not cancelled, so that these calls go out.
            await restoreAtLast()
            let open = problems.withLock { $0 }
            let state = open.isEmpty ? "all nodes are back in service" : open.joined(separator: "; ")
            result = .failure(CommandFailure("\(error); \(state)"))
        }
        for client in clients { await client.close() }
        return try result.get()
    }

    /// When the first node left and when the probes ended, in seconds since the beginning.
    private func measure() async throws -> (fault: Double, end: Double) {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for probe in probes { group.addTask { await probe.run() } }
            defer { for probe in probes { probe.end() } }
            Console.progress("probes run")
            try await Task.sleep(for: settings.around)
            let fault = now
            Console.progress("\(plan.leaving.joined(separator: ", ")) leave service")
            await isolate()
            try await Task.sleep(for: settings.hold)
            Console.progress("\(plan.leaving.joined(separator: ", ")) come back")
            await restore()
            try await Task.sleep(for: settings.around)
            let end = now
            for probe in probes { probe.end() }
            try await group.waitForAll()
            return (fault, end)
        }
    }

    private var now: Double { (ContinuousClock.now - began) / .seconds(1) }

    private func outcome(fault: Double, end: Double) async -> DrillOutcome {
        var written: [DrillOutcome.Written] = []
        for probe in probes where probe.kind == .writes { written.append(await probe.written()) }
        let rows = probes.map { probe in
            let bound = probe.kind == .writes ? settings.bounds.writes : settings.bounds.crypto
            return probe.row(bound: bound / .seconds(1), fault: fault, end: end)
        }
        return DrillOutcome(
            drill: "region-loss", region: plan.region, started: started.timeIntervalSince1970.rounded(),
            isolated: plan.leaving, rows: rows, written: written, problems: problems.withLock { $0 })
    }

    // MARK: - Isolation

    private func isolate() async {
        let time = UInt32((settings.hold + Self.grace) / .seconds(1))
        await withDiscardingTaskGroup { group in
            for node in plan.leaving {
                // Also if the answer is lost: it may have left.
                _ = isolated.withLock { $0.insert(node) }
                group.addTask {
                    do throws(ClientError) {
                        _ = try await self.control.isolateNode(node, seconds: time, timeout: Self.timeout)
                    } catch {
                        self.problems.withLock { $0.append("\(node) did not leave service: \(error)") }
                    }
                }
            }
        }
    }

    /// Ends the isolation of nodes, with a few attempts for each.
    private func restore() async {
        await withDiscardingTaskGroup { group in
            for node in isolated.withLock({ $0 }) {
                group.addTask {
                    for attempt in 0..<3 {
                        if attempt > 0 { try? await Task.sleep(for: .milliseconds(500)) }
                        let answer = try? await self.control.isolateNode(node, seconds: 0, timeout: Self.timeout)
                        guard answer == nil else {
                            _ = self.isolated.withLock { $0.remove(node) }
                            return
                        }
                    }
                }
            }
        }
    }

    /// Tells nodes that are still isolated once more, and notes those that cannot be told.
    private func restoreAtLast() async {
        await restore()
        for node in isolated.withLock({ $0.sorted() }) {
            problems.withLock {
                $0.append("\(node) could not be told to return to service, and returns automatically after --hold")
            }
        }
    }
}

import ClientAPI
import Compliance
import FoundationEssentials
import Sovereignty
import Verification

/// Takes the nodes of a region or a cloud away for a limited time, while probes measure what callers see.
package final class RegionLossDrill: Sendable {
    struct Settings: Sendable {
        let isHard: Bool
        /// How long the nodes are away.
        let hold: Duration
        /// How long probes run before that, and after.
        let around: Duration
        let objectives: DrillRecord.Objectives
        /// Receives each step as it begins.
        let announce: @Sendable (String) -> Void
    }

    /// In seconds since the beginning.
    private struct Moments {
        var fault = 0.0
        var outageEnd = 0.0
        var end = 0.0
    }

    /// A region that has failed again and again must keep up for a minute before it counts.
    private static let longestReturn = Duration.seconds(90)

    private let plan: DrillPlan
    private let settings: Settings
    private let outage: any Outage
    private let log: DrillLog
    /// No probe waits behind its calls.
    private let control: FailoverClient
    private let probes: [DrillProbe]
    private let clients: [FailoverClient]

    /// About how long `run` takes.
    package var length: Duration { settings.hold + settings.around * 2 }

    /// Makes the drill's keys and a client for each region. `connect` makes a client that prefers the regions given.
    /// The outage gets a client of its own.
    init(
        _ plan: DrillPlan, _ settings: Settings, control: FailoverClient,
        outage: (DrillLog, FailoverClient) -> any Outage,
        connect: ([String]) async throws -> FailoverClient
    ) async throws {
        for placement in plan.placements { try await DrillKey.make(in: placement.name, control) }
        var clients: [String: FailoverClient] = [:]
        let outageClient: FailoverClient
        do {
            for region in plan.placements.flatMap(plan.regions) where clients[region] == nil {
                clients[region] = try await connect([region])
            }
            outageClient = try await connect([])
        } catch {
            for client in clients.values { await client.close() }
            throw error
        }
        let log = DrillLog(listener: settings.announce)
        var probes: [DrillProbe] = []
        for placement in plan.placements {
            let regions = plan.regions(of: placement)
            // Writes go to the leader from anywhere, so their client is where no node leaves.
            let writers = regions.first { !plan.lostRegions.contains($0) } ?? regions.first ?? ""
            for (kind, region, home) in [(DrillOutcome.Kind.writes, "", writers)] + regions.map({ (.crypto, $0, $0) }) {
                guard let client = clients[home] else { continue }
                probes.append(DrillProbe(kind, placement: placement.name, region: region, client: client, log: log))
            }
        }
        self.plan = plan
        self.settings = settings
        self.outage = outage(log, outageClient)
        self.log = log
        self.control = control
        self.probes = probes
        self.clients = clients.values + [outageClient]
    }

    /// Runs the drill. Whatever ends it, nodes are back in service, or will be when their time is over. Throws when it
    /// was interrupted or refused.
    package func run(until isStopped: @escaping @Sendable () -> Bool = { false }) async throws -> DrillResult {
        let result: Result<DrillResult, CommandFailure>
        do {
            let (moments, leaders) = try await Interruption.guarding(or: isStopped) { try await self.measure() }
            await outage.endAtLast()
            result = .success(await self.result(moments, leaders: leaders))
        } catch {
            // This task was not cancelled, so that these calls go out.
            await outage.endAtLast()
            let state = log.problems.isEmpty ? "all nodes are back in service" : log.problems.joined(separator: "; ")
            result = .failure(CommandFailure(error is DrillRefusal ? "\(error)" : "\(error); \(state)"))
        }
        for client in clients { await client.close() }
        return try result.get()
    }

    /// Also returns who led each placement just before the outage.
    private func measure() async throws -> (Moments, leaders: [String: String]) {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for probe in probes { group.addTask { await probe.run() } }
            defer { for probe in probes { probe.end() } }
            log.announce("probes run")
            try await Task.sleep(for: settings.around)
            let placements = (try? await control.describeFederation().placements) ?? []
            try await outage.prepare()
            var moments = Moments(fault: log.now)
            await outage.begin()
            try await hold(from: moments.fault)
            moments.outageEnd = log.now
            await outage.end()
            try await Task.sleep(for: settings.around)
            try await awaitBothRegions()
            moments.end = log.now
            log.note("probes end", at: moments.end)
            for probe in probes { probe.end() }
            try await group.waitForAll()
            return (moments, Dictionary(placements.map { ($0.name, $0.leader) }) { first, _ in first })
        }
    }

    /// The return to both regions is an election, so the probes measure it too.
    private func awaitBothRegions() async throws {
        var awaited = plan.placements.filter { $0.mode != nil }.map(\.name)
        let end = ContinuousClock.now + Self.longestReturn
        while !awaited.isEmpty {
            for placement in (try? await control.describeFederation().placements) ?? []
            where placement.regionMode == .both && awaited.contains(placement.name) {
                awaited.removeAll { $0 == placement.name }
                log.note("placement \(placement.name): both regions have every write", at: log.now)
            }
            guard ContinuousClock.now < end else { break }
            if !awaited.isEmpty { try await Task.sleep(for: .milliseconds(250)) }
        }
        for name in awaited { log.fail("placement \(name) has not returned to both regions: run `claviger doctor`") }
    }

    /// In a hard drill, the writes from before the silence are looked for while it lasts.
    private func hold(from fault: Double) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            let end = fault + settings.hold / .seconds(1)
            for probe in probes where settings.isHard && probe.kind == .writes {
                group.addTask { await probe.findRecoveryPoint(ofSilenceFrom: fault, until: end) }
            }
            defer { group.cancelAll() }
            try await outage.hold()
        }
    }

    // MARK: - The result

    private func result(_ moments: Moments, leaders: [String: String]) async -> DrillResult {
        var record = DrillRecord()
        var written: [DrillOutcome.Written] = []
        var rows: [DrillOutcome.Row] = []
        if settings.isHard, log.problems.isEmpty { checkFailovers(moments) }
        for probe in probes {
            let bound = probe.kind == .writes ? settings.objectives.recoveryTime : settings.objectives.cryptoGap
            let calls = probe.calls
            let row = calls.row(
                probe.kind, placement: probe.placement, clients: probe.region, bound: Double(bound) / 1000,
                fault: moments.fault, end: moments.end)
            rows.append(row)
            record.probes.append(recorded(row, of: calls, end: moments.end))
            guard probe.kind == .writes else { continue }
            if settings.isHard, let gap = calls.longestGap(after: moments.fault, end: moments.end),
                gap.upperBound < moments.end
            {
                log.note("placement \(probe.placement): the longest gap in writes ends", at: gap.upperBound)
            }
            let found = await probe.written()
            written.append(found)
            record.placements.append(
                DrillRecord.Placement(found, leader: leaders[probe.placement] ?? "", point: probe.recoveryPoint))
        }
        record.isHard = settings.isHard
        record.scope = plan.isOfCloud ? .cloud : .region
        record.name = plan.name
        record.nodes = plan.leaving
        record.started = Int64(log.started.timeIntervalSince1970 * 1000)
        record.outage = DrillRecord.Span(moments.fault..<moments.outageEnd)
        record.end = moments.end.milliseconds
        record.objectives = settings.objectives
        record.unexported = outage.unexported
        record.events = log.events
        record.problems = log.problems
        return DrillResult(record, started: log.started.timeIntervalSince1970.rounded(), rows: rows, written: written)
    }

    /// A gap that only the return of the nodes has ended would have been longer in a real loss, so it proves nothing.
    private func checkFailovers(_ moments: Moments) {
        let silence = moments.fault..<moments.outageEnd
        for probe in probes where probe.calls.hasGap(outlasting: silence) {
            let calls = probe.kind == .writes ? "writes" : "crypto calls from \(probe.region)"
            log.fail(
                "placement \(probe.placement): \(calls) did not resume during the silence, so a real loss may stop "
                    + "them for longer than was measured; repeat the drill with a longer --hold")
        }
    }

    private func recorded(_ row: DrillOutcome.Row, of calls: DrillCalls, end: Double) -> DrillRecord.Probe {
        var probe = DrillRecord.Probe()
        probe.placement = row.placement
        probe.clients = row.clients
        probe.isInside = plan.lostRegions.contains(row.clients)
        probe.calls = UInt32(clamping: row.calls)
        probe.failures = row.failures.mapValues { UInt32(clamping: $0) }
        probe.longestGap = row.longestGap.milliseconds
        probe.gaps = calls.noticeableGaps(end: end).map(DrillRecord.Span.init)
        probe.failedCalls = calls.firstFailures.map(DrillRecord.Span.init)
        return probe
    }
}

/// A drill that did not begin, so that no node has left service.
struct DrillRefusal: Error, CustomStringConvertible {
    let description: String
}

extension DrillRecord.Span {
    fileprivate init(_ seconds: Range<Double>) {
        // The length is rounded as that of a gap is, so that the chart and the tables show the same figure.
        let from = seconds.lowerBound.milliseconds
        self.init(from: from, until: from + (seconds.upperBound - seconds.lowerBound).milliseconds)
    }
}

extension DrillRecord.Placement {
    fileprivate init(_ written: DrillOutcome.Written, leader: String, point: RecoveryPoint?) {
        self.init()
        name = written.placement
        leaderBefore = leader
        acknowledged = UInt32(clamping: written.acknowledged)
        lost = written.isVerified ? UInt32(clamping: written.lost) : nil
        recoveryPoint = point.map {
            DrillRecord.RecoveryPoint(
                writes: UInt32(clamping: $0.writes), missing: UInt32(clamping: $0.missing), age: $0.age.milliseconds)
        }
    }
}

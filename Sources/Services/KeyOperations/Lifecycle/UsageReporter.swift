import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a holder to put the uses of one key into the log.
    package static let reportUsage = PeerService(rawValue: 23)
}

/// Puts a node's uses of keys into the log of their placement, seldom enough that using a key costs no consensus.
struct UsageReporter: Sendable {
    let core: NodeCore
    let runtime: PlacementRuntime
    /// Keys that were used since they were looked at, the oldest first.
    private var arrived: ArraySlice<KeyID> = []
    /// Keys whose uses were not due: those that this round has yet to look at, and those for the next one.
    private var round: [KeyID] = []
    private var later: Set<KeyID> = []
    /// The first use among `later`, and how far the log was when the last round began.
    private var oldest: Int64?
    private var position = LogPosition.zero

    /// How far the log's time of a caller's last use may lag.
    private static let precision = Milliseconds.hour
    /// The most keys that one pass looks at, and the most that it reports.
    private static let maximumLooks = 1024
    private static let maximumReports = 256
    /// The bytes after which a log entry ends.
    private static let entryBytes = 12 * 1024

    init(core: NodeCore, runtime: PlacementRuntime) {
        self.core = core
        self.runtime = runtime
    }

    /// Reports what is due.
    mutating func reportDue() async throws(KMSError) -> NextPass {
        arrived += core.usage.takeArrivals(in: runtime.name)
        let now = core.wallClock()
        if round.isEmpty, isRoundDue(now: now) {
            round = Array(later)
            later = []
            oldest = nil
            position = runtime.view.position
        }
        var due: Set<KeyID> = []
        for turn in 0..<Self.maximumLooks where due.count < Self.maximumReports {
            // They take turns, so that neither waits for all of the others.
            let isArrival = round.isEmpty || !arrived.isEmpty && turn.isMultiple(of: 2)
            guard let id = isArrival ? arrived.popFirst() : round.popLast() else { break }
            let found =
                isArrival ? core.usage.look(at: id, in: runtime.name) : core.usage.peek(id, in: runtime.name)
            guard let unreported = found else { continue }
            if isDue(unreported, now: now) {
                due.insert(id)
            } else {
                later.insert(id)
                oldest = min(oldest ?? .max, unreported.since)
            }
        }
        if arrived.isEmpty { arrived = [] }
        // What is left of a key after its report, or after the failure of that, arrives again.
        try await report(Array(due))
        guard arrived.isEmpty, round.isEmpty, !isRoundDue(now: now) else { return .soon }
        return oldest.map { .after(.milliseconds($0 + Self.precision - now)) } ?? .settled
    }

    /// Without a further use, a key falls due by its time, or by a write that brings it near a bound of rotation.
    private func isRoundDue(now: Int64) -> Bool {
        guard let oldest else { return false }
        return (now - oldest).magnitude >= Self.precision
            || runtime.view.hasRotationPolicies && runtime.view.position != position
    }

    /// New callers are reported at once, and counts as soon as they matter for a rotation.
    private func isDue(_ unreported: UsageTracker.Unreported, now: Int64) -> Bool {
        guard (now - unreported.since).magnitude < Self.precision, let key = runtime.view.key(unreported.key)?.key,
            let logged = runtime.view.usage(of: key.id)
        else { return true }
        let isFull = logged.callers.count >= KeyUsage.maximumCallers
        for (caller, time) in unreported.lastUses {
            let known = logged.callers.first {
                $0.version == caller.version
                    && (isFull || $0.principal == caller.principal && $0.region == core.region.name)
            }
            if time - (known?.lastUsed ?? 0) >= Self.precision { return true }
        }
        let releases = unreported.lastReleases.isEmpty ? [] : logged.releases
        for (caller, time) in unreported.lastReleases {
            let known = releases.first {
                releases.count >= KeyUsage.maximumCallers
                    || $0.principal == caller.principal && $0.region == core.region.name
            }
            if time - (known?.lastReleased ?? 0) >= Self.precision { return true }
        }
        guard let added = unreported.totals.first(where: { $0.version == key.primary }) else { return false }
        let policy = RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant))
        let total = logged.total(of: key.primary)
        func matters(_ added: UInt64, to total: UInt64, bound: UInt64) -> Bool {
            bound > 0 && (added >= bound / 100 || total / 9 >= bound / 10)
        }
        return matters(added.uses, to: total.uses, bound: policy.uses)
            || matters(added.bytes, to: total.bytes, bound: policy.bytes)
    }

    /// Where the outcome is unknown the counts are reported again: a key rotates early rather than late.
    private func report(_ keys: [KeyID]) async throws(KMSError) {
        let taken = keys.compactMap { core.usage.begin($0, in: runtime.name) }
        var isLogged = false
        defer {
            let now = core.wallClock()
            for report in taken { core.usage.settle(report, isLogged: isLogged, in: runtime.name, now: now) }
        }
        var rest = taken.flatMap(parts(of:))[...]
        while !rest.isEmpty {
            var bytes = 0
            let batch = rest.prefix { part in
                defer { bytes += part.callers.reduce(64) { $0 + $1.principal.utf8.count + $1.region.utf8.count + 30 } }
                return bytes < Self.entryBytes
            }
            try await core.proposer.proposeOnce(.maintenance(.recordUsage(Array(batch))), at: runtime)
            rest = rest.dropFirst(batch.count)
        }
        isLogged = true
    }

    /// In parts that fit an entry whatever the names are.
    private func parts(of unreported: UsageTracker.Unreported) -> [KeyUsage] {
        let callers = unreported.lastUses.map {
            KeyUsage.Caller(
                version: $0.version, principal: $0.principal, region: core.region.name, lastUsed: $1,
                lastReleased: unreported.lastReleases[$0] ?? 0)
        }
        return stride(from: 0, to: max(1, callers.count), by: 8).map { start in
            KeyUsage(
                key: unreported.key, callers: Array(callers[start...].prefix(8)),
                totals: start == 0 ? unreported.totals : [])
        }
    }

    // MARK: On demand

    /// Has every holder report a key now. Returns the names of those that did not.
    func collect(_ key: KeyID, within time: Duration) async -> [String] {
        let body = PeerBodyWriter(runtime.name, numbers: [key.high, key.low]).bytes
        return await withTaskGroup(of: String?.self) { group in
            for holder in runtime.view.holders {
                group.addTask {
                    let replica = ReplicaID(holder.replica)
                    if replica == core.cluster.replica {
                        return (try? await report([key])) == nil ? holder.node : nil
                    }
                    let answer = try? await core.cluster.network.call(
                        .reportUsage, on: replica, body: body, timeout: time)
                    guard var reader = try? PeerBodyReader(answer ?? []), let clock = try? reader.number() else {
                        return holder.node
                    }
                    // By a clock that is ahead of the holder's, its latest uses would look old.
                    return core.wallClock() - Self.precision > Int64(clamping: clock) ? holder.node : nil
                }
            }
            var silent: [String] = []
            for await node in group { if let node { silent.append(node) } }
            return silent.sorted()
        }
    }

    /// Answers `collect` of other holders.
    static func serve(at core: NodeCore) {
        core.cluster.network.serve(.reportUsage) { [weak core] peer, body in
            var reader = try PeerBodyReader(body)
            let name = try PlacementName(try reader.text(limit: 64))
            let key = KeyID(high: try reader.number(), low: try reader.number())
            try reader.finish()
            guard let core, let runtime = core.placements[name], runtime.view.holder(peer.replica.rawValue) != nil
            else { throw KMSError(.sovereigntyViolation, "\(peer.name) and this node do not both hold \(name)") }
            try await core.requireFeatureLevel(FeatureLevel.keyLifecycle, at: runtime, in: core.ownContext)
            try await UsageReporter(core: core, runtime: runtime).report([key])
            return PeerBodyWriter(numbers: [UInt64(clamping: core.wallClock())]).bytes
        }
    }
}

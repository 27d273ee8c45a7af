import Audit
import Cluster
package import Compliance
package import KeyModel
import KeyReplication
import Peering
import Raft
package import ServiceCore
import Synchronization

/// Scores the calls that this node has served, from their audit records, and flags principals for rate limits.
package final class AnomalyDetector: Sendable {
    /// A new signal of a principal, or the beginning of its flag.
    package struct Event: Sendable {
        package let placement: PlacementName
        package let principal: String
        package let verdict: AnomalyScorer.Verdict
    }

    private struct Watch {
        /// A placement that is made again under the same name has another group.
        let group: GroupID
        var term: Term
        var scorer: AnomalyScorer
    }

    private struct Backlog {
        var batches: [[AuditRecord]] = []
        var records = 0
        var skipped: UInt64 = 0
    }

    /// Records that wait; more are not scored, so that scoring never holds a call up.
    private static let maximumRecords = 32_768
    private static let kinds = Dictionary(uniqueKeysWithValues: ActionGroup.use.actions.map { ($0.rawValue, $0.kind) })

    private let core: NodeCore
    private let timing: AnomalyScorer.Timing
    private let observe: @Sendable (Event) -> Void
    private let watches = Mutex<[PlacementName: Watch]>([:])
    private let backlog = Mutex(Backlog())
    private let wakeUp = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    package init(core: NodeCore, timing: AnomalyScorer.Timing, observe: @escaping @Sendable (Event) -> Void) {
        self.core = core
        self.timing = timing
        self.observe = observe
    }

    /// Records that came faster than they were scored.
    package var skippedRecords: UInt64 { backlog.withLock { $0.skipped } }

    /// How many principals are flagged at this node.
    package func flaggedCount(in placement: PlacementName) -> Int {
        watches.withLock { $0[placement]?.scorer.flaggedCount(at: Self.now) ?? 0 }
    }

    /// Works until cancelled. Without calls it does not wake.
    package func run() async {
        core.audit.subscribe { [weak self] in self?.enqueue($0) }
        for await _ in wakeUp.stream {
            let batches = backlog.withLock { backlog in
                defer {
                    backlog.batches = []
                    backlog.records = 0
                }
                return backlog.batches
            }
            for (name, uses) in uses(in: batches) {
                guard let placement = try? PlacementName(name), let runtime = core.placements[placement] else {
                    continue
                }
                for event in score(uses, at: runtime) { act(on: event, at: runtime) }
            }
            // Short beside the pause of `UsageReporter`, after which the usage rows know a new key.
            try? await Task.sleep(for: .milliseconds(20))
        }
    }

    func noteServed(_ callers: [KeyUsage.Caller], in runtime: PlacementRuntime) {
        watch(runtime) { watch, now in
            for caller in callers {
                watch.scorer.noteServed(caller.principal, here: caller.region == core.region.name, at: now)
            }
        }
    }

    private static var now: Int64 { Int64(monotonicNow() / 1_000_000) }

    /// Queues the records for scoring. The audit log's commit thread does no other work for the detector.
    private func enqueue(_ batch: [AuditRecord]) {
        let isFirst = backlog.withLock { backlog in
            guard backlog.records < Self.maximumRecords else {
                backlog.skipped += UInt64(batch.count)
                return false
            }
            backlog.batches.append(batch)
            backlog.records += batch.count
            return backlog.batches.count == 1
        }
        if isFirst { wakeUp.continuation.yield() }
    }

    /// By placement. Only calls that were allowed count, so that strangers fill no table and flag nobody.
    private func uses(in batches: [[AuditRecord]]) -> [String: [AnomalyScorer.Use]] {
        var uses: [String: [AnomalyScorer.Use]] = [:]
        for batch in batches {
            var start = 0
            while start < batch.count {
                let end = batch.indices[start...].first { !batch[$0].repeats(batch[start]) } ?? batch.count
                defer { start = end }
                let record = batch[start]
                guard record.decision == .allow, record.change == nil, let kind = Self.kinds[record.action] else {
                    continue
                }
                let key = record.outcome == .done ? KeyID(record.keyID[...]) : nil
                var use = AnomalyScorer.Use(principal: record.principal, kind: kind, key: key)
                use.count = end - start
                uses[record.placement, default: []].append(use)
            }
        }
        return uses
    }

    private func watch<Value: Sendable>(_ runtime: PlacementRuntime, _ body: (inout Watch, Int64) -> Value) -> Value {
        let view = runtime.view
        let own = core.cluster.replica.rawValue
        let away = view.holders.map(\.replica).filter {
            $0 != own && !core.cluster.network.isConnected(to: ReplicaID($0))
        }
        let nonVoters = away.isEmpty ? [] : view.placement?.nonVotingReplicas ?? []
        let isVoterAway = away.contains { !nonVoters.contains($0) }
        return watches.withLock { watches in
            let now = Self.now
            let term = runtime.status.term
            var watch =
                watches.removeValue(forKey: runtime.name).flatMap { $0.group == runtime.group ? $0 : nil }
                ?? Watch(group: runtime.group, term: term, scorer: AnomalyScorer(timing))
            if isVoterAway || watch.term != term { watch.scorer.noteFailover(at: now) }
            watch.scorer.noteAbsent(nonVoters: away.filter(nonVoters.contains), at: now)
            watch.term = term
            defer { watches[runtime.name] = watch }
            return body(&watch, now)
        }
    }

    private func score(_ uses: [AnomalyScorer.Use], at runtime: PlacementRuntime) -> [Event] {
        watch(runtime) { watch, now in
            uses.compactMap { use in
                let verdict = watch.scorer.observe(use, at: now) { key in
                    let callers = runtime.view.usage(of: key)?.callers ?? []
                    // A full row may have forgotten the principal.
                    return callers.count >= KeyUsage.maximumCallers
                        || callers.contains { $0.principal == use.principal }
                }
                return verdict.map { Event(placement: runtime.name, principal: use.principal, verdict: $0) }
            }
        }
    }

    private func act(on event: Event, at runtime: PlacementRuntime) {
        let verdict = event.verdict
        if let end = verdict.flaggedUntil {
            runtime.flag(event.principal, until: UInt64(end) * 1_000_000)
        }
        guard verdict.beginsFlag || !verdict.raised.isEmpty else { return }
        observe(event)
        var record = AuditRecord(
            time: core.wallClock() * 1_000_000, action: "anomaly", decision: .undecided, outcome: .done,
            node: core.node, region: core.region.name)
        record.principal = event.principal
        record.placement = runtime.name.rawValue
        record.door = "node"
        let signals = verdict.signals.map(\.rawValue)
        record.effect = .node(.anomaly(isFlagged: verdict.flaggedUntil != nil, score: verdict.score, signals: signals))
        // No reply waits for this record. A log that refuses it counts that, and raises its own alarm.
        core.audit.append(batch: [record]) { _ in }
    }
}

extension Action {
    fileprivate var kind: AnomalyScorer.Use.Kind {
        switch self {
        case .encrypt, .generateDataKey, .generateDataKeyWithoutPlaintext, .generateDataKeyPair,
            .generateDataKeyPairWithoutPlaintext, .reEncryptTo:
            .encrypt
        // Others encrypt for a key pair, so its owner decrypts without having encrypted.
        case .decrypt, .reEncryptFrom: .decrypt
        default: .other
        }
    }
}

extension AuditRecord {
    /// Whether a scorer could not tell the two apart, as the items of a batch.
    fileprivate func repeats(_ other: AuditRecord) -> Bool {
        keyID == other.keyID && action == other.action && principal == other.principal && outcome == other.outcome
            && decision == other.decision && placement == other.placement && change == other.change
    }
}

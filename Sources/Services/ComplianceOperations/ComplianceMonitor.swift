package import Compliance
package import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization

/// Compares each placement of this node with what was declared, again and again.
package final class ComplianceMonitor: Sendable {
    /// A check that begins to fail, or passes again with a count of zero.
    package struct Change: Sendable {
        package let placement: PlacementName
        package let check: Check
        package let count: Int
        package let examples: [String]
    }

    /// The keys that are read under one lock of the view.
    private static let keysInPage = 250
    /// The most pages in one pass. A million keys take 200 passes or more.
    private static let maximumPages = 20
    /// How long a pass reads keys, of all placements together. Those that got no turn come first in the next.
    private static let readingTime = Duration.milliseconds(30)

    private let core: NodeCore
    private let anomalies: AnomalyDetector
    private let observe: @Sendable (Change) -> Void
    private let published = Mutex<[PlacementName: [Check: Int]]>([:])

    /// `anomalies` is told in which regions principals were served, since the usage rows are walked here anyway.
    package init(core: NodeCore, anomalies: AnomalyDetector, observe: @escaping @Sendable (Change) -> Void) {
        self.core = core
        self.anomalies = anomalies
        self.observe = observe
    }

    /// How many subjects each failing check has.
    package func departures(of placement: PlacementName) -> [Check: Int] { published.withLock { $0[placement] ?? [:] } }

    /// Works until cancelled. One task serves all placements, so that a node wakes once for a pass.
    package func run(every pause: Duration) async {
        var watches: [PlacementName: Watch] = [:]
        while !Task.isCancelled {
            pass(&watches)
            try? await Task.sleep(for: pause)
        }
    }

    private struct Watch {
        let runtime: PlacementRuntime
        var walk = KeyWalk()
        /// When its keys were last read, by `monotonicNow`.
        var lastTurn: UInt64 = 0
        /// What failed in the pass before.
        var failing = Set<Check>()
    }

    private func pass(_ watches: inout [PlacementName: Watch]) {
        var present = core.placements.all.map { runtime in
            if let watch = watches[runtime.name], watch.runtime === runtime { return watch }
            published.withLock { $0[runtime.name] = nil }
            return Watch(runtime: runtime)
        }
        present.sort { $0.lastTurn < $1.lastTurn }
        watches = [:]
        var timeLeft = Self.readingTime
        for var watch in present {
            check(&watch, timeLeft: &timeLeft)
            watches[watch.runtime.name] = watch
        }
    }

    private func check(_ watch: inout Watch, timeLeft: inout Duration) {
        let runtime = watch.runtime
        // Old rows would look late in everything. Other alerts speak of a holder that is cut off.
        guard var state = PlacementState(runtime.view), let age = runtime.age(now: monotonicNow()),
            age / 1_000_000 <= state.record.placement.maxStaleness
        else { return }
        let now = core.wallClock()
        if timeLeft > .zero {
            let start = ContinuousClock.now
            advance(&watch.walk, at: runtime, now: now, until: start + timeLeft)
            watch.lastTurn = monotonicNow()
            timeLeft -= .now - start
        } else {
            // The scorer still learns of elections, and of holders that are away.
            anomalies.noteServed([], in: runtime)
        }
        state.giveUpHolders(where: core.directory.state.isFenced(replica:))
        let found = state.findings(at: now)
        var failing = Set<Check>()
        for check in Check.continuous {
            let findings = found[check] > 0 ? found : watch.walk.complete
            if findings[check] > 0 { failing.insert(check) }
            // What one pass alone sees is a step of a change, as while a placement is founded.
            if watch.failing.contains(check) { publish(check, findings: findings, of: runtime.name) }
        }
        watch.failing = failing
    }

    private func publish(_ check: Check, findings: Findings, of placement: PlacementName) {
        let count = findings[check]
        let wasFailing = published.withLock { published in
            defer { published[placement, default: [:]][check] = count > 0 ? count : nil }
            return published[placement]?[check] != nil
        }
        guard wasFailing != (count > 0) else { return }
        observe(Change(placement: placement, check: check, count: count, examples: findings.examples(of: check)))
    }

    private struct KeyWalk {
        var cursor: KeyName?
        var partial = Findings()
        /// The findings of the last walk that reached the last key.
        var complete = Findings()
    }

    private func advance(
        _ walk: inout KeyWalk, at runtime: PlacementRuntime, now: Int64, until end: ContinuousClock.Instant
    ) {
        let view = runtime.view
        for _ in 0..<Self.maximumPages {
            let entries = view.keys(after: walk.cursor, limit: Self.keysInPage)
            var callers: [KeyUsage.Caller] = []
            for key in entries.lazy.map(\.key) {
                let usage = view.usage(of: key.id)
                callers += usage?.callers ?? []
                if key.isOverdue(for: RotationPolicy(of: key, tenant: view.tenant(key.tenant)), usage: usage, at: now) {
                    walk.partial.add(.rotationOverdue, key.id.description)
                }
                if key.isOverdueForDestruction(at: now) { walk.partial.add(.destructionOverdue, key.id.description) }
            }
            anomalies.noteServed(callers, in: runtime)
            walk.cursor = entries.last?.key.name
            guard entries.count == Self.keysInPage else {
                walk = KeyWalk(complete: walk.partial)
                return
            }
            guard .now < end else { return }
        }
    }
}

extension PlacementState {
    fileprivate init?(_ view: KeyView) {
        guard let record = view.placement, view.damage == nil else { return nil }
        self.init(record)
        holders = view.holders
        epochs = view.openEpochs
        lifecycle = view.lifecycle
        backup = view.backupSettings
        escrows = view.escrows
        featureLevel = view.featureLevel
    }
}

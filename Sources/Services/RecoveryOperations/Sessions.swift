import KeyModel
import ServiceCore
import Synchronization

/// Work that spans several calls of one caller to one node. It is in memory only: who finds it gone begins again.
final class Sessions<Value: Sendable>: Sendable {
    private struct Entry {
        let principal: String
        let value: Value
        var usedAt = ContinuousClock.now
    }

    /// Each may hold a copy of a placement.
    private static var maximumCount: Int { 4 }
    private static var idleLimit: Duration { .seconds(300) }

    private let entries = Mutex<[[UInt8]: Entry]>([:])

    /// Where there are too many the one that has waited longest ends: its caller has most likely gone.
    func open(_ value: Value, as id: [UInt8], for context: RequestContext) {
        change { entries in
            if entries.count >= Self.maximumCount, let oldest = entries.min(by: { $0.value.usedAt < $1.value.usedAt }) {
                entries[oldest.key] = nil
            }
            entries[id] = Entry(principal: context.principal, value: value)
        }
    }

    /// Gives an open session a new value, if its present one is outdated. A repeated call may finish late.
    func replace(_ id: [UInt8], with value: Value, where isOutdated: (Value) -> Bool) {
        change { entries in
            guard let present = entries[id], isOutdated(present.value) else { return }
            entries[id] = Entry(principal: present.principal, value: value)
        }
    }

    func find(_ id: [UInt8], for context: RequestContext) throws(KMSError) -> Value {
        let found: Value? = entries.withLock { entries in
            guard entries[id]?.principal == context.principal else { return nil }
            entries[id]?.usedAt = .now
            return entries[id]?.value
        }
        guard let found else {
            throw KMSError(
                reason: .notFound(.session),
                "the node no longer has the session of this backup or restore: retry the command")
        }
        return found
    }

    func close(_ id: [UInt8]) { change { $0[id] = nil } }

    /// Ends those that nobody has asked for lately, and with them the keys that they hold.
    func closeIdle() { change { $0 = $0.filter { .now - $0.value.usedAt < Self.idleLimit } } }

    /// Frees ended sessions outside the lock, because that takes long for the copy of a large placement.
    private func change(_ body: (inout [[UInt8]: Entry]) -> Void) {
        let former: [[UInt8]: Entry] = entries.withLock { entries in
            var changed = entries
            body(&changed)
            return exchange(&entries, with: changed)
        }
        withExtendedLifetime(former) {}
    }
}

package import KeyModel
import Synchronization

/// The uses of keys at this node that its groups' logs do not have yet.
package final class UsageTracker: Sendable {
    /// The uses of one key.
    package struct Unreported: Sendable {
        /// A principal with the version that it used.
        package struct Caller: Hashable, Sendable {
            package let version: KeyVersionNumber
            package let principal: String
        }

        package let key: KeyID
        /// The first of these uses, in milliseconds since 1970.
        package var since: Int64
        package var lastUses: [Caller: Int64] = [:]
        /// Those of `lastUses` who have fetched the material.
        package var lastReleases: [Caller: Int64] = [:]
        package var totals: [KeyUsage.Total] = []
        /// Whether the key has changed since the last `look`.
        fileprivate var isChanged = false

        mutating func add(_ total: KeyUsage.Total) {
            guard let place = totals.firstIndex(where: { $0.version == total.version }) else {
                return totals.append(total)
            }
            totals[place].uses &+= total.uses
            totals[place].bytes &+= total.bytes
        }
    }

    private struct Table {
        var keys: [KeyID: Unreported] = [:]
        /// Keys that have changed since they were looked at, and that `takeArrivals` has not given out yet.
        var arrivals: [KeyID] = []
        var trigger: Trigger?

        mutating func change(_ key: KeyID, at now: Int64, _ body: (inout Unreported) -> Void) {
            func change(_ unreported: inout Unreported) -> Bool {
                body(&unreported)
                return exchange(&unreported.isChanged, with: true)
            }
            guard !change(&keys[key, default: Unreported(key: key, since: now)]) else { return }
            arrivals.append(key)
            trigger?.fire()
        }
    }

    private let tables = Mutex<[PlacementName: Table]>([:])

    /// Counts one successful use; `now` is in milliseconds since 1970.
    package func note(
        _ key: Key, version: KeyVersionNumber, _ use: KeyUse, bytes: Int, principal: String, at now: Int64
    ) {
        tables.withLock {
            $0[key.placement, default: Table()].change(key.id, at: now) {
                $0.lastUses[.init(version: version, principal: principal)] = now
                if use == .protect { $0.add(.init(version: version, uses: 1, bytes: UInt64(clamping: bytes))) }
            }
        }
    }

    /// Counts a release of the key's material, which is also a use.
    package func noteRelease(of key: Key, to principal: String, at now: Int64) {
        let caller = Unreported.Caller(version: key.primary, principal: principal)
        tables.withLock {
            $0[key.placement, default: Table()].change(key.id, at: now) {
                $0.lastUses[caller] = now
                $0.lastReleases[caller] = now
            }
        }
    }

    /// Fires the trigger when there are arrivals.
    package func watch(_ placement: PlacementName, by trigger: Trigger) {
        tables.withLock { $0[placement, default: Table()].trigger = trigger }
    }

    /// The keys that have changed since they were looked at.
    package func takeArrivals(in placement: PlacementName) -> [KeyID] {
        tables.withLock { tables in
            defer { tables[placement]?.arrivals = [] }
            return tables[placement]?.arrivals ?? []
        }
    }

    /// Nil if the log has all uses of the key.
    package func peek(_ key: KeyID, in placement: PlacementName) -> Unreported? {
        tables.withLock { $0[placement]?.keys[key] }
    }

    /// As `peek`; the key arrives again with its next change.
    package func look(at key: KeyID, in placement: PlacementName) -> Unreported? {
        tables.withLock { tables in
            tables[placement]?.keys[key]?.isChanged = false
            return tables[placement]?.keys[key]
        }
    }

    /// Takes the totals, so that they are reported once. The callers stay until `settle`: whoever asks meanwhile must
    /// not be told that there are none.
    package func begin(_ key: KeyID, in placement: PlacementName) -> Unreported? {
        tables.withLock { tables in
            defer { tables[placement]?.keys[key]?.totals = [] }
            return tables[placement]?.keys[key]
        }
    }

    /// Forgets what the log has now, or takes the totals back.
    package func settle(_ report: Unreported, isLogged: Bool, in placement: PlacementName, now: Int64) {
        tables.withLock { tables in
            var isEmpty = false
            tables[placement]?.change(report.key, at: now) { rest in
                if isLogged {
                    rest.lastReleases = rest.lastReleases.filter { report.lastReleases[$0.key] != $0.value }
                    // A release in the same millisecond as the reported use keeps its caller.
                    let releases = rest.lastReleases
                    rest.lastUses = rest.lastUses.filter {
                        report.lastUses[$0.key] != $0.value || releases[$0.key] != nil
                    }
                    rest.since = now
                } else {
                    for total in report.totals { rest.add(total) }
                }
                isEmpty = rest.lastUses.isEmpty && rest.totals.isEmpty
            }
            if isEmpty { tables[placement]?.keys[report.key] = nil }
        }
    }

    /// Drops the uses, and keeps the trigger.
    package func clear(_ placement: PlacementName) {
        tables.withLock { tables in
            tables[placement]?.keys = [:]
            tables[placement]?.arrivals = []
        }
    }

    /// Drops the uses and the trigger of a placement that this node has left.
    package func forget(_ placement: PlacementName) { tables.withLock { $0[placement] = nil } }
}

import Sovereignty

/// Who used a key last, and how much its versions protected, as far as the holders have reported.
package struct KeyUsage: Hashable, Sendable {
    /// The last use of a version by one principal at the nodes of one region.
    package struct Caller: Hashable, Sendable {
        package let version: KeyVersionNumber
        package let principal: String
        package let region: String
        /// Milliseconds since 1970.
        package var lastUsed: Int64
        /// When the caller last fetched the material in the clear; zero for never.
        package var lastReleased: Int64

        package init(
            version: KeyVersionNumber, principal: String, region: String, lastUsed: Int64, lastReleased: Int64 = 0
        ) {
            self.version = version
            self.principal = principal
            self.region = region
            self.lastUsed = lastUsed
            self.lastReleased = lastReleased
        }
    }

    /// What a version encrypted or signed.
    package struct Total: Hashable, Sendable {
        package let version: KeyVersionNumber
        package var uses: UInt64
        package var bytes: UInt64

        package init(version: KeyVersionNumber, uses: UInt64 = 0, bytes: UInt64 = 0) {
            self.version = version
            self.uses = uses
            self.bytes = bytes
        }
    }

    /// The latest callers that are kept, besides the last one of each version and as many who fetched the key.
    package static let maximumCallers = 128
    /// A use this recent stands in the way of destruction.
    package static let recent = 7 * Milliseconds.day

    package let key: KeyID
    /// The latest first.
    package var callers: [Caller]
    /// By version.
    package var totals: [Total]

    package init(key: KeyID, callers: [Caller] = [], totals: [Total] = []) {
        self.key = key
        self.callers = callers
        self.totals = totals
    }

    /// Zero for a version that protected nothing.
    package func total(of version: KeyVersionNumber) -> Total {
        totals.last { $0.version == version } ?? Total(version: version)
    }

    /// Those who have fetched the material, the latest first.
    package var releases: [Caller] {
        callers.filter { $0.lastReleased > 0 }.sorted { $0.lastReleased > $1.lastReleased }
    }

    /// Takes in what a holder has seen since its last report.
    mutating func add(_ report: KeyUsage) {
        for var caller in report.callers {
            let known = callers.firstIndex {
                $0.version == caller.version && NameRules.same($0.principal, caller.principal)
                    && NameRules.same($0.region, caller.region)
            }
            if let known {
                caller.lastReleased = max(caller.lastReleased, callers[known].lastReleased)
                callers[known].lastReleased = caller.lastReleased
                guard callers[known].lastUsed < caller.lastUsed else { continue }
                callers.remove(at: known)
            }
            callers.insert(caller, at: callers.firstIndex { $0.lastUsed < caller.lastUsed } ?? callers.count)
        }
        if callers.count > Self.maximumCallers {
            var seen = SortedRows<KeyVersionNumber, Bool>()
            var releaseCount = 0
            callers = callers.enumerated().filter { place, caller in
                defer { seen[caller.version] = true }
                if caller.lastReleased > 0 { releaseCount += 1 }
                let isKeptRelease = caller.lastReleased > 0 && releaseCount <= Self.maximumCallers
                return place < Self.maximumCallers || seen[caller.version] == nil || isKeptRelease
            }.map(\.element)
        }
        for added in report.totals {
            var sum = total(of: added.version)
            sum.uses += min(added.uses, .max - sum.uses)
            sum.bytes += min(added.bytes, .max - sum.bytes)
            totals.removeAll { $0.version == sum.version }
            totals.insert(sum, at: totals.firstIndex { $0.version > sum.version } ?? totals.count)
        }
    }
}

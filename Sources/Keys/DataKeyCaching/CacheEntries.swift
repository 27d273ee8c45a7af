/// The data keys that a cache holds, and when each may be used. It has no clock and calls no node, so that the
/// simulator can run it. Times are nanoseconds of a clock that also counts while the machine is suspended.
package struct CacheEntries<ID: Hashable & Sendable, Secret: Sendable>: Sendable {
    /// One use of an entry.
    package struct Use: Sendable {
        package let secret: Secret
        /// Whether the entry is close to a bound, so that its successor should be asked for.
        package let isDue: Bool
    }

    private struct Entry: Sendable {
        let secret: Secret
        let grant: CacheGrant
        var messages: UInt64
        var renewalTime: UInt64
        /// The entry is due once it has served so many messages.
        var renewalCount: UInt64
        /// The value of `uses` at its last use.
        var lastUse: UInt64

        func isUsable(at now: UInt64) -> Bool {
            now < grant.expiresAt && (grant.maxMessages == 0 || messages < grant.maxMessages)
        }
    }

    /// The thousandths of its bounds after which an entry is renewed: its last third, but with time left for the call.
    package static var renewalShares: Range<UInt64> { 667..<950 }
    /// A renewal that has failed is not repeated sooner.
    private static var shortestPause: UInt64 { 100_000_000 }

    private let capacity: Int
    private var entries: [ID: Entry] = [:]
    private var uses: UInt64 = 0
    /// No entry expires before this time.
    private var earliestExpiry = UInt64.max

    package init(capacity: Int) { self.capacity = max(1, capacity) }

    package var count: Int { entries.count }

    /// The secrets of all entries, in no order.
    package var secrets: [Secret] { entries.values.map(\.secret) }

    /// Looks at an entry without using it. It may be past its bounds.
    package func secret(of id: ID) -> Secret? { entries[id]?.secret }

    /// Counts one message. Nil if there is no entry within its bounds.
    package mutating func use(_ id: ID, at now: UInt64) -> Use? {
        guard let place = entries.index(forKey: id) else { return nil }
        guard entries.values[place].isUsable(at: now) else {
            entries.remove(at: place)
            return nil
        }
        uses += 1
        entries.values[place].messages += 1
        entries.values[place].lastUse = uses
        let entry = entries.values[place]
        return Use(secret: entry.secret, isDue: now >= entry.renewalTime || entry.messages >= entry.renewalCount)
    }

    /// Replaces an entry. Returns false, and keeps none, if the grant leaves no further use.
    ///
    /// - Parameters:
    ///   - used: the messages that the data key serves outside of the cache.
    ///   - renewalShare: drawn from `renewalShares`, so that caches which started together do not call together.
    package mutating func store(
        _ secret: Secret, for id: ID, under grant: CacheGrant, used: UInt64, renewalShare: UInt64, at now: UInt64
    ) -> Bool {
        entries[id] = nil
        uses += 1
        let entry = Entry(
            secret: secret, grant: grant, messages: used,
            renewalTime: grant.askedAt + Self.part(of: grant.maxAge, renewalShare),
            renewalCount: grant.maxMessages == 0 ? .max : Self.part(of: grant.maxMessages, renewalShare),
            lastUse: uses)
        guard entry.isUsable(at: now) else { return false }
        if entries.count >= capacity { makeRoom(at: now) }
        entries[id] = entry
        earliestExpiry = min(earliestExpiry, grant.expiresAt)
        return true
    }

    /// After a renewal that no node has answered. The entry serves on within its bounds, and is due again after a
    /// quarter of what is left of them.
    package mutating func postponeRenewal(of id: ID, at now: UInt64) {
        guard var entry = entries[id] else { return }
        guard entry.isUsable(at: now) else { return remove(id) }
        entry.renewalTime = now + max((entry.grant.expiresAt - now) / 4, Self.shortestPause)
        if entry.grant.maxMessages != 0 {
            entry.renewalCount = entry.messages + (entry.grant.maxMessages - entry.messages) / 4
        }
        entries[id] = entry
    }

    /// Forgets one entry.
    package mutating func remove(_ id: ID) { entries[id] = nil }

    /// Forgets all entries.
    package mutating func removeAll() { entries = [:] }

    /// Forgets the entries that `isDropped` chooses.
    package mutating func removeAll(where isDropped: (ID, Secret) -> Bool) {
        removeEntries { id, entry in isDropped(id, entry.secret) }
    }

    /// Forgets the entries that are past their age, although nobody has asked for them.
    package mutating func removeExpired(at now: UInt64) {
        guard now >= earliestExpiry else { return }
        removeEntries { _, entry in !entry.isUsable(at: now) }
    }

    /// Frees an eighth of the cache, so that a full cache is not searched for each new entry.
    private mutating func makeRoom(at now: UInt64) {
        removeExpired(at: now)
        let surplus = entries.count - (capacity - capacity / 8 - 1)
        guard surplus > 0 else { return }
        let newestDropped = entries.values.map(\.lastUse).sorted()[surplus - 1]
        removeEntries { _, entry in entry.lastUse <= newestDropped }
    }

    /// IDs are long and all messages wait meanwhile, so the entries that stay are not hashed again.
    private mutating func removeEntries(where isDropped: (ID, Entry) -> Bool) {
        var dropped: [ID] = []
        var earliest = UInt64.max
        for (id, entry) in entries {
            if isDropped(id, entry) {
                dropped.append(id)
            } else {
                earliest = min(earliest, entry.grant.expiresAt)
            }
        }
        for id in dropped { entries[id] = nil }
        earliestExpiry = earliest
    }

    /// Rounds up, and cannot overflow.
    private static func part(of whole: UInt64, _ thousandths: UInt64) -> UInt64 {
        whole / 1000 * thousandths + (whole % 1000 * thousandths + 999) / 1000
    }
}

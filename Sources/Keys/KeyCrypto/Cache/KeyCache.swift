import Synchronization

/// Unwrapped key versions in locked memory: bounded, shared by all threads, with no clock of its own. The caller passes
/// a monotonic instant in nanoseconds. An entry unused for the idle time is no longer given out and is wiped by
/// `sweep`.
package final class KeyCache: Sendable, Redacted {
    /// Names a key version by its 16-byte key id.
    package struct Identifier: Sendable, Hashable {
        package let keyID: [UInt8]
        package let version: UInt32
        /// The end of the wrap that was opened. After a restore, a version's number can stand for other material.
        package let wrapTag: UInt64

        package init(keyID: [UInt8], version: UInt32, wrapTag: UInt64 = 0) {
            self.keyID = keyID
            self.version = version
            self.wrapTag = wrapTag
        }
    }

    /// Taken before an unwrap starts. An invalidation in between makes it void, so that a key that was just destroyed
    /// or disabled is not put back by a slow thread.
    package struct Ticket: Sendable, Hashable {
        let invalidations: UInt64
    }

    /// A table for each size that `SecretArena` hands out: 64 bytes, 512, a page. So locked memory is bounded, and
    /// long keys do not push out short ones.
    private let tables: Mutex<[KeyCacheState]>

    /// Holds at most `capacity` (at least 1) short keys, and beside them an 8th and a 32nd as many of the longer sizes;
    /// `idleTime` in nanoseconds.
    package init(capacity: Int, idleTime: UInt64) {
        tables = Mutex([1, 8, 32].map { KeyCacheState(capacity: max(capacity / $0, 1), idleTime: idleTime) })
    }

    package var count: Int { sum { $0.slots.count } }

    /// The key, if it is held for exactly this generation of the key's state and was used within the idle time.
    package func value(_ id: Identifier, generation: UInt64, now: UInt64) -> SharedSecret? {
        tables.withLock { tables in
            for index in tables.indices {
                if let secret = tables[index].value(id, generation: generation, now: now) { return secret }
            }
            return nil
        }
    }

    /// To be taken before a key is unwrapped: any invalidation in between voids the insert that brings it.
    package func ticket() -> Ticket { Ticket(invalidations: tables.withLock { $0[0].invalidations }) }

    /// Adds or replaces a key; false when the ticket is void. A full cache gives up an entry that was not used lately.
    @discardableResult
    package func insert(
        _ secret: SharedSecret, for id: Identifier, generation: UInt64, now: UInt64, ticket: Ticket
    ) -> Bool {
        let slot = KeyCacheState.Slot(id: id, generation: generation, secret: secret, lastUse: now)
        return tables.withLock { $0[SecretArena.pool(for: secret.count) ?? 2].insert(slot, ticket: ticket) }
    }

    /// Drops every version of a key and returns how many there were.
    @discardableResult
    package func invalidate(keyID: [UInt8]) -> Int {
        sum { $0.invalidate { $0.id.keyID == keyID } }
    }

    /// Drops every key.
    package func invalidateAll() { _ = sum { $0.invalidate { _ in true } } }

    /// Drops, and so wipes, what was not used for the idle time. Returns how many there were.
    @discardableResult
    package func sweep(now: UInt64) -> Int {
        sum { state in
            let idleTime = state.idleTime
            return state.removeAll { KeyCacheState.isIdle($0.lastUse, now: now, idleTime: idleTime) }
        }
    }

    private func sum(_ body: (inout KeyCacheState) -> Int) -> Int {
        tables.withLock { tables in tables.indices.reduce(0) { $0 + body(&tables[$1]) } }
    }
}

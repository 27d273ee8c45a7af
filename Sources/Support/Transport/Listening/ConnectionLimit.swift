package import NIOCore
import Synchronization

/// Limits the number of connections. At the limit, a new connection evicts the oldest one that is not protected, so
/// that a caller who opens many connections and stays silent keeps nobody out.
///
/// All methods may be called from any thread, because several event loops accept connections at a time.
package final class ConnectionLimit<Connection: Sendable>: Sendable {
    /// The result of `admit`.
    package struct Admission: Sendable {
        /// Identifies the connection in the other methods. Numbers start at 1 and are never reused.
        package let number: UInt64
        /// The connection that made room. It no longer counts, and the caller must close it.
        package let evicted: Connection?
    }

    private struct Entry {
        var connection: Connection
        /// The connection with the lowest rank is evicted first. Nil while the connection is protected.
        var evictionRank: UInt64?
    }

    private struct State {
        var entries: [UInt64: Entry] = [:]
        var lastNumber: UInt64 = 0
        var lastRank: UInt64 = 0
        var isClosed = false

        mutating func nextRank() -> UInt64 {
            lastRank += 1
            return lastRank
        }

        mutating func evictOldest() -> Connection? {
            let candidates = entries.compactMap { number, entry in
                entry.evictionRank.map { (number: number, rank: $0) }
            }
            guard let oldest = candidates.min(by: { $0.rank < $1.rank }) else { return nil }
            return entries.removeValue(forKey: oldest.number)?.connection
        }
    }

    private let maximum: Int
    private let state = Mutex(State())

    package init(maximum: Int) { self.maximum = max(1, maximum) }

    /// The number of connections that count now.
    package var count: Int { state.withLock { $0.entries.count } }

    /// Counts a connection until `remove`. Throws after `close`, and if the limit is reached and all are protected.
    package func admit(_ connection: Connection) throws(TransportError) -> Admission {
        try state.withLock { (state) throws(TransportError) -> Admission in
            guard !state.isClosed else { throw .shutDown }
            var evicted: Connection?
            if state.entries.count >= maximum {
                evicted = state.evictOldest()
                guard evicted != nil else { throw TransportError("no more connections") }
            }
            state.lastNumber += 1
            let entry = Entry(connection: connection, evictionRank: state.nextRank())
            state.entries[state.lastNumber] = entry
            return Admission(number: state.lastNumber, evicted: evicted)
        }
    }

    /// Exempts a connection from eviction.
    package func protect(_ number: UInt64) {
        state.withLock { $0.entries[number]?.evictionRank = nil }
    }

    /// Makes a connection evictable again. It then counts as the newest connection.
    package func unprotect(_ number: UInt64) {
        state.withLock { state in
            let rank = state.nextRank()
            state.entries[number]?.evictionRank = rank
        }
    }

    /// Whether a connection could be evicted now. False once it was evicted or removed, and after `close`.
    package func isEvictable(_ number: UInt64) -> Bool {
        state.withLock { !$0.isClosed && $0.entries[number]?.evictionRank != nil }
    }

    /// Stops counting a connection. Does nothing if it was already evicted or removed.
    package func remove(_ number: UInt64) {
        // The entry is released outside the lock, because it may hold the last reference to the connection.
        _ = state.withLock { $0.entries.removeValue(forKey: number) }
    }

    /// Refuses all further connections, and returns those that still count.
    package func close() -> [Connection] {
        state.withLock { state in
            state.isClosed = true
            return state.entries.values.map(\.connection)
        }
    }
}

extension ConnectionLimit where Connection == any Channel {
    /// Counts a channel until it closes, closes the channel that it evicts, and returns its number.
    package func admitUntilClosed(_ channel: any Channel) throws(TransportError) -> UInt64 {
        let admission = try admit(channel)
        admission.evicted?.close(promise: nil)
        let number = admission.number
        channel.closeFuture.whenComplete { _ in self.remove(number) }
        return number
    }

    /// Shuts a server down: refuses new connections, asks the open ones to drain, closes the listener, and waits until
    /// all connections have closed. Each connection must close itself within its protocol's grace period.
    package func drain(closing listener: Listener) async {
        let channels = close()
        for channel in channels { channel.requestDrain() }
        await listener.close()
        for channel in channels { try? await channel.closeFuture.get() }
    }
}

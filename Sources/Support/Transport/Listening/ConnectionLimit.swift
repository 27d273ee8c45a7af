package import NIOCore
import Synchronization

/// Keeps so many channels at a time: one more closes the oldest. Idle callers keep nobody out, and a busy one is done
/// long before it is the oldest.
package final class ChannelLimit: Sendable {
    private let limit: Int
    private let channels = Mutex<[any Channel]>([])

    package init(limit: Int) { self.limit = max(1, limit) }

    /// Channels that count now.
    package var count: Int { channels.withLock { $0.count } }

    /// Counts a channel until `remove`, or until it ends.
    package func add(_ channel: any Channel) {
        let oldest = channels.withLock { channels -> (any Channel)? in
            channels.append(channel)
            return channels.count > limit ? channels.removeFirst() : nil
        }
        oldest?.close(promise: nil)
        channel.closeFuture.whenComplete { _ in self.remove(channel) }
    }

    /// Lets a channel go on uncounted.
    package func remove(_ channel: any Channel) {
        channels.withLock { $0.removeAll { $0 === channel } }
    }
}

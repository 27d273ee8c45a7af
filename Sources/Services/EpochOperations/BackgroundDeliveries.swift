import KeyModel
import Synchronization

/// Runs the deliveries of epoch keys that nobody waits for, so that a silent non-voter delays no step of a turnover.
final class BackgroundDeliveries: Sendable {
    /// Only one delivery of a name is under way at a time, which bounds their number.
    struct Name: Hashable, Sendable {
        let placement: PlacementName
        let epoch: EpochNumber
        let replica: UInt64
    }

    private struct Delivery: Sendable {
        let name: Name
        let work: @Sendable () async -> Void
    }

    private let underWay = Mutex<Set<Name>>([])
    private let waiting: AsyncStream<Delivery>
    private let queue: AsyncStream<Delivery>.Continuation

    init() {
        let made = AsyncStream.makeStream(of: Delivery.self)
        waiting = made.stream
        queue = made.continuation
    }

    /// Does nothing while a delivery of this name is under way.
    func begin(_ name: Name, _ work: @escaping @Sendable () async -> Void) {
        guard underWay.withLock({ $0.insert(name).inserted }) else { return }
        queue.yield(Delivery(name: name, work: work))
    }

    /// Works until cancelled.
    func run() async {
        await withDiscardingTaskGroup { tasks in
            for await delivery in waiting {
                tasks.addTask { [self] in
                    await delivery.work()
                    underWay.withLock { _ = $0.remove(delivery.name) }
                }
            }
        }
    }
}

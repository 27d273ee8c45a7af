package import ServiceCore
import Synchronization

/// Bounds how many calls of a kind run at a time, in total and for each owner.
package final class ConcurrencyLimit: Sendable {
    /// Whom a call counts for.
    package enum Owner: Hashable, Sendable {
        case connection(UInt64)
        case flow(Flow)
        case principal(String)
    }

    /// Lets an owner with few calls exceed the total, so that no flood shuts it out.
    package struct Reserve: Sendable {
        let perOwner: Int
        let total: Int

        /// An owner with fewer than `perOwner` calls is served until `total` calls run.
        package init(perOwner: Int, total: Int) {
            self.perOwner = perOwner
            self.total = total
        }
    }

    private struct Counts {
        var total = 0
        var byOwner: [Owner: Int] = [:]
    }

    private let total: Int
    private let perOwner: Int
    private let reserve: Reserve?
    private let running = Mutex(Counts())

    package init(total: Int, perOwner: Int = .max, reserve: Reserve? = nil) {
        self.total = total
        self.perOwner = perOwner
        self.reserve = reserve
    }

    /// Counts a call, unless a bound is reached. Each call that was counted must be given to `end`.
    package func begin(for owner: Owner) -> Bool {
        running.withLock { running in
            let own = running.byOwner[owner] ?? 0
            let fitsTotal = running.total < total
            let fitsReserve = reserve.map { own < $0.perOwner && running.total < $0.total } ?? false
            guard own < perOwner, fitsTotal || fitsReserve else { return false }
            running.total += 1
            running.byOwner[owner] = own + 1
            return true
        }
    }

    /// Takes a call off the counts.
    package func end(for owner: Owner) {
        running.withLock { running in
            let own = running.byOwner[owner] ?? 1
            running.total -= 1
            running.byOwner[owner] = own > 1 ? own - 1 : nil
        }
    }
}

package import KeyModel
import NIOCore
package import ServiceCore
import Synchronization
import Telemetry

/// Admits the uses of keys by `FairWindows`. There is one for a node, because all event loops share the audit log.
package final class FairScheduler: Sendable {
    /// A call's place in the scheduler.
    package struct Ticket: Sendable {
        package fileprivate(set) var flow: Flow
        /// A hash of the principal and the tenant it names.
        fileprivate var claim: Int?
    }

    private struct Waiter: Sendable {
        var call: any IncomingCall
        var ticket: Ticket
        var run: @Sendable (Ticket, _ items: Int) -> Void
        var shed: @Sendable (KMSError) -> Void
    }

    private struct State {
        var windows: FairWindows<Waiter>
        /// The claims whose last call was allowed: naming a tenant is not enough to take up its window.
        var allowed: Set<Int> = []
    }

    private static let minimumFactor = 2
    /// A slow disk widens the windows by one item for so many nanoseconds of a sync, which a light tenant waits anyway.
    private static let syncTimePerItem: Int64 = 250_000
    private static let maximumClaims = 65_536
    private static let refusal = KMSError(.overloaded, "too many calls of this tenant are waiting at this node")

    private let factor: @Sendable () -> Int
    private let state: Mutex<State>
    private let heldCalls: Counter
    private let shedCalls: Counter

    /// - Parameter factor: that of the windows; it follows the audit log's disk if nil.
    init(recorder: CallRecorder, metrics: MetricsRegistry, factor: Int? = nil) {
        self.factor = { factor ?? max(Self.minimumFactor, Int(recorder.syncTime / Self.syncTimePerItem)) }
        state = Mutex(State(windows: FairWindows(factor: self.factor())))
        heldCalls = metrics.counter(MetricName.heldCalls, help: "Calls that waited for their tenant's window.")
        shedCalls = metrics.counter(
            MetricName.shedCalls, help: "Calls refused because too many of their tenant waited.")
    }

    /// Calls `run` on the call's loop, now or later, until all items are admitted. Every admitted item must be given
    /// back with `finish`. If the call cannot wait, `shed` answers it, also on its loop.
    package func submit(
        _ call: any IncomingCall, tenant: Flow?, items: Int, shed: @escaping @Sendable (KMSError) -> Void,
        run: @escaping @Sendable (Ticket, _ items: Int) -> Void
    ) {
        let principal = call.principal.hashValue
        let claim = tenant.map { $0.hashValue ^ principal }
        // A held call keeps its message, the decoded request and its stream.
        let bytes = 2 * call.requestBytes + 128 * items + 2048
        let now = monotonicNow()
        var ticket = Ticket(flow: .principal(principal), claim: claim)
        let admitted = state.withLock { state in
            if let tenant, let claim, state.allowed.contains(claim) { ticket.flow = tenant }
            let waiter = Waiter(call: call, ticket: ticket, run: run, shed: shed)
            return state.windows.request(items, bytes: bytes, of: ticket.flow, now: now, waiter: waiter)
        }
        guard let admitted else { return refuse(by: shed) }
        if admitted < items { heldCalls.add() }
        if admitted > 0 { run(ticket, admitted) }
    }

    /// Takes note of what the policies said about a call, for the flow of the caller's next one.
    package func learn(_ ticket: Ticket, isAllowed: Bool) {
        guard let claim = ticket.claim else { return }
        switch (ticket.flow, isAllowed) {
        case (.tenant, false):
            state.withLock { _ = $0.allowed.remove(claim) }
        case (.principal, true):
            state.withLock { state in
                if state.allowed.count >= Self.maximumClaims { state.allowed = [] }
                state.allowed.insert(claim)
            }
        default: break
        }
    }

    /// Gives back admitted items, from any thread. `reply` runs after they are counted, so that a caller's next call
    /// does not look like a second one, and before held calls go on.
    package func finish(_ items: [Flow: Int], reply: () -> Void) {
        let factor = factor()
        let now = monotonicNow()
        let turns = state.withLock { state in
            state.windows.factor = factor
            return items.flatMap {
                state.windows.finish($0.value, of: $0.key, now: now, isCancelled: \.call.isCancelled)
            }
        }
        reply()
        guard !turns.isEmpty else { return }
        // One task for each loop, so that its calls share a tick and a commit.
        for turns in Dictionary(grouping: turns, by: { ObjectIdentifier($0.waiter.call.eventLoop) }).values {
            turns.first?.waiter.call.eventLoop.execute {
                for (waiter, turn) in turns {
                    if case .run(let count) = turn {
                        waiter.run(waiter.ticket, count)
                    } else {
                        self.refuse(by: waiter.shed)
                    }
                }
            }
        }
    }

    func refuse(by shed: (KMSError) -> Void) {
        shedCalls.add()
        shed(Self.refusal)
    }
}

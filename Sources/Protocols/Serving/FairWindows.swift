import DequeModule
package import ServiceCore

/// Fair queueing by windows: how many items each flow may have between admission and the end of their audit commit.
///
/// Reordering would not help a light tenant, which waits for work that has begun: the loop's tick and the commit in
/// flight. So a flow's window is a multiple of what the lightest other steady tenant has outstanding. Calls are held
/// only while their flow has items in flight, so `finish` always comes for them and no timer is needed.
package struct FairWindows<Waiter: Sendable>: Sendable {
    /// What becomes of a call that was held.
    package enum Turn: Equatable, Sendable {
        /// So many of its items are admitted.
        case run(Int)
        case expired
    }

    private struct Held {
        var waiter: Waiter
        var items: Int
        var bytes: Int
        /// Nil once a part of the call has run.
        var expiry: UInt64?
    }

    private struct State {
        var queue = Deque<Held>()
        var inFlight = 0
        var outstanding = 0
        var heldBytes = 0
        /// The most items outstanding in this period, and in the last one that had any.
        var peak = 0
        var demand = 0
        /// Rises by one in a period in which a call began or ended, and falls by two in any other.
        var steadiness = 0
        var isActive = false
    }

    /// Nanoseconds.
    package static var period: UInt64 { 10_000_000 }
    /// Shorter than a client's attempt, so that no work begins for a caller that is about to give up.
    package static var longestWait: UInt64 { 500_000_000 }
    package static var maximumBytesOfFlow: Int { 32 << 20 }
    package static var maximumBytes: Int { 128 << 20 }
    /// The demand that is assumed of a tenant that is not steady, and for how long after its call.
    private static var rareDemand: Int { 256 }
    private static var rareMemory: UInt64 { 60_000_000_000 }
    private static var steady: Int { 4 }

    /// Items of a window for each item that the lightest other tenant has outstanding.
    package var factor: Int
    package private(set) var heldCalls = 0
    private var heldBytes = 0
    private var flows: [Flow: State] = [:]
    private var periodEnd: UInt64 = 0
    /// The two steady tenants with the least demand.
    private var lightest: [(flow: Flow, demand: Int)] = []
    private var lastTenant: Flow?
    private var sharedUntil: UInt64 = 0

    package init(factor: Int) { self.factor = factor }

    package var flowCount: Int { flows.count }

    /// Returns how many items may run now, and holds `waiter` for the rest. Nil if too much is held already.
    package mutating func request(_ items: Int, bytes: Int, of flow: Flow, now: UInt64, waiter: Waiter) -> Int? {
        if now >= periodEnd { endPeriod(now: now) }
        if case .tenant = flow, flow != lastTenant {
            if lastTenant != nil { sharedUntil = now + Self.rareMemory }
            lastTenant = flow
        }
        let window = window(of: flow, now: now)
        var state = flows.removeValue(forKey: flow) ?? State()
        defer { flows[flow] = state }
        let admitted = heldCalls > 0 && !state.queue.isEmpty ? 0 : max(0, min(items, window - state.inFlight))
        if admitted < items {
            guard state.heldBytes + bytes <= Self.maximumBytesOfFlow, heldBytes + bytes <= Self.maximumBytes else {
                return nil
            }
            let expiry = admitted == 0 ? now + Self.longestWait : nil
            state.queue.append(Held(waiter: waiter, items: items - admitted, bytes: bytes, expiry: expiry))
            state.heldBytes += bytes
            heldBytes += bytes
            heldCalls += 1
        }
        state.inFlight += admitted
        state.outstanding += items
        state.isActive = true
        state.peak = max(state.peak, state.outstanding)
        return admitted
    }

    /// Takes back admitted items, and returns the held calls whose turn it is now. Cancelled ones are dropped.
    package mutating func finish(
        _ items: Int, of flow: Flow, now: UInt64, isCancelled: (Waiter) -> Bool
    ) -> [(waiter: Waiter, turn: Turn)] {
        if now >= periodEnd { endPeriod(now: now) }
        let window = window(of: flow, now: now)
        guard var state = flows.removeValue(forKey: flow) else { return [] }
        defer { flows[flow] = state }
        state.inFlight -= items
        state.outstanding -= items
        state.isActive = true
        var turns: [(waiter: Waiter, turn: Turn)] = []
        while heldCalls > 0, state.inFlight < window, var held = state.queue.popFirst() {
            if isCancelled(held.waiter) {
                state.outstanding -= held.items
            } else if let expiry = held.expiry, expiry < now {
                state.outstanding -= held.items
                turns.append((held.waiter, .expired))
            } else {
                let admitted = min(held.items, window - state.inFlight)
                state.inFlight += admitted
                turns.append((held.waiter, .run(admitted)))
                held.items = held.items - admitted
                held.expiry = nil
                if held.items > 0 {
                    state.queue.prepend(held)
                    break
                }
            }
            state.heldBytes -= held.bytes
            heldBytes -= held.bytes
            heldCalls -= 1
        }
        return turns
    }

    private func window(of flow: Flow, now: UInt64) -> Int {
        if let other = lightest.first(where: { $0.flow != flow }) { return factor * min(other.demand, Self.rareDemand) }
        return flow == lastTenant && now >= sharedUntil ? .max : factor * Self.rareDemand
    }

    /// At low rates this runs for every call, so it allocates only when a flow ends.
    private mutating func endPeriod(now: UInt64) {
        let skipped = Int(min((now - periodEnd) / Self.period, 100))
        periodEnd = now + Self.period
        lightest.removeAll(keepingCapacity: true)
        var idle: [Flow] = []
        var index = flows.startIndex
        while index != flows.endIndex {
            var (flow, state) = flows[index]
            let change = (state.isActive ? 1 : -2) - (state.outstanding > 0 ? 0 : 2 * skipped)
            state.steadiness = max(0, min(2 * Self.steady, state.steadiness + change))
            if state.peak > 0 { state.demand = state.peak }
            state.peak = state.outstanding
            state.isActive = false
            flows.values[index] = state
            if state.steadiness == 0, state.outstanding == 0 { idle.append(flow) }
            if case .tenant = flow, state.steadiness >= Self.steady { keepIfLight(flow, demand: state.demand) }
            flows.formIndex(after: &index)
        }
        for flow in idle { flows[flow] = nil }
    }

    private mutating func keepIfLight(_ flow: Flow, demand: Int) {
        let place = lightest.firstIndex { demand < $0.demand } ?? lightest.count
        lightest.insert((flow, demand), at: place)
        if lightest.count > 2 { lightest.removeLast() }
    }
}

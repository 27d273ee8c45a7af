/// Limits second attempts beside slow ones to a small share of all calls, and a reserve for the moment when a node
/// falls silent under many calls.
///
/// Where all nodes are slow, second attempts make them slower: without a budget the load would double just then (gRPC
/// proposal A6, retry throttling). One that answers first is free, so nobody waits for one slow node among quick ones.
package struct HedgeBudget: Sendable {
    /// Calls that pay for one second attempt.
    static let callsPerHedge = 20

    private let limit: Int
    /// Counted in calls.
    private var balance: Int

    /// - Parameter reserve: second attempts that need no calls before them; no more than these are ever saved up.
    package init(reserve: Int) {
        limit = reserve * Self.callsPerHedge
        balance = limit
    }

    /// Counts a call.
    package mutating func earn() { balance = min(balance + 1, limit) }

    /// Takes one second attempt. False if there is none left.
    package mutating func spend() -> Bool {
        guard balance >= Self.callsPerHedge else { return false }
        balance -= Self.callsPerHedge
        return true
    }

    /// Gives back a second attempt that answered before the first one.
    package mutating func refund() { balance = min(balance + Self.callsPerHedge, limit) }
}

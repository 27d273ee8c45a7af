/// A database beside the federation. No fault of the federation changes it.
struct SimulatedDatabase {
    /// By name, with their `VALID UNTIL`.
    var accounts: [String: Int64] = [:]
    /// Every account that it has ever had and lost.
    var removed: Set<String> = []
    /// Counts the grants of its lock. A program whose number is not the latest has lost its session.
    var lock = 0
    /// Nil while the lock is free.
    var lockedUntil: UInt64?
    /// By account: the number of the history whose rows first showed its lease as pending.
    var pendingIn: [String: Int] = [:]
    /// By account: the number of the history for whose lease it was created.
    var createdIn: [String: Int] = [:]
    /// The history of the rows that were checked last; nil if they had no pending lease.
    var historyWithPendingLease: Int?
}

import KeyModel
package import KeyReplication

extension KeyView {
    /// How many ended leases have accounts that should have been removed long ago. Nil for a placement that has neither
    /// a database nor an ended lease. `now` is in milliseconds since 1970.
    package func overdueLeases(at now: Int64) -> Int? {
        let ended = resources(.all(.endedLease), limit: .max)
        guard !ended.isEmpty || resourceCount(of: .database) > 0 else { return nil }
        // Nothing removes the account of a row that cannot be read.
        return ended.count { AccountLease(stored: $0)?.isOverdue(at: now) ?? true }
    }
}

extension KeyStateMachine {
    /// The history that a recovery has lost may have activated a pending lease, given its password out and revoked it.
    /// Its account must therefore never be created. If the account exists, it is removed as one without a lease.
    static func forgetPendingLeases<Table: KeyTable>(in table: inout Table) {
        for lease in table.resources(of: .pendingLease) { table.removeResource(lease.id) }
    }
}

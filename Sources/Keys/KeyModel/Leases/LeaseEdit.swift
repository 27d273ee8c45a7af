/// What one step of a lease changes in the rows of a placement. The entry must require that the lease's row is still
/// the one that was read.
package struct LeaseEdit: Hashable, Sendable {
    /// A put, or without a body a delete.
    package struct Write: Hashable, Sendable {
        package let id: ResourceID
        package let body: [UInt8]?
    }

    package private(set) var writes: [Write] = []

    private init() {}

    /// Stores a new lease.
    package static func creating(_ lease: AccountLease) -> LeaseEdit {
        var edit = LeaseEdit()
        edit.put(lease)
        return edit
    }

    /// Gives an active lease a new end. Nil in any other state.
    package static func renewing(
        _ lease: AccountLease, until end: Int64, in engine: DatabaseRegistration.Engine, now: Int64
    ) -> LeaseEdit? {
        guard lease.state == .active else { return nil }
        var renewed = lease
        renewed.expiresAt = end
        renewed.renewedAt = now
        var edit = LeaseEdit()
        edit.put(renewed)
        if engine.enforcesExpiry { edit.writes.append(Write(id: lease.renewalID, body: [LeaseFields.format])) }
        return edit
    }

    /// Ends a lease, which then waits for the removal of its account. Nil if it has ended already.
    package static func ending(_ lease: AccountLease, because cause: AccountLease.Cause, now: Int64) -> LeaseEdit? {
        guard lease.state != .ended else { return nil }
        var ended = lease
        ended.state = .ended
        ended.verifier = ""
        ended.cause = cause
        ended.endedAt = min(now, lease.expiresAt)
        var edit = forgetting(lease)
        edit.put(ended)
        return edit
    }

    /// Deletes a lease, whatever has become of its account.
    package static func forgetting(_ lease: AccountLease) -> LeaseEdit {
        var edit = LeaseEdit()
        edit.delete(lease.rowID)
        if lease.state == .active { edit.delete(lease.renewalID) }
        return edit
    }

    /// Takes in the outcome of work. Nil if the lease has moved on since that work was given out.
    package static func confirming(_ outcome: DatabaseWork.Outcome, of work: DatabaseWork, now: Int64) -> LeaseEdit? {
        let lease = work.lease
        guard outcome.step == work.step, outcome.revision == lease.generation else { return nil }
        if outcome.hasFailed { return work.step == .create ? ending(lease, because: .creationFailed, now: now) : nil }
        var edit = LeaseEdit()
        switch work.step {
        case .create:
            var active = lease
            active.state = .active
            active.verifier = ""
            edit.delete(lease.rowID)
            edit.put(active)
        case .renew: edit.delete(lease.renewalID)
        case .remove: edit.delete(lease.rowID)
        }
        return edit
    }

    private mutating func put(_ lease: AccountLease) { writes.append(Write(id: lease.rowID, body: lease.body)) }
    private mutating func delete(_ id: ResourceID) { writes.append(Write(id: id, body: nil)) }
}

/// One step that a lease needs from its database.
package struct DatabaseWork: Hashable, Sendable {
    /// What is to be done with the account.
    package enum Step: Hashable, Sendable {
        case create, renew, remove
    }

    /// What `claviger-database` reports of a step.
    package struct Outcome: Hashable, Sendable {
        package let step: Step
        package let lease: LeaseID
        /// The generation of the lease from which the work was made.
        package let revision: UInt64
        /// Only a creation can fail for good.
        package let hasFailed: Bool

        package init(_ step: Step, of lease: LeaseID, revision: UInt64, hasFailed: Bool = false) {
            self.step = step
            self.lease = lease
            self.revision = revision
            self.hasFailed = hasFailed
        }
    }

    package let step: Step
    package let lease: AccountLease

    /// Nil if the account is as the lease wants it. `read` gives a resource of the rows that the lease is from.
    package init?(for lease: AccountLease, read: (ResourceID) -> Resource?) {
        switch lease.state {
        case .pending: step = .create
        case .ended: step = .remove
        case .active:
            guard read(lease.renewalID) != nil else { return nil }
            step = .renew
        }
        self.lease = lease
    }
}

/// The limits of databases and leases. Services enforce them, and `docs/reference/vault-api.md` lists them.
package enum LeaseLimits {
    /// In all states. Each node counts by its own replica, so the calls that are under way can exceed it.
    package static let leasesOfTenant = 10_000
    /// The leases of one database that ended because it did not answer, and that still wait for it.
    package static let unansweredOfDatabase = 500
    package static let databasesOfTenant = 64
    package static let rolesOfDatabase = 100
    /// 768 hours in seconds.
    package static let longestLife: UInt32 = 768 * 3600
    /// The leader ends a lease that is still pending after so many milliseconds. Its caller has given up long before,
    /// and the difference allows for dates that disagree.
    package static let longestPending = Milliseconds.minute
    /// A removal that is not confirmed after so many milliseconds is overdue.
    package static let removalGrace = Milliseconds.minute
    /// An edit reads up to four rows of a lease, and each row is a change of its entry.
    package static let leasesInEntry = ResourceLimits.changesInEntry / 4
}

extension ResourceKindNumber {
    /// The kind `database`, which is named by a `DatabasePath`.
    package static let database = ResourceKindNumber(42)
    /// The kind `pending-lease`. This kind and the next three are named by a `LeaseID`.
    package static let pendingLease = ResourceKindNumber(43)
    /// The kind `lease`.
    package static let activeLease = ResourceKindNumber(44)
    /// The kind `ended-lease`.
    package static let endedLease = ResourceKindNumber(45)
    /// The kind `lease-renewal`, which marks an active lease whose new end the database has not confirmed.
    package static let leaseRenewal = ResourceKindNumber(46)
}

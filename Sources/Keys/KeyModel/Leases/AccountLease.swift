import Bytes

/// The right of one database account to exist. Times are milliseconds since 1970.
///
/// Each state is a kind of resource, and a lease only moves forward through them. Leaving a state is therefore a
/// deletion, which a redo repeats.
package struct AccountLease: Hashable, Sendable {
    /// In the order in which a lease passes through them.
    package enum State: String, Hashable, Sendable, CaseIterable {
        /// The database has not confirmed the account, and nobody has been given its password.
        case pending
        case active
        /// The database has not confirmed the removal of the account.
        case ended

        package var kind: ResourceKindNumber {
            switch self {
            case .pending: .pendingLease
            case .active: .activeLease
            case .ended: .endedLease
            }
        }
    }

    /// Why a lease has ended. Callers read the raw values.
    package enum Cause: String, Hashable, Sendable, CaseIterable {
        case expired, revoked
        case tokenEnded = "token ended"
        /// The database has not confirmed the account in time.
        case notCreated = "not created"
        case creationFailed = "creation failed"
        case accountMissing = "account missing"

        /// What a row has for the cause. A running lease has zero there, so its end needs no room in any quota.
        var number: UInt8 {
            switch self {
            case .expired: 1
            case .revoked: 2
            case .tokenEnded: 3
            case .notCreated: 4
            case .creationFailed: 5
            case .accountMissing: 6
            }
        }

        static func numbered(_ number: UInt8) -> Cause? { allCases.first { $0.number == number } }
    }

    package let id: LeaseID
    package let tenant: TenantName
    /// The last part of the database's path.
    package let database: String
    package let account: String
    package let principal: String
    package let tokenAccessor: String
    package let createdAt: Int64
    package internal(set) var state = State.pending
    /// Only a pending lease has one, so nothing can create the account again later.
    package internal(set) var verifier: String
    package internal(set) var expiresAt: Int64
    /// Zero before the first renewal.
    package internal(set) var renewedAt: Int64 = 0
    /// Zero and nil unless the lease has ended.
    package internal(set) var endedAt: Int64 = 0
    package internal(set) var cause: Cause?
    /// Of the row that the lease was read from; zero for a new one.
    package private(set) var generation: UInt64 = 0

    /// A pending lease.
    package init(
        _ id: LeaseID, of tenant: TenantName, database: String, account: String, verifier: String, principal: String,
        tokenAccessor: String, createdAt: Int64, expiresAt: Int64
    ) {
        self.id = id
        self.tenant = tenant
        self.database = database
        self.account = account
        self.verifier = verifier
        self.principal = principal
        self.tokenAccessor = tokenAccessor
        self.createdAt = createdAt
        self.expiresAt = expiresAt
    }

    /// Nil for a resource of another kind, and for a row that no edit can have written.
    package init?(stored resource: Resource) {
        var reader = ByteReader(resource.body)
        guard let state = State.allCases.first(where: { $0.kind == resource.id.kind }),
            let id = LeaseID(resource.id.name), let tenant = resource.id.tenant, reader.expect([LeaseFields.format]),
            let database = LeaseFields.text(from: &reader), let account = LeaseFields.text(from: &reader),
            let verifier = LeaseFields.text(from: &reader), let principal = LeaseFields.text(from: &reader),
            let accessor = LeaseFields.text(from: &reader), let number = reader.integer(UInt8.self),
            let createdAt = LeaseFields.date(from: &reader), let expiresAt = LeaseFields.date(from: &reader),
            let renewedAt = LeaseFields.date(from: &reader), let endedAt = LeaseFields.date(from: &reader),
            reader.isAtEnd
        else { return nil }
        let cause = Cause.numbered(number)
        let hasFittingCause = state == .ended ? cause != nil : number == 0
        guard hasFittingCause, verifier.isEmpty == (state != .pending) else { return nil }
        self.init(
            id, of: tenant, database: database, account: account, verifier: verifier, principal: principal,
            tokenAccessor: accessor, createdAt: createdAt, expiresAt: expiresAt)
        self.state = state
        self.renewedAt = renewedAt
        self.endedAt = endedAt
        self.cause = cause
        generation = resource.generation
    }

    package var body: [UInt8] {
        var bytes = [LeaseFields.format]
        for text in [database, account, verifier, principal, tokenAccessor] { LeaseFields.append(text, to: &bytes) }
        bytes.append(cause?.number ?? 0)
        for date in [createdAt, expiresAt, renewedAt, endedAt] { bytes.append(bigEndian: date) }
        return bytes
    }

    /// The row of the lease in its present state.
    package var rowID: ResourceID { ResourceID(kind: state.kind, tenant: tenant, name: id.description) }
    package var renewalID: ResourceID { ResourceID(kind: .leaseRenewal, tenant: tenant, name: id.description) }

    /// Why the date alone ends the lease; nil if it does not, or if the lease has ended.
    package func lapse(at now: Int64) -> Cause? {
        switch state {
        case .pending: return min(expiresAt, createdAt + LeaseLimits.longestPending) <= now ? .notCreated : nil
        case .active: return expiresAt <= now ? .expired : nil
        case .ended: return nil
        }
    }

    /// Whether the account should have been removed long ago. That includes a lease which no leader could end in time.
    package func isOverdue(at now: Int64) -> Bool {
        (state == .ended ? endedAt : expiresAt) + LeaseLimits.removalGrace < now
    }
}

extension AccountLease {
    /// Throws `corruption` for a row that cannot be read, because the account of a lease that is skipped is removed.
    package static func reading(_ resource: Resource) throws(KMSError) -> AccountLease {
        guard let lease = AccountLease(stored: resource) else {
            throw KMSError(.corruption, "the body of a stored lease cannot be read")
        }
        return lease
    }

    /// The lease in whichever state it is. The states are read in their order, so a lease that moves is still found.
    package static func find(_ id: LeaseID, of tenant: TenantName, read: (ResourceID) -> Resource?) throws(KMSError)
        -> AccountLease?
    {
        for state in State.allCases {
            if let resource = read(ResourceID(kind: state.kind, tenant: tenant, name: id.description)) {
                return try reading(resource)
            }
        }
        return nil
    }
}

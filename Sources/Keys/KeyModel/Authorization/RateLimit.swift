/// How many calls one principal, tenant or key may have at each node.
package struct RateLimit: Hashable, Sendable {
    /// What calls are counted by.
    package enum Scope: String, Hashable, Sendable, CaseIterable {
        case principal, tenant, key
        /// A principal while its behaviour is flagged as an anomaly, besides its usual limit.
        case flagged
    }

    /// Most limits of one placement.
    package static let most = 4096
    private static let highestRate: UInt32 = 10_000_000

    package let scope: Scope
    /// A SPIFFE id, a tenant or a key's full name. Empty for the default, which each subject has for itself.
    package let subject: String
    /// Calls a second.
    package let rate: UInt32
    /// Calls that may come at once.
    package let burst: UInt32

    package init(scope: Scope, subject: String, rate: UInt32, burst: UInt32) {
        self.scope = scope
        self.subject = subject
        self.rate = rate
        self.burst = burst
    }

    func validate(in placement: PlacementName) throws(Refusal) {
        guard [rate, burst].allSatisfy((1...Self.highestRate).contains) else {
            throw Refusal(.rateOutOfRange, .number(UInt64(Self.highestRate)))
        }
        try Self.validate(subject, of: scope, in: placement)
    }

    /// Throws unless the subject is of this scope and placement.
    static func validate(_ subject: String, of scope: Scope, in placement: PlacementName) throws(Refusal) {
        guard !subject.isEmpty else { return }
        switch scope {
        case .principal, .flagged: try PrincipalPattern.checkExact(subject)
        case .tenant: _ = try TenantName(validating: subject)
        case .key:
            guard try KeyName(validating: subject).placement == placement else {
                throw Refusal(.limitOutsidePlacement, .placement(placement))
            }
        }
    }
}

/// The limits of a placement, indexed for the hot path. Immutable; made anew when a limit changes.
package final class RateLimits: Sendable {
    private struct Index<Subject: Hashable & Sendable>: Sendable {
        private var named: [Subject: RateLimit] = [:]
        private var fallback: RateLimit?

        init(_ limits: [RateLimit], of scope: RateLimit.Scope, subject: (String) -> Subject?) {
            for limit in limits where limit.scope == scope {
                if limit.subject.isEmpty {
                    fallback = limit
                } else if let name = subject(limit.subject) {
                    named[name] = limit
                }
            }
        }

        subscript(subject: Subject) -> RateLimit? { named[subject] ?? fallback }
    }

    package let all: [RateLimit]
    private let principals: Index<String>
    private let flagged: Index<String>
    private let tenants: Index<TenantName>
    private let keys: Index<KeyName>

    package init(_ limits: [RateLimit]) {
        all = limits
        principals = Index(limits, of: .principal) { $0 }
        flagged = Index(limits, of: .flagged) { $0 }
        tenants = Index(limits, of: .tenant) { try? TenantName($0) }
        keys = Index(limits, of: .key) { try? KeyName(parsing: $0) }
    }

    package var isEmpty: Bool { all.isEmpty }

    /// The principal's own limit, or else the default.
    package func limit(principal: String) -> RateLimit? { principals[principal] }
    /// The principal's own limit while it is flagged, or else the default.
    package func limit(flagged principal: String) -> RateLimit? { flagged[principal] }
    /// The tenant's own limit, or else the default.
    package func limit(tenant: TenantName) -> RateLimit? { tenants[tenant] }
    /// The key's own limit, or else the default.
    package func limit(key: KeyName) -> RateLimit? { keys[key] }
}

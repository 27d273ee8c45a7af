package import KeyModel

/// The partners of the placement, each with the authorities that count.
extension KeyView {
    /// Throws `invalidRequest` unless a partner can have this name. For a partner's trust domain, it gives the name.
    package func check(partnerName name: String) throws(KMSError) {
        do throws(KMSError) {
            try Partner.check(name: name)
        } catch {
            guard let meant = partner(ofTrustDomain: name) else { throw error }
            throw KMSError(
                .invalidRequest, "\(meant.trustDomain) is a trust domain: specify its partner's name, \(meant.name)")
        }
    }

    /// By name.
    package var partners: [Partner] {
        resources(.all(.partner), limit: .max).compactMap { partner(named: $0.id.name) }
    }

    /// Nil if the placement has no partner of this name.
    package func partner(named name: String) -> Partner? { Partner.named(name, read: resource) }

    /// The one partner that has this trust domain.
    package func partner(ofTrustDomain trustDomain: String) -> Partner? {
        Partner.of(trustDomain: trustDomain, read: resource)
    }

    /// The partner that vouches for a caller in this placement at a date.
    package func partner(vouchingFor caller: ForeignCaller, at now: Int64) -> Partner? {
        partner(ofTrustDomain: caller.trustDomain).flatMap { $0.vouches(for: caller, at: now) ? $0 : nil }
    }

    /// Differs whenever `partners` does, and decodes no row.
    package var partnerGenerations: [UInt64] {
        let count = resourceCount(of: .partner)
        guard count > 0 else { return [] }
        return resources(.all(.partner), limit: count).map(\.generation) + [UInt64(resourceCount(of: .partnerIndex))]
    }
}

extension KeyImage {
    /// By name.
    package var partners: [Partner] { Partner.all(among: resources) }
}

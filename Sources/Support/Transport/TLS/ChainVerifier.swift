/// The word of an authority of another trust domain on a caller's certificate.
package struct ForeignVoucher: Hashable, Sendable {
    package let trustDomain: String
    /// The keys of the authorities that have vouched for the certificate.
    package let authorities: [String]
    /// The jurisdiction that they are confined to, if any.
    package let jurisdiction: String?
    /// Digests by which the verifier remembers who has accepted the chain, and who has refused it.
    package let acceptances: Set<[UInt8]>
    package let refusals: Set<[UInt8]>

    package init(
        trustDomain: String, authorities: [String], jurisdiction: String?, acceptances: Set<[UInt8]>,
        refusals: Set<[UInt8]>
    ) {
        self.trustDomain = trustDomain
        self.authorities = authorities
        self.jurisdiction = jurisdiction
        self.acceptances = acceptances
        self.refusals = refusals
    }
}

/// Who stands behind a verified certificate.
enum VerifiedChain: Hashable, Sendable {
    /// An authority of the server's own credentials.
    case own
    case foreign(ForeignVoucher)
}

/// Verifies callers at a port that also serves other trust domains.
///
/// The library has one list of authorities for all names, and does not tell which of them stands behind a chain. A
/// foreign authority in that list could therefore issue our own names through an intermediate.
package protocol ChainVerifier: Sendable {
    /// False while no other trust domain is known. The TLS library then verifies callers. Runs on an event loop.
    var isInUse: Bool { get }

    /// The TLS library's own verdict on a caller's chain. A second verifier differs from it in many details, and would
    /// lock out callers that were admitted before the first other trust domain was known. Runs on an event loop.
    ///
    /// - Parameters:
    ///   - chain: all certificates that the caller has sent, in DER without gaps.
    ///   - anchors: the authorities of the server's credentials, each followed by its trust settings.
    func libraryTrusts(_ chain: [UInt8], under anchors: [UInt8]) -> Bool

    /// Nil unless an authority of the URI's trust domain vouches for the certificate now. Certificates are in DER.
    func voucher(for leaf: [UInt8], named uri: String, through intermediates: [[UInt8]]) async -> ForeignVoucher?

    /// Checks a connection with a `voucher` again after its handshake, before the credentials' own admission does.
    func admit(_ connection: SecuredConnection) throws(AdmissionRefusal)
}

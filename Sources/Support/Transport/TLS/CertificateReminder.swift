/// Decides when to warn that a certificate expires.
///
/// The first warning is due when a tenth of the validity period remains, but at most 30 days before its end. The next
/// one is due whenever the remaining time has halved, and the last one when the certificate has expired.
package struct CertificateReminder: Sendable {
    private static let maximumNoticeSeconds: Int64 = 30 * 86_400

    private var lastWarning: (term: CertificateTerm, remaining: Int64)?

    package init() {}

    /// Returns the remaining seconds if a warning is due, and nil otherwise. Zero means that the certificate expired.
    package mutating func due(_ term: CertificateTerm, at now: Int64 = CertificateTerm.now) -> Int64? {
        let remaining = max(0, term.ends - now)
        let remainingAtLastWarning = lastWarning?.term == term ? lastWarning?.remaining : nil
        let firstThreshold = min(Self.maximumNoticeSeconds, (term.ends - term.begins) / 10)
        let threshold = remainingAtLastWarning.map { $0 / 2 } ?? firstThreshold
        let hasJustExpired = remaining == 0 && remainingAtLastWarning != 0
        let expiresSoon = remaining > 0 && remaining <= threshold
        guard hasJustExpired || expiresSoon else { return nil }
        lastWarning = (term, remaining)
        return remaining
    }
}

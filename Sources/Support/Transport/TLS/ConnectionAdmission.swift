/// Checks a certificate beyond what TLS verifies. It runs once for each connection, so that it adds no cost to calls.
package protocol ConnectionAdmission: Sendable {
    /// Returns the jurisdiction that the other side is confined to, if any. Runs on the connection's event loop.
    func admit(_ connection: SecuredConnection) throws(AdmissionRefusal) -> String?
}

/// Why a certificate that TLS has verified is not accepted.
package struct AdmissionRefusal: Error, Hashable, Sendable {
    package let reason: String
    /// Whether every server would refuse the certificate. If not, a client tries another server.
    package let isFinal: Bool

    package init(_ reason: String, isFinal: Bool) {
        self.reason = reason
        self.isFinal = isFinal
    }
}

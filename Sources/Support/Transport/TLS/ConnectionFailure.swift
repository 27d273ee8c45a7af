import Addressing
import Files

/// Why there is no connection to another program: the address that was tried, and the cause.
///
/// The cause is derived from error codes and from the dates of certificates. The description is safe to log.
package struct ConnectionFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// `HOST:PORT`, or the path of a socket.
    package var address: String
    package var cause: Cause

    package init(address: String, cause: Cause) {
        self.address = address
        self.cause = cause
    }

    package var description: String { "\(address): \(cause)" }

    /// Formats `HOST:PORT`, with an IPv6 address in brackets.
    package static func address(_ host: String, _ port: Int) -> String {
        "\(HostPort(host: host, port: port))"
    }

    /// Describes several failures in one text, which groups the addresses that have the same cause.
    package static func summary(of failures: [ConnectionFailure]) -> String {
        var groups: [(cause: Cause, addresses: [String])] = []
        for failure in failures {
            if let index = groups.firstIndex(where: { $0.cause == failure.cause }) {
                if !groups[index].addresses.contains(failure.address) {
                    groups[index].addresses.append(failure.address)
                }
            } else {
                groups.append((failure.cause, [failure.address]))
            }
        }
        return groups.map { "\($0.addresses.joined(separator: ", ")): \($0.cause)" }.joined(separator: "; ")
    }
}

extension ConnectionFailure {
    /// What prevented a connection. "Own" refers to the side that reports it. Messages call the other side "it".
    package enum Cause: Error, Hashable, Sendable {
        // The network
        case refused
        case timedOut
        case hostUnknown
        case network(errno: Int32)
        /// The connection was made, but the other side did not respond in time.
        case silent
        /// The other side ended the connection without a reason.
        case closed

        // This side's certificate. `today` is the day by this machine's clock.
        case ownCertificateEnded(CertificateTerm, today: Int64)
        case ownCertificateNotBegun(CertificateTerm, today: Int64)
        case ownCertificateRefused(CertificateTerm, alert: UInt8)

        // The other side's certificate
        case certificateEnded(at: Int64, today: Int64)
        case certificateNotBegun(at: Int64, today: Int64)
        /// `file` holds the authorities that are trusted; empty if they came from no file.
        case authorityUnknown(file: String)
        /// All trusted authorities have expired.
        case authorityEnded(file: String, at: Int64, today: Int64)
        case certificateMissing
        /// The certificate does not have exactly one URI name.
        case certificateNameless
        case otherTrustDomain(identity: String, expected: String)
        case otherIdentity(String)
        /// TLS verified the certificate, but a `ConnectionAdmission` refused it.
        case notAdmitted(reason: String)
        /// A caller completed the handshake and disconnected without a request. It probably expects another server.
        case declined(by: String)

        // The protocol
        case notTLS
        case otherProtocol
        /// Any other TLS failure, with the library's error code.
        case handshake(code: UInt32)
    }
}

extension ConnectionFailure.Cause: CustomStringConvertible {
    package var description: String { networkText ?? ownCertificateText ?? otherCertificateText ?? protocolText }

    private var networkText: String? {
        switch self {
        case .refused: "nothing listens there"
        case .timedOut: "no answer in time"
        case .hostUnknown: "no address is known for this host name"
        case .network(let code): SystemError.phrase(for: code)
        case .silent: "it takes connections but says nothing"
        case .closed: "it ended the connection without a reason"
        default: nil
        }
    }

    private var ownCertificateText: String? {
        switch self {
        case .ownCertificateEnded(let term, let today):
            "\(term.name) expired on \(CertificateTerm.text(term.ends)); \(Self.clockText(today))"
        case .ownCertificateNotBegun(let term, let today):
            "\(term.name) begins only on \(CertificateTerm.text(term.begins)); \(Self.clockText(today))"
        case .ownCertificateRefused(let term, let alert):
            "it refuses \(term.name): \(Self.refusalText(alert: alert, term: term))"
        default: nil
        }
    }

    private var otherCertificateText: String? {
        switch self {
        case .certificateEnded(let end, let today):
            "its certificate expired on \(CertificateTerm.text(end)); \(Self.clockText(today))"
        case .certificateNotBegun(let begin, let today):
            "its certificate begins only on \(CertificateTerm.text(begin)); \(Self.clockText(today))"
        case .authorityUnknown(let file):
            "its certificate was not issued by \(file.isEmpty ? "a trusted authority" : "an authority in \(file)")"
        case .authorityEnded(let file, let end, let today):
            "\(file.isEmpty ? "the authorities" : file) expired on \(CertificateTerm.text(end)); "
                + Self.clockText(today)
        case .certificateMissing: "it shows no certificate"
        case .certificateNameless: "its certificate does not have exactly one URI name"
        case .otherTrustDomain(let identity, let expected):
            "it is \(identity), which is not of the trust domain \(expected)"
        case .otherIdentity(let identity): "it is \(identity), and not who was looked for"
        case .notAdmitted(let reason): reason
        case .declined(let identity):
            "\(identity) ended the connection before its first call: it may expect another node or trust domain"
        default: nil
        }
    }

    private var protocolText: String {
        switch self {
        case .notTLS: "it does not speak TLS: is the port right?"
        case .otherProtocol: "it speaks TLS but not this protocol: is the port right?"
        case .handshake(let code): "TLS failed with error \(code)"
        default: ""
        }
    }

    private static func clockText(_ today: Int64) -> String {
        "the clock here says \(CertificateTerm.text(today).prefix(10))"
    }

    /// Explains an alert that refuses a certificate (RFC 8446, section 6.2).
    private static func refusalText(alert: UInt8, term: CertificateTerm) -> String {
        switch alert {
        case TLSAlert.unknownAuthority, TLSAlert.decryptError: "it does not know the authority that issued it"
        case TLSAlert.certificateExpired:
            "out of date by its clock, though valid here until \(CertificateTerm.text(term.ends)): one clock is wrong"
        case TLSAlert.unsupportedCertificate: "it is not made for this use, see its extended key usage"
        case TLSAlert.certificateUnknown:
            "no authority that it trusts for this name vouches for it now, or its SPIFFE ID has no path, or its "
                + "extended key usage lacks clientAuth"
        case TLSAlert.certificateRevoked: "it is revoked"
        default: "TLS alert \(alert)"
        }
    }
}

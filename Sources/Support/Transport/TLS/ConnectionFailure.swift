import Addressing
import Files

/// Why there is no connection to another program: the address that was tried, and what was in the way.
///
/// Judged by error codes and by the dates of certificates. Safe to log.
package struct ConnectionFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// `HOST:PORT`, or the path of a socket.
    package var address: String
    package var cause: Cause

    package init(address: String, cause: Cause) {
        self.address = address
        self.cause = cause
    }

    package var description: String { "\(address): \(cause)" }

    /// `HOST:PORT`; an IPv6 address stands in brackets.
    package static func address(_ host: String, _ port: Int) -> String {
        "\(HostPort(host: host, port: port))"
    }

    /// One text for several, in which addresses with the same cause stand together.
    package static func summary(of failures: [ConnectionFailure]) -> String {
        var groups: [(cause: Cause, addresses: [String])] = []
        for failure in failures {
            if let place = groups.firstIndex(where: { $0.cause == failure.cause }) {
                if !groups[place].addresses.contains(failure.address) {
                    groups[place].addresses.append(failure.address)
                }
            } else {
                groups.append((failure.cause, [failure.address]))
            }
        }
        return groups.map { "\($0.addresses.joined(separator: ", ")): \($0.cause)" }.joined(separator: "; ")
    }
}

extension ConnectionFailure {
    /// What was in the way. "Own" is of the side that tells it; the other side is "it".
    package enum Cause: Error, Hashable, Sendable {
        // The way there
        case refused
        case timedOut
        case hostUnknown
        case network(errno: Int32)
        /// Connected, and then no answer in time.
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
        /// All authorities that are trusted have ended.
        case authorityEnded(file: String, at: Int64, today: Int64)
        case certificateMissing
        /// Not exactly one URI name.
        case certificateNameless
        case otherTrustDomain(identity: String, expected: String)
        case otherIdentity(String)
        /// Verified by TLS, and refused by a `ConnectionAdmission`.
        case notAdmitted(reason: String)
        /// A caller that got through TLS and then left without a word: it wants somebody else.
        case declined(by: String)

        // What speaks there
        case notTLS
        case otherProtocol
        /// Any other failure of TLS: the library's code for it.
        case handshake(code: UInt32)
    }
}

extension ConnectionFailure.Cause: CustomStringConvertible {
    package var description: String { way ?? own ?? other ?? protocolText }

    private var way: String? {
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

    private var own: String? {
        switch self {
        case .ownCertificateEnded(let term, let today):
            "\(term.name) ended on \(CertificateTerm.text(term.ends)); \(Self.clock(today))"
        case .ownCertificateNotBegun(let term, let today):
            "\(term.name) begins only on \(CertificateTerm.text(term.begins)); \(Self.clock(today))"
        case .ownCertificateRefused(let term, let alert):
            "it refuses \(term.name): \(Self.refusal(alert, term))"
        default: nil
        }
    }

    private var other: String? {
        switch self {
        case .certificateEnded(let end, let today):
            "its certificate ended on \(CertificateTerm.text(end)); \(Self.clock(today))"
        case .certificateNotBegun(let begin, let today):
            "its certificate begins only on \(CertificateTerm.text(begin)); \(Self.clock(today))"
        case .authorityUnknown(let file):
            "its certificate was not issued by \(file.isEmpty ? "a trusted authority" : "an authority in \(file)")"
        case .authorityEnded(let file, let end, let today):
            "\(file.isEmpty ? "the authorities" : file) ended on \(CertificateTerm.text(end)); \(Self.clock(today))"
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

    private static func clock(_ today: Int64) -> String {
        "the clock here says \(CertificateTerm.text(today).prefix(10))"
    }

    /// The alerts of RFC 8446, section 6.2, that speak of a certificate.
    private static func refusal(_ alert: UInt8, _ term: CertificateTerm) -> String {
        switch alert {
        case TLSAlert.unknownAuthority, TLSAlert.decryptError: "it does not know the authority that issued it"
        case TLSAlert.certificateExpired:
            "out of date by its clock, though valid here until \(CertificateTerm.text(term.ends)): one clock is wrong"
        case TLSAlert.unsupportedCertificate: "it is not made for this use, see its extended key usage"
        case TLSAlert.certificateRevoked: "it is revoked"
        default: "TLS alert \(alert)"
        }
    }
}

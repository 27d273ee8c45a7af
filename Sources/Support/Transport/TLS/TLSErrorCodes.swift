import NIOSSL

/// The TLS alerts that a diagnosis distinguishes (RFC 8446, section 6).
enum TLSAlert {
    static let badCertificate: UInt8 = 42
    static let unsupportedCertificate: UInt8 = 43
    static let certificateRevoked: UInt8 = 44
    static let certificateExpired: UInt8 = 45
    static let certificateUnknown: UInt8 = 46
    static let unknownAuthority: UInt8 = 48
    static let accessDenied: UInt8 = 49
    /// For a certificate, this alert means that the authority with its issuer's name did not sign it.
    static let decryptError: UInt8 = 51
    static let certificateRequired: UInt8 = 116
    static let noApplicationProtocol: UInt8 = 120

    /// The alerts with which the other side refuses a certificate.
    static let certificateRefusals: Set<UInt8> = [
        badCertificate, unsupportedCertificate, certificateRevoked, certificateExpired, certificateUnknown,
        unknownAuthority, accessDenied, decryptError, certificateRequired,
    ]
}

/// The error codes of a TLS failure. BoringSSL packs the library into the upper 8 bits of a code, and the reason into
/// the lower 12 bits (openssl/err.h).
package struct TLSErrorCodes: Hashable, Sendable {
    package private(set) var all: [UInt32] = []

    private enum Library {
        static let x509: UInt32 = 11
        static let ssl: UInt32 = 16
    }

    private enum SSLReason {
        static let certificateVerifyFailed: UInt32 = 125
        static let httpsProxyRequest: UInt32 = 155
        static let httpRequest: UInt32 = 156
        static let peerDidNotReturnACertificate: UInt32 = 192
        static let wrongVersionNumber: UInt32 = 247
        static let certificateAndPrivateKeyMismatch: UInt32 = 274
        /// A received alert is reported as its number plus 1000.
        static let alerts: Range<UInt32> = 1000..<1256
    }

    private enum X509Reason {
        static let keyTypeMismatch: UInt32 = 115
        static let keyValuesMismatch: UInt32 = 116
    }

    /// The list of codes is empty for an error that does not come from the TLS library.
    package init(_ error: any Error) {
        let inner: BoringSSLError? =
            switch error {
            case NIOSSLError.handshakeFailed(let inner), NIOSSLError.shutdownFailed(let inner): inner
            default: error as? BoringSSLError
            }
        switch inner {
        case .sslError(let stack), .unknownError(let stack): all = stack.compactMap(Self.number)
        default: break
        }
    }

    /// NIOSSL gives the number in its description only, which begins `Error: NUMBER`.
    private static func number(of error: BoringSSLInternalError) -> UInt32? {
        error.description.split(separator: " ", maxSplits: 2).dropFirst().first.flatMap { UInt32($0) }
    }

    private func reasons(of library: UInt32) -> [UInt32] { all.filter { $0 >> 24 == library }.map { $0 & 0xFFF } }

    private func hasAny(_ wanted: UInt32..., of library: UInt32) -> Bool {
        reasons(of: library).contains { wanted.contains($0) }
    }

    /// The alert that the other side sent before it closed the connection.
    var alert: UInt8? {
        let reason = reasons(of: Library.ssl).first { SSLReason.alerts.contains($0) }
        return reason.map { UInt8($0 - SSLReason.alerts.lowerBound) }
    }

    /// Whether this side could not verify the other side's certificate.
    var isCertificateRefused: Bool { hasAny(SSLReason.certificateVerifyFailed, of: Library.ssl) }

    /// Whether the other side presented no certificate.
    var isCertificateMissing: Bool { hasAny(SSLReason.peerDidNotReturnACertificate, of: Library.ssl) }

    /// Whether the received bytes are not a TLS record.
    var isNotTLS: Bool {
        hasAny(SSLReason.httpsProxyRequest, SSLReason.httpRequest, SSLReason.wrongVersionNumber, of: Library.ssl)
    }

    /// Whether the private key does not belong to the certificate.
    var isKeyMismatch: Bool {
        hasAny(SSLReason.certificateAndPrivateKeyMismatch, of: Library.ssl)
            || hasAny(X509Reason.keyTypeMismatch, X509Reason.keyValuesMismatch, of: Library.x509)
    }
}

import NIOSSL

/// Alerts of RFC 8446, section 6, that are told apart here.
enum TLSAlert {
    static let badCertificate: UInt8 = 42
    static let unsupportedCertificate: UInt8 = 43
    static let certificateRevoked: UInt8 = 44
    static let certificateExpired: UInt8 = 45
    static let certificateUnknown: UInt8 = 46
    static let unknownAuthority: UInt8 = 48
    static let accessDenied: UInt8 = 49
    /// Of a certificate: its signature is not that of the authority with the name of its issuer.
    static let decryptError: UInt8 = 51
    static let certificateRequired: UInt8 = 116
    static let noApplicationProtocol: UInt8 = 120

    /// Those by which a peer turns a certificate away.
    static let ofCertificates: Set<UInt8> = [
        badCertificate, unsupportedCertificate, certificateRevoked, certificateExpired, certificateUnknown,
        unknownAuthority, accessDenied, decryptError, certificateRequired,
    ]
}

/// The numbers of a failure of TLS, as BoringSSL packs them: the library in the upper eight bits, the reason in the
/// lower twelve (openssl/err.h).
package struct TLSErrorCodes: Hashable, Sendable {
    package private(set) var all: [UInt32] = []

    private static let ssl: UInt32 = 16
    private static let x509: UInt32 = 11

    /// Empty for anything that is no error of the TLS library.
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

    private var reasons: [UInt32] { all.filter { $0 >> 24 == Self.ssl }.map { $0 & 0xFFF } }

    /// What the other side said before it ended the connection: its alerts are the reasons from 1000 on.
    var alert: UInt8? { reasons.lazy.filter { (1000..<1256).contains($0) }.map { UInt8($0 - 1000) }.first }

    /// CERTIFICATE_VERIFY_FAILED
    var isCertificateRefused: Bool { reasons.contains(125) }

    /// PEER_DID_NOT_RETURN_A_CERTIFICATE
    var isCertificateMissing: Bool { reasons.contains(192) }

    /// HTTPS_PROXY_REQUEST, HTTP_REQUEST, WRONG_VERSION_NUMBER: the bytes are no TLS record.
    var isNoTLS: Bool { !Set(reasons).isDisjoint(with: [155, 156, 247]) }

    /// KEY_VALUES_MISMATCH or KEY_TYPE_MISMATCH of a certificate, or CERTIFICATE_AND_PRIVATE_KEY_MISMATCH
    var isForeignKey: Bool {
        reasons.contains(274) || all.contains { $0 >> 24 == Self.x509 && [115, 116].contains($0 & 0xFFF) }
    }
}

import NIOSSL
import TextArmor

/// Makes a certificate trusted regardless of its issuer (RFC 5280, section 6.1.1). Many operators receive only the
/// intermediate authority that issues their certificates, and not the root above it.
///
/// The TLS library accepts an anchor only if it is self-signed or has trust settings. OpenSSL's format `TRUSTED
/// CERTIFICATE` carries them: the certificate is followed by the uses that it is trusted for.
enum TrustAnchor {
    /// SEQUENCE { SEQUENCE { serverAuth, clientAuth } }
    private static let uses: [UInt8] =
        [0x30, 0x16, 0x30, 0x14]
        + [0x06, 0x08, 0x2B, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, 0x01]
        + [0x06, 0x08, 0x2B, 0x06, 0x01, 0x05, 0x05, 0x07, 0x03, 0x02]

    /// The certificate in DER, followed by its trust settings.
    static func bytes(of certificate: NIOSSLCertificate) throws -> [UInt8] { try certificate.toDERBytes() + uses }

    static func make(_ certificate: NIOSSLCertificate) throws -> NIOSSLCertificate {
        let pem = PEMBlock.text(label: "TRUSTED CERTIFICATE", bytes: try bytes(of: certificate))
        return try NIOSSLCertificate.fromPEMBytes(Array(pem.utf8)).first ?? certificate
    }
}

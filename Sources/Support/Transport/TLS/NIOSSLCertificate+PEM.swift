package import NIOSSL
import TextArmor

extension NIOSSLCertificate {
    /// Every certificate of a PEM text, also where it was concatenated from several files.
    package static func all(inPEM bytes: [UInt8]) throws -> [NIOSSLCertificate] {
        try fromPEMBytes(PEMText(bytes).normalized)
    }

    /// Whether a PEM text has a certificate, and none that is damaged.
    package static func isReadable(_ bytes: [UInt8]) -> Bool { (try? all(inPEM: bytes)) != nil }
}

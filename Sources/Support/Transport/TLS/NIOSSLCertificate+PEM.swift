import Files
package import NIOSSL

extension NIOSSLCertificate {
    /// Every certificate of a PEM text, also where it was concatenated from several files.
    package static func all(inPEM bytes: [UInt8]) throws -> [NIOSSLCertificate] {
        try fromPEMBytes(PEMBundle.separatingParts(of: bytes))
    }
}

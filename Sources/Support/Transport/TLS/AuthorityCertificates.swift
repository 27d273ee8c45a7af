import NIOSSL
import TextArmor

/// Reads the certificates of another trust domain's authorities, for programs without an X.509 parser of their own.
package enum AuthorityCertificates {
    /// Every certificate of a PEM text, in DER. An error names the first damaged line.
    package static func all(inPEM text: String) throws(TransportError) -> [[UInt8]] {
        if let all = try? NIOSSLCertificate.all(inPEM: Array(text.utf8)).map({ try $0.toDERBytes() }) { return all }
        let problem = "this is not a certificate in PEM"
        throw TransportError(PEMText(text).explaining(problem, isCertificate: NIOSSLCertificate.isReadable))
    }

    /// Whether the bytes are exactly one certificate in DER.
    package static func isCertificate(_ bytes: [UInt8]) -> Bool { (try? parse(bytes).toDERBytes()) == bytes }

    /// The trust domain of the certificate's SPIFFE ID; nil if it has none.
    package static func trustDomain(of certificate: [UInt8]) -> String? {
        let scheme = "spiffe://"
        guard let uri = (try? parse(certificate)).flatMap(PeerCertificate.uri), uri.hasPrefix(scheme) else {
            return nil
        }
        return String(uri.dropFirst(scheme.count).prefix { $0 != "/" })
    }

    static func parse(_ bytes: [UInt8]) throws -> NIOSSLCertificate {
        // The library traps at an empty buffer.
        guard !bytes.isEmpty else { throw TransportError("a certificate is empty") }
        return try NIOSSLCertificate(bytes: bytes, format: .der)
    }
}

extension TLSCredentials {
    /// Makes a client trust these authorities in place of its own. They are in DER, and messages call them `source`.
    package mutating func trust(only authorities: [[UInt8]], from source: String) throws(TransportError) {
        guard let roots = try? authorities.map(AuthorityCertificates.parse) else {
            throw TransportError("\(source): the certificate of an authority cannot be read")
        }
        trustRoots = roots
        trustSource = source
    }
}

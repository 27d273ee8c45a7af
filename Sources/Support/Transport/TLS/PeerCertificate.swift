package import NIOCore
package import NIOSSL

/// Reads the identity of the other side of a TLS connection, after the TLS library has verified its chain.
package enum PeerCertificate {
    /// The maximum length of a SPIFFE ID (SPIFFE-ID standard, section 2.3).
    private static let maximumURIBytes = 2048
    /// The search for a path grows quickly with their number, and anybody can ask for one.
    private static let maximumIntermediates = 3
    private static let maximumIntermediateBytes = 8 << 10

    /// The further certificates of a chain that nobody has verified, in DER, as far as they are within the limits.
    static func intermediates(of chain: [NIOSSLCertificate]) -> [[UInt8]] {
        let sent = chain.dropFirst().prefix(maximumIntermediates).compactMap { try? $0.toDERBytes() }
        return sent.filter { $0.count <= maximumIntermediateBytes }
    }

    /// Returns the only URI among a certificate's subject alternative names; names of other kinds are ignored. Returns
    /// nil if there is no URI, if there are several, or if the URI is too long or is not printable ASCII.
    package static func uri(of certificate: NIOSSLCertificate) -> String? {
        var found: String?
        for name in certificate._subjectAlternativeNames() where name.nameType == .uri {
            guard found == nil, name.contents.count <= maximumURIBytes else { return nil }
            guard name.contents.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else { return nil }
            found = String(decoding: name.contents, as: UTF8.self)
        }
        return found
    }

    /// Returns the other side's certificate after a TLS 1.3 handshake. Call it on the event loop.
    package static func leaf(in pipeline: ChannelPipeline) throws(ConnectionFailure.Cause) -> NIOSSLCertificate {
        guard let tls = try? pipeline.syncOperations.handler(type: NIOSSLHandler.self), tls.tlsVersion == .tlsv13 else {
            throw .otherProtocol
        }
        guard let certificate = tls.peerCertificate else { throw .certificateMissing }
        return certificate
    }

    /// Returns the only URI of the other side's certificate after a TLS 1.3 handshake. Call it on the event loop.
    package static func uri(in pipeline: ChannelPipeline) throws(ConnectionFailure.Cause) -> String {
        guard let uri = uri(of: try leaf(in: pipeline)) else { throw .certificateNameless }
        return uri
    }
}

import NIOCore
package import NIOSSL
import NIOTLS

/// Reads who a TLS peer is, after NIOSSL has checked its chain.
package enum PeerIdentity {
    /// Longest SPIFFE id (SPIFFE-ID standard, section 2.3).
    private static let longest = 2048

    /// The one URI subject alternative name of the leaf certificate; names of other kinds may stand beside it. Nil
    /// where there is none, several, an overlong or a non-ASCII one.
    package static func uri(of certificate: NIOSSLCertificate) -> String? {
        var found: String?
        for name in certificate._subjectAlternativeNames() where name.nameType == .uri {
            guard found == nil, name.contents.count <= longest else { return nil }
            guard name.contents.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else { return nil }
            found = String(decoding: name.contents, as: UTF8.self)
        }
        return found
    }

    /// Checks a finished handshake: TLS 1.3, `h2`, one URI name.
    static func check(_ pipeline: ChannelPipeline, negotiated: String?) throws(ConnectionFailure.Cause) -> String {
        guard negotiated == "h2", let handler = try? pipeline.syncOperations.handler(type: NIOSSLHandler.self),
            handler.tlsVersion == .tlsv13
        else { throw .otherProtocol }
        guard let certificate = handler.peerCertificate else { throw .certificateMissing }
        guard let uri = uri(of: certificate) else { throw .certificateNameless }
        return uri
    }
}

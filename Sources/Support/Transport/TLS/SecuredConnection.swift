package import NIOCore
import NIOSSL

/// A connection that has completed its TLS handshake, with the verified certificate of the other side.
package struct SecuredConnection: Sendable {
    /// The only URI name of the certificate.
    package let uri: String
    /// The certificate in DER.
    package let certificate: [UInt8]
    /// The SubjectPublicKeyInfo in DER, as the TLS library encodes the key that it has verified.
    package let publicKey: [UInt8]
    /// Nil unless an authority of another trust domain has vouched for the certificate.
    package internal(set) var voucher: ForeignVoucher?
    private let channel: any Channel

    /// Throws unless the other side has shown a certificate with exactly one URI name. Call it on the event loop.
    package init(_ channel: any Channel) throws(ConnectionFailure.Cause) {
        let leaf = try PeerCertificate.leaf(in: channel.pipeline)
        guard let uri = PeerCertificate.uri(of: leaf),
            let certificate = try? leaf.toDERBytes(),
            let publicKey = try? leaf.extractPublicKey().toSPKIBytes()
        else { throw .certificateNameless }
        self.uri = uri
        self.certificate = certificate
        self.publicKey = publicKey
        self.channel = channel
    }

    /// Runs `body` when the connection has closed.
    package func onClose(_ body: @escaping @Sendable () -> Void) { channel.closeFuture.whenComplete { _ in body() } }

    /// Closes the connection at once, without waiting for the other side.
    package func abort() {
        channel.eventLoop.execute { [channel] in channel.closeWithoutTLSShutdown() }
    }

    /// Closes the connection after its running requests. A connection between nodes closes at once.
    package func drain() {
        channel.eventLoop.execute { [channel] in channel.requestDrain() }
    }
}

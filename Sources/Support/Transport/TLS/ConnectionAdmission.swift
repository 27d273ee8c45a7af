package import NIOCore
import NIOSSL

/// Judges certificates beyond what TLS does, once for each connection, so that calls pay nothing for it.
package protocol ConnectionAdmission: Sendable {
    /// The jurisdiction that the other side is confined to, if any. Runs on the connection's event loop.
    func admit(_ connection: SecuredConnection) throws(AdmissionRefusal) -> String?
}

/// Why a certificate that TLS has verified is not accepted.
package struct AdmissionRefusal: Error, Hashable, Sendable {
    package let reason: String
    /// Whether every server would say the same. If not, a client asks another one.
    package let isFinal: Bool

    package init(_ reason: String, isFinal: Bool) {
        self.reason = reason
        self.isFinal = isFinal
    }
}

/// A connection whose handshake is over, with the certificate that the other side has proven to be its own.
package struct SecuredConnection: Sendable {
    package let uri: String
    /// In DER.
    package let certificate: [UInt8]
    /// SubjectPublicKeyInfo in DER, as the TLS library writes the key that it has checked.
    package let publicKey: [UInt8]
    private let channel: any Channel

    /// Nil without a certificate of one URI name. On the channel's loop.
    package init?(_ channel: any Channel) {
        guard let leaf = try? channel.pipeline.syncOperations.nioSSL_peerCertificate(),
            let uri = PeerIdentity.uri(of: leaf), let certificate = try? leaf.toDERBytes(),
            let publicKey = try? leaf.extractPublicKey().toSPKIBytes()
        else { return nil }
        (self.uri, self.certificate, self.publicKey, self.channel) = (uri, certificate, publicKey, channel)
    }

    /// Runs the body when the connection has ended.
    package func onClose(_ body: @escaping @Sendable () -> Void) { channel.closeFuture.whenComplete { _ in body() } }

    /// Closes below TLS, whose farewell would wait for the other side.
    package func abort() {
        channel.eventLoop.execute { [channel] in
            try? channel.pipeline.syncOperations.context(handlerType: NIOSSLHandler.self).close(promise: nil)
        }
    }

    /// Closes after the running calls, where the connection has calls.
    package func drain() {
        channel.eventLoop.execute { [channel] in
            guard let served = try? channel.pipeline.syncOperations.handler(type: ServerConnection.self) else {
                return abort()
            }
            served.drain()
        }
    }
}

/// Answers the calls of a connection that was not admitted: behind its handshake TLS has no way to say why.
struct RefusingService: UnaryService {
    let methods: [String]
    let refusal: AdmissionRefusal

    func handle(_ call: UnaryCall) {
        call.fail(GRPCStatus(refusal.isFinal ? .unauthenticated : .unavailable, refusal.reason, wasProcessed: false))
    }
}

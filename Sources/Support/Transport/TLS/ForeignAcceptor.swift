package import NIOCore
import NIOSSL
import Synchronization

/// The certificate of a caller that has proved to have its private key. Nobody has checked its issuer or its dates.
package struct PresentedCertificate: Hashable, Sendable {
    /// The certificate in DER.
    package let leaf: [UInt8]
    /// The further certificates that the caller has sent, in DER. A resumed session has none.
    package let intermediates: [[UInt8]]
    /// The SubjectPublicKeyInfo in DER, as the TLS library encodes the key that it has verified.
    package let publicKey: [UInt8]
    /// The only URI name that the certificate claims.
    package let uri: String?
    package let term: CertificateTerm
}

/// Runs the server's side of TLS 1.2 and 1.3 for callers that are not part of a federation. Every certificate passes,
/// even a self-signed one, so the protocol must decide who the caller is before it serves anything.
package final class ForeignAcceptor: Sendable {
    /// Adds a protocol's handlers to a secured channel, on its event loop. If it throws, the connection is closed.
    package typealias Install = @Sendable (any Channel, PresentedCertificate) throws -> Void

    private let handshakes: HandshakeLimit
    private let onRefusal: @Sendable (ConnectionFailure) -> Void
    private let currentContext: Mutex<TLSContext>

    /// - Parameter onRefusal: receives the reason why a caller got no connection. It runs on an event loop, and anybody
    ///   who reaches the port can trigger it at any rate.
    package init(
        credentials: TLSCredentials, handshakes: HandshakeLimit,
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void
    ) throws(TransportError) {
        currentContext = Mutex(try TLSContext(foreignServer: credentials))
        self.handshakes = handshakes
        self.onRefusal = onRefusal
    }

    /// Sets the certificate and key for new connections. Open connections are not affected.
    package func replaceCredentials(_ credentials: TLSCredentials) throws(TransportError) {
        let context = try TLSContext(foreignServer: credentials)
        currentContext.withLock { $0 = context }
    }

    /// Starts the handshake on an accepted channel. Call it from a listener's `Accept`.
    package func accept(_ channel: any Channel, install: @escaping Install) throws {
        let context = currentContext.withLock { $0 }
        let intermediates = NIOLoopBoundBox<[[UInt8]]>([], eventLoop: channel.eventLoop)
        let tls = NIOSSLServerHandler(
            context: context.ssl,
            customVerificationCallback: { chain, verdict in
                intermediates.value = PeerCertificate.intermediates(of: chain)
                verdict.succeed(.certificateVerified)
            })
        let gate = AcceptGate(on: channel, diagnosis: context.diagnosis, handshakes: handshakes, onRefusal: onRefusal) {
            channel, _ in
            try install(channel, Self.certificate(on: channel, intermediates: intermediates.value))
        }
        try channel.pipeline.syncOperations.addHandlers(tls, gate)
    }

    /// The library traps at a key that it cannot read, so the key is asked for only after the handshake has used it.
    private static func certificate(on channel: any Channel, intermediates: [[UInt8]]) throws -> PresentedCertificate {
        guard let leaf = try channel.pipeline.syncOperations.handler(type: NIOSSLHandler.self).peerCertificate else {
            throw ConnectionFailure.Cause.certificateMissing
        }
        return PresentedCertificate(
            leaf: try leaf.toDERBytes(), intermediates: intermediates,
            publicKey: try leaf.extractPublicKey().toSPKIBytes(), uri: PeerCertificate.uri(of: leaf),
            term: CertificateTerm(file: "", begins: Int64(leaf.notValidBefore), ends: Int64(leaf.notValidAfter)))
    }
}

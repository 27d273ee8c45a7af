package import NIOCore
import NIOSSL
import Synchronization

/// Who has completed a TLS handshake with a server.
package enum TLSCaller: Sendable {
    /// The caller has shown no certificate, and the server's credentials allow that.
    case anonymous
    /// The certificate is accepted. `jurisdiction` is the one that its authority is confined to, if any.
    case admitted(SecuredConnection, jurisdiction: String?)
    /// The server's `ConnectionAdmission` refuses the certificate. TLS cannot give a reason after its handshake, so the
    /// protocol answers every request with the refusal. The connection is aborted after one second.
    case refused(SecuredConnection, AdmissionRefusal)
}

/// Runs the server's side of TLS on accepted sockets, and hands each connection to a protocol once its caller is known.
package final class TLSAcceptor: Sendable {
    /// Adds a protocol's handlers to a secured channel, on its event loop. If it throws, the connection is closed.
    package typealias Install = @Sendable (any Channel, TLSCaller) throws -> Void

    /// How a server uses ALPN.
    package enum ApplicationProtocol: Sendable {
        /// A caller that does not negotiate this protocol is refused.
        case required(String)
        /// The protocol is offered, and a caller need not negotiate it.
        case offered(String)

        var name: String {
            switch self {
            case .required(let name), .offered(let name): name
            }
        }

        func accepts(negotiated: String?) -> Bool {
            guard case .required(let name) = self else { return true }
            return negotiated == name
        }
    }

    /// How long a caller whose certificate is not admitted has to send a request and read the reason.
    private static let refusedConnectionLifetime = TimeAmount.seconds(1)

    private let applicationProtocol: ApplicationProtocol
    private let handshakes: HandshakeLimit
    private let onRefusal: @Sendable (ConnectionFailure) -> Void
    private let verifier: (any ChainVerifier)?
    private let current = Mutex<(context: TLSContext, credentials: TLSCredentials)?>(nil)

    /// - Parameters:
    ///   - verifier: is no part of the credentials, so that ports which share those do not share foreign callers.
    ///   - onRefusal: receives the reason why a caller got no connection. It runs on an event loop, and anybody who
    ///     reaches the port can trigger it at any rate.
    package init(
        applicationProtocol: ApplicationProtocol, handshakes: HandshakeLimit, verifier: (any ChainVerifier)? = nil,
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void
    ) {
        self.applicationProtocol = applicationProtocol
        self.handshakes = handshakes
        self.verifier = verifier
        self.onRefusal = onRefusal
    }

    /// Sets the certificate, key and trust roots for new connections. Open connections are not affected.
    package func replaceCredentials(_ credentials: TLSCredentials) throws(TransportError) {
        let context = try TLSContext(server: credentials, protocols: [applicationProtocol.name])
        current.withLock { $0 = (context, credentials) }
    }

    /// Starts the handshake on an accepted channel. Call it from a listener's `Accept`.
    package func accept(_ channel: any Channel, install: @escaping Install) throws {
        guard let (context, credentials) = current.withLock({ $0 }) else { throw TransportError("no credentials") }
        let verified = NIOLoopBoundBox<VerifiedChain?>(nil, eventLoop: channel.eventLoop)
        let tls: NIOSSLServerHandler
        if let verifier, verifier.isInUse {
            tls = try handler(showing: credentials, asking: verifier, into: verified)
        } else {
            verified.value = .own
            tls = NIOSSLServerHandler(context: context.ssl)
        }
        let gate = AcceptGate(on: channel, diagnosis: context.diagnosis, handshakes: handshakes, onRefusal: onRefusal) {
            [self] channel, negotiated in
            guard applicationProtocol.accepts(negotiated: negotiated) else {
                throw ConnectionFailure.Cause.otherProtocol
            }
            try install(channel, identifyCaller(on: channel, verifiedAs: verified.value, under: context))
        }
        try channel.pipeline.syncOperations.addHandlers(tls, gate)
    }

    /// A resumed session skips verification, and brings no intermediates with which to make up for that. The keys of
    /// session tickets belong to a context, so each connection gets its own, and none of these sessions can be resumed.
    private func handler(
        showing credentials: TLSCredentials, asking verifier: any ChainVerifier,
        into verified: NIOLoopBoundBox<VerifiedChain?>
    ) throws -> NIOSSLServerHandler {
        let anchors = try credentials.trustRoots.flatMap(TrustAnchor.bytes)
        var credentials = credentials
        credentials.trustRoots = []
        return NIOSSLServerHandler(
            context: try credentials.serverContext(protocols: [applicationProtocol.name]),
            customVerificationCallback: { chain, verdict in
                guard let first = chain.first, let encoded = try? chain.map({ try $0.toDERBytes() }) else {
                    return verdict.succeed(.failed)
                }
                // Our own authorities are asked first, so that no other trust domain changes what their callers are.
                if verifier.libraryTrusts(encoded.flatMap { $0 }, under: anchors) {
                    verified.value = .own
                    return verdict.succeed(.certificateVerified)
                }
                guard let uri = PeerCertificate.uri(of: first) else { return verdict.succeed(.failed) }
                let intermediates = PeerCertificate.intermediates(of: chain)
                let search = verdict.futureResult.eventLoop.makeFutureWithTask {
                    await verifier.voucher(for: encoded[0], named: uri, through: intermediates)
                }
                search.whenComplete { result in
                    guard case .success(let voucher?) = result else { return verdict.succeed(.failed) }
                    verified.value = .foreign(voucher)
                    verdict.succeed(.certificateVerified)
                }
            })
    }

    private func identifyCaller(
        on channel: any Channel, verifiedAs chain: VerifiedChain?, under tls: TLSContext
    ) throws(ConnectionFailure.Cause) -> TLSCaller {
        var secured: SecuredConnection
        do throws(ConnectionFailure.Cause) {
            secured = try SecuredConnection(channel)
        } catch {
            guard error == .certificateMissing, tls.admitsAnonymous else { throw error }
            return .anonymous
        }
        guard let chain else { throw .notAdmitted(reason: "its certificate was not verified") }
        if case .foreign(let voucher) = chain { secured.voucher = voucher }
        let connection = secured
        do throws(AdmissionRefusal) {
            if connection.voucher != nil { try verifier?.admit(connection) }
            return .admitted(connection, jurisdiction: try tls.admission?.admit(connection))
        } catch {
            onRefusal(ConnectionFailure(from: channel.remoteAddress, cause: .notAdmitted(reason: error.reason)))
            channel.eventLoop.scheduleTask(in: Self.refusedConnectionLifetime) { connection.abort() }
            return .refused(connection, error)
        }
    }
}

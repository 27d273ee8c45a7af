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
    private let currentContext = Mutex<TLSContext?>(nil)

    /// - Parameter onRefusal: receives the reason why a caller got no connection. It runs on an event loop, and anybody
    ///   who reaches the port can trigger it at any rate.
    package init(
        applicationProtocol: ApplicationProtocol, handshakes: HandshakeLimit,
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void
    ) {
        self.applicationProtocol = applicationProtocol
        self.handshakes = handshakes
        self.onRefusal = onRefusal
    }

    /// Sets the certificate, key and trust roots for new connections. Open connections are not affected.
    package func replaceCredentials(_ credentials: TLSCredentials) throws(TransportError) {
        let context = try TLSContext(server: credentials, protocols: [applicationProtocol.name])
        currentContext.withLock { $0 = context }
    }

    /// Starts the handshake on an accepted channel. Call it from a listener's `Accept`.
    package func accept(_ channel: any Channel, install: @escaping Install) throws {
        guard let context = currentContext.withLock({ $0 }) else { throw TransportError("no credentials") }
        let gate = AcceptGate(on: channel, diagnosis: context.diagnosis, handshakes: handshakes, onRefusal: onRefusal) {
            [self] channel, negotiated in
            guard applicationProtocol.accepts(negotiated: negotiated) else {
                throw ConnectionFailure.Cause.otherProtocol
            }
            try install(channel, identifyCaller(on: channel, under: context))
        }
        try channel.pipeline.syncOperations.addHandlers(NIOSSLServerHandler(context: context.ssl), gate)
    }

    private func identifyCaller(
        on channel: any Channel, under tls: TLSContext
    ) throws(ConnectionFailure.Cause) -> TLSCaller {
        let connection: SecuredConnection
        do throws(ConnectionFailure.Cause) {
            connection = try SecuredConnection(channel)
        } catch {
            guard error == .certificateMissing, tls.admitsAnonymous else { throw error }
            return .anonymous
        }
        do throws(AdmissionRefusal) {
            return .admitted(connection, jurisdiction: try tls.admission?.admit(connection))
        } catch {
            onRefusal(ConnectionFailure(from: channel.remoteAddress, cause: .notAdmitted(reason: error.reason)))
            channel.eventLoop.scheduleTask(in: Self.refusedConnectionLifetime) { connection.abort() }
            return .refused(connection, error)
        }
    }
}

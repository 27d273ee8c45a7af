package import Logging
package import Transport

/// The way to the other nodes over mutual TLS 1.3.
///
/// Each node dials every peer of its address book and sends its consensus frames on the connection that it dialed;
/// calls travel on a second connection, dialed at the first call.
// SAFETY: as `EnginePeerNetwork`.
package final class TLSPeerNetwork: EnginePeerNetwork, @unchecked Sendable {
    private let tls: TLSTransport

    /// Throws `PeeringError.invalidConfiguration` for certificates, a hello or an address book that cannot work.
    ///
    /// - Parameter silence: while it lasts, nothing passes between this node and its peers.
    package init(
        configuration: PeeringConfiguration, identity: TLSIdentity, peers: [PeerAddress], silence: Silence? = nil,
        logger: Logger
    ) throws(PeeringError) {
        try PeerEngine.validate(configuration, peers: peers)
        tls = TLSTransport(timing: configuration.timing, contexts: try identity.contexts(), silence: silence)
        super.init(configuration: configuration, transport: tls, peers: peers, logger: logger)
    }

    /// New connections use this certificate; open ones stay. Throws `PeeringError.invalidConfiguration`.
    package func reload(identity: TLSIdentity) throws(PeeringError) { tls.reload(try identity.contexts()) }
}

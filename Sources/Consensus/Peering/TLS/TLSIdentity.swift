package import Transport

/// A node's certificate chain, its key, and the authorities that it trusts.
package struct TLSIdentity: Sendable {
    private let credentials: TLSCredentials

    /// The credentials that the node has for its callers, used towards its peers.
    package init(_ credentials: TLSCredentials) { self.credentials = credentials }

    /// Reads PEM texts; the key stays inside of the TLS library. Throws `PeeringError.invalidConfiguration`.
    package init(authorities: [UInt8], certificates: [UInt8], privateKey: [UInt8]) throws(PeeringError) {
        do {
            credentials = try TLSCredentials(caPEM: authorities, certificatePEM: certificates, keyPEM: privateKey)
        } catch {
            throw .invalidConfiguration(error.message)
        }
    }

    /// TLS 1.3 only, both sides with certificates, chains verified; who the peer is gets checked by name afterwards.
    func contexts() throws(PeeringError) -> TLSContexts {
        do {
            return TLSContexts(
                server: try TLSContext(server: credentials, protocols: []),
                client: try TLSContext(client: credentials, protocols: []))
        } catch {
            throw .invalidConfiguration(error.message)
        }
    }
}

/// The TLS settings for accepted and for dialed connections.
struct TLSContexts: Sendable {
    var server: TLSContext
    var client: TLSContext
}

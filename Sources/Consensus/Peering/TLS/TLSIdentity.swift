import NIOSSL
package import UnaryGRPC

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
                server: try credentials.serverContext(protocols: []),
                client: try credentials.clientContext(protocols: []), diagnosis: HandshakeDiagnosis(credentials),
                admission: credentials.admission)
        } catch {
            throw .invalidConfiguration(error.message)
        }
    }
}

/// The TLS settings of both sides, made once per identity, and what explains their failures.
struct TLSContexts: Sendable {
    var server: NIOSSLContext
    var client: NIOSSLContext
    var diagnosis: HandshakeDiagnosis
    var admission: (any ConnectionAdmission)?
}

package import NIOSSL

/// Credentials that are prepared for one side of TLS connections. A context is made once for each identity.
package struct TLSContext: Sendable {
    package let ssl: NIOSSLContext
    /// Explains the failures of connections that use this context.
    package let diagnosis: HandshakeDiagnosis
    package let admission: (any ConnectionAdmission)?
    let admitsAnonymous: Bool

    /// Prepares credentials for accepted connections. `protocols` are offered by ALPN.
    package init(server credentials: TLSCredentials, protocols: [String]) throws(TransportError) {
        self.init(credentials, ssl: try credentials.serverContext(protocols: protocols))
    }

    /// Prepares credentials for accepted connections of callers that are not part of a federation.
    init(foreignServer credentials: TLSCredentials) throws(TransportError) {
        self.init(credentials, ssl: try credentials.foreignServerContext())
    }

    /// Prepares credentials for connections that this process makes. `protocols` are offered by ALPN.
    package init(client credentials: TLSCredentials, protocols: [String]) throws(TransportError) {
        self.init(credentials, ssl: try credentials.clientContext(protocols: protocols))
    }

    /// Prepares credentials for connections to a server that is not part of a federation.
    package init(foreignClient credentials: TLSCredentials, protocols: [String]) throws(TransportError) {
        self.init(credentials, ssl: try credentials.foreignClientContext(protocols: protocols))
    }

    private init(_ credentials: TLSCredentials, ssl: NIOSSLContext) {
        self.ssl = ssl
        diagnosis = HandshakeDiagnosis(credentials)
        admission = credentials.admission
        admitsAnonymous = credentials.admitsAnonymous
    }
}

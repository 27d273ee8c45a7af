/// The ports that take bytes from others.
package enum HostilePort: String, CaseIterable, Sendable, Encodable {
    /// mTLS between nodes.
    case peer
    /// gRPC over mTLS for callers.
    case api
    /// Plain HTTP/1.1 for scrapers.
    case metrics
    /// gRPC over the unix socket of the Kubernetes plugin.
    case plugin
    /// HTTP/1.1 over TLS for callers without a certificate.
    case http
    /// The same port under a flood of wrong signatures and unknown access keys.
    case signatures
    /// The Vault API at that port, with malformed requests, false tokens and false logins.
    case vault
    /// TTLV over TLS, from a bound caller and from strangers.
    case kmip
    /// The unix socket of the PKCS #11 daemon, which the run starts.
    case pkcs11

    package var needsHTTPPort: Bool { [.http, .signatures, .vault].contains(self) }
    /// These need a feature level that a federation reaches only after all its nodes have run.
    package var needsAllNodes: Bool { needsHTTPPort || self == .kmip || self == .pkcs11 }
}

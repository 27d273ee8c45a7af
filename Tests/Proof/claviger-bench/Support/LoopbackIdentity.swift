import Files
import TestSupport

/// A certificate for 127.0.0.1 under an authority of its own, for the servers that Claviger is compared with and their
/// clients.
struct LoopbackIdentity: Sendable {
    static let uri = "spiffe://bench.local/server"

    let authority: String
    let certificate: String
    let key: String

    /// Writes the three files into the directory.
    init(in directory: String) throws {
        let issuer = try OpenSSLAuthority()
        let made = try issuer.identity("IP:127.0.0.1, URI:\(Self.uri)")
        (authority, certificate, key) = ("\(directory)/ca.pem", "\(directory)/cert.pem", "\(directory)/key.pem")
        for name in ["ca.pem", "cert.pem", "key.pem"] {
            try PrivateFile.write(try TextFile.read("\(made)/\(name)", limit: 1 << 16), to: "\(directory)/\(name)")
        }
        try issuer.remove()
    }
}

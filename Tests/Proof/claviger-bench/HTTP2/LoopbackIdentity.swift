import Files
import NIOSSL
import TestSupport

/// A certificate for 127.0.0.1 under an authority of its own, for the servers that Claviger is compared with and their
/// clients.
struct LoopbackIdentity: Sendable {
    let authority: String
    let certificate: String
    let key: String

    /// Writes the three files into the directory.
    init(in directory: String) throws {
        let issuer = try OpenSSLAuthority()
        let made = try issuer.identity("IP:127.0.0.1")
        (authority, certificate, key) = ("\(directory)/ca.pem", "\(directory)/cert.pem", "\(directory)/key.pem")
        for name in ["ca.pem", "cert.pem", "key.pem"] {
            try PrivateFile.write(try TextFile.read("\(made)/\(name)", limit: 1 << 16), to: "\(directory)/\(name)")
        }
        try issuer.remove()
    }

    /// Takes TLS 1.2 as well, beyond which etcd 3.4.23 does not go.
    func clientContext(showsCertificate: Bool) throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.applicationProtocols = ["h2"]
        configuration.trustRoots = .file(authority)
        if showsCertificate {
            configuration.certificateChain = try NIOSSLCertificate.fromPEMFile(certificate).map { .certificate($0) }
            configuration.privateKey = .privateKey(try NIOSSLPrivateKey(file: key, format: .pem))
        }
        return try NIOSSLContext(configuration: configuration)
    }
}

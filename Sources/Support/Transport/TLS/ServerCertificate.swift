package import Files
import FoundationEssentials
import NIOSSL

/// The certificate and the key of a server whose clients check its host name. Any authority may have issued it.
package struct ServerCertificate: Sendable {
    private let directory: String
    private let chain: [NIOSSLCertificate]
    private let privateKey: NIOSSLPrivateKey

    /// Throws unless the certificate is valid now and belongs to the key. An error names the file and its problem.
    package init(directory: String) throws(TransportError) {
        self.directory = directory
        let folder = CertificateFolder(directory)
        chain = try TLSCredentials.read(folder.certificatePath, expecting: "a certificate") {
            try NIOSSLCertificate.all(inPEM: $0)
        }
        privateKey = try TLSCredentials.read(folder.keyPath, expecting: "a private key without a passphrase") {
            try NIOSSLPrivateKey(bytes: $0, format: .pem)
        }
        let term = credentials.term
        let now = Int64(Date().timeIntervalSince1970)
        guard term.begins <= now, now < term.ends else {
            throw TransportError(
                "\(folder.certificatePath): the certificate is valid from \(CertificateTerm.text(term.begins)) to "
                    + "\(CertificateTerm.text(term.ends)): install a current one")
        }
        _ = try credentials.serverContext()
    }

    /// Reads the directory. `subject` is what news call the certificate.
    package static func follow(
        _ directory: String, as subject: String, report: @escaping FileNews.Report
    ) throws(TransportError) -> FollowedFiles<ServerCertificate> {
        try FollowedFiles(
            subject, at: { CertificateFolder(directory).pathsWithoutAuthority }, report: report,
            load: { () throws(TransportError) in try ServerCertificate(directory: directory) })
    }

    /// Credentials that accept callers without a certificate, and trust no authority.
    package var credentials: TLSCredentials {
        var credentials = TLSCredentials(trustRoots: [], chain: chain, privateKey: privateKey)
        credentials.directory = directory
        credentials.admitsAnonymous = true
        return credentials
    }
}

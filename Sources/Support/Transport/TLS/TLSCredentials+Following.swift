package import Files
import NIOSSL

extension TLSCredentials {
    /// Makes credentials with which a client follows the files.
    package init(following files: FollowedFiles<TLSCredentials>) {
        self = files.value
        self.files = files
    }

    /// Reads a client's identity directory. A replacement must be valid now, and its key must fit its certificate.
    ///
    /// - Parameters:
    ///   - others: the further files that `adjust` reads.
    ///   - adjust: completes the credentials each time that they are read.
    package static func follow(
        _ directory: String, and others: [String] = [], report: @escaping FileNews.Report,
        adjust: @escaping @Sendable (inout TLSCredentials) throws(TransportError) -> Void = { _ in }
    ) throws(TransportError) -> FollowedFiles<TLSCredentials> {
        try FollowedFiles(
            "identity", at: { CertificateFolder(directory).filePaths + others }, report: report,
            check: { credentials in
                if let problem = credentials.term.problem() { throw TransportError("\(problem)") }
                _ = try credentials.clientContext()
            },
            load: { () throws(TransportError) in
                var credentials = try TLSCredentials(directory: directory)
                try adjust(&credentials)
                return credentials
            })
    }

    /// The URI that the certificate names.
    package var name: String? { chain.first.flatMap { PeerCertificate.uri(of: $0) } }
}

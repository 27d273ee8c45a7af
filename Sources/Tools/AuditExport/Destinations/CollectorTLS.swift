import FileFollowing
import Files
import NIOCore
import NIOPosix
import NIOSSL
import TextArmor
import Transport

/// The files for TLS with a collector. They are looked at for each connection, so a renewal needs no restart.
package struct CollectorTLS {
    /// A PEM file; nil for the system's authorities.
    let authorities: String?
    /// A directory with a certificate and its key.
    let identity: String?
    private let files = FileMemory(report: FileNews.tell)

    package init(authorities: String?, identity: String?) {
        self.authorities = authorities
        self.identity = identity
    }

    /// Each context reads the system's authorities anew, if it uses them.
    func context() throws -> NIOSSLContext {
        let followed = try files.keep(["TLS"]) { [authorities, identity] in
            let folder = { @Sendable in identity.map { CertificateFolder($0).pathsWithoutAuthority } ?? [] }
            return try FollowedFiles(
                "TLS setting for the collector", at: { (authorities.map { [$0] } ?? []) + folder() },
                report: FileNews.tell, load: { try Self.configuration(authorities: authorities, identity: identity) })
        }
        return try NIOSSLContext(configuration: followed.value)
    }

    private static func configuration(authorities: String?, identity: String?) throws -> TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        if let authorities {
            configuration.trustRoots = .certificates(try Self.read(authorities, NIOSSLCertificate.fromPEMBytes))
        }
        guard let identity else { return configuration }
        let folder = CertificateFolder(identity)
        let chain = try Self.read(folder.certificatePath, NIOSSLCertificate.fromPEMBytes)
        configuration.certificateChain = chain.map { .certificate($0) }
        configuration.privateKey = .privateKey(
            try Self.read(folder.keyPath) { try NIOSSLPrivateKey(bytes: $0, format: .pem) })
        guard (try? NIOSSLContext(configuration: configuration)) != nil else {
            throw LocatedError(
                identity, "\(folder.keyName) is not the key of the first certificate in \(folder.certificateName)")
        }
        return configuration
    }

    private static func read<Content>(_ path: String, _ parse: ([UInt8]) throws -> Content) throws -> Content {
        let text = try PEMText(file: path)
        guard let content = try? parse(text.normalized) else {
            let problem = "is not a valid PEM file of the expected type"
            throw LocatedError(path, text.explaining(problem, isCertificate: NIOSSLCertificate.isReadable))
        }
        return content
    }
}

/// Words for what goes wrong with a connection to a collector.
enum ConnectionTrouble {
    static func isOfTLS(_ error: any Error) -> Bool {
        if case NIOSSLError.uncleanShutdown = error { return false }
        return error is NIOSSLError || error is BoringSSLError || error is NIOSSLExtraError
    }

    /// - Parameter option: the destination's option, such as `--syslog`, whose name its TLS options begin with.
    static func cause(of error: any Error, option: String) -> String {
        if isOfTLS(error) { return "TLS failed with this \(option)-ca and \(option)-identity: \(error)" }
        switch error {
        case let error as NIOConnectionError:
            return error.connectionErrors.first.map { cause(of: $0.error, option: option) }
                ?? "the host name does not resolve"
        case let error as IOError: return SystemError.phrase(for: error.errnoCode)
        default: return "\(error)"
        }
    }
}

import Files
import FoundationEssentials
import Glibc
import NIOCore
package import NIOSSL

/// What this side shows and whom it trusts.
package struct TLSCredentials: Sendable {
    package var trustRoots: [NIOSSLCertificate]
    package var chain: [NIOSSLCertificate]
    /// Nil for a client that shows nothing.
    package var privateKey: NIOSSLPrivateKey?
    /// Whether a server lets in clients without a certificate. One that is shown is verified all the same.
    package var admitsAnonymous = false
    /// Who has the last word on the certificates of callers and of other nodes.
    package var admission: (any ConnectionAdmission)?
    /// The files that these were read from. A client looks at them again whenever it connects, so that a renewed
    /// identity needs no restart; nil: the same credentials for ever.
    package var files: IdentityFiles?
    /// The identity directory, for messages. Nil: none.
    package var directory: String?

    package init(trustRoots: [NIOSSLCertificate], chain: [NIOSSLCertificate], privateKey: NIOSSLPrivateKey) {
        self.trustRoots = trustRoots
        self.chain = chain
        self.privateKey = privateKey
    }

    /// Reads `ca.pem`, `cert.pem` and `key.pem` of an identity directory. Throws which file cannot be used, and why.
    package init(directory: String) throws(TransportError) {
        files = IdentityFiles(directory: directory)
        self.directory = directory
        trustRoots = try Self.read("\(directory)/ca.pem", "a certificate") { try NIOSSLCertificate.fromPEMBytes($0) }
        chain = try Self.read("\(directory)/cert.pem", "a certificate") { try NIOSSLCertificate.fromPEMBytes($0) }
        privateKey = try Self.read("\(directory)/key.pem", "a private key without a passphrase") {
            try NIOSSLPrivateKey(bytes: $0, format: .pem)
        }
        guard let leaf = chain.first, PeerIdentity.uri(of: leaf) != nil else {
            throw TransportError("\(directory)/cert.pem: \(ConnectionFailure.Cause.certificateNameless)")
        }
    }

    private static func read<Content>(
        _ path: String, _ kind: String, _ body: ([UInt8]) throws -> Content
    ) throws(TransportError) -> Content {
        guard access(path, R_OK) == 0 else {
            throw TransportError("\(path): cannot be read: \(SystemError.phrase(for: errno))")
        }
        do {
            let bytes = Array(try Data(contentsOf: URL(filePath: path)))
            // The parser passes over a line that does not begin with "-----BEGIN", and so over a byte-order mark and
            // the certificate behind it. Comments between certificates may be in any encoding.
            let text = try? TextFile.decode(bytes, source: path, droppingMark: true)
            return try body(text.map { Array($0.utf8) } ?? bytes)
        } catch {
            throw TransportError("\(path): this is not \(kind) in PEM")
        }
    }

    /// The same from PEM text.
    package init(caPEM: [UInt8], certificatePEM: [UInt8], keyPEM: [UInt8]) throws(TransportError) {
        do {
            trustRoots = try NIOSSLCertificate.fromPEMBytes(caPEM)
            chain = try NIOSSLCertificate.fromPEMBytes(certificatePEM)
            privateKey = try NIOSSLPrivateKey(bytes: keyPEM, format: .pem)
        } catch {
            throw TransportError("cannot parse the identity: \(error)")
        }
    }

    /// For a client that has no certificate yet.
    package init(anonymousTrusting caPEM: [UInt8]) throws(TransportError) {
        chain = []
        do {
            trustRoots = try NIOSSLCertificate.fromPEMBytes(caPEM)
        } catch {
            throw TransportError("cannot parse the authority: \(error)")
        }
    }

    /// When the certificate begins and ends.
    package var term: CertificateTerm {
        CertificateTerm(
            file: directory.map { "\($0)/cert.pem" } ?? "", begins: chain.first.map { Int64($0.notValidBefore) } ?? 0,
            ends: chain.first.map { Int64($0.notValidAfter) } ?? .max)
    }

    /// For accepted connections: TLS 1.3, and a certificate of a trusted authority is required. `protocols` are offered
    /// by ALPN.
    package func serverContext(protocols: [String] = ["h2"]) throws(TransportError) -> NIOSSLContext {
        guard let privateKey else { throw TransportError("a server needs a certificate") }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(privateKey))
        configuration.certificateVerification = admitsAnonymous ? .optionalVerification : .noHostnameVerification
        return try context(&configuration, protocols)
    }

    /// The same for connections that this side makes.
    package func clientContext(protocols: [String] = ["h2"]) throws(TransportError) -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateChain = chain.map { .certificate($0) }
        configuration.privateKey = privateKey.map { .privateKey($0) }
        // Names are ours (one URI), so the chain is checked here and the name after the handshake.
        configuration.certificateVerification = .noHostnameVerification
        return try context(&configuration, protocols)
    }

    /// Every key that authorities put into certificates; the library leaves the last two out unless told.
    private static let signatures: [SignatureAlgorithm] = [
        .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384,
        .rsaPkcs1Sha384, .rsaPssRsaeSha512, .rsaPkcs1Sha512, .ecdsaSecp521R1Sha512, .ed25519,
    ]

    private func context(
        _ configuration: inout TLSConfiguration, _ protocols: [String]
    ) throws(TransportError) -> NIOSSLContext {
        configuration.minimumTLSVersion = .tlsv13
        configuration.verifySignatureAlgorithms = Self.signatures
        configuration.applicationProtocols = protocols
        do {
            configuration.trustRoots = .certificates(try trustRoots.map(TrustAnchor.make))
            return try NIOSSLContext(configuration: configuration)
        } catch {
            // The key was read before: what the library cannot load here does not fit.
            var isForeignKey = TLSErrorCodes(error).isForeignKey
            if case NIOSSLError.failedToLoadPrivateKey = error { isForeignKey = true }
            let place = directory.map { "\($0)/key.pem: " } ?? ""
            throw TransportError(
                isForeignKey ? "\(place)the key does not belong to the certificate" : "cannot set up TLS: \(error)")
        }
    }
}

/// The state of the three files of an identity directory: another inode, size or time means other content.
package struct IdentityFiles: Hashable, Sendable {
    package let directory: String
    private var marks: [[Int]]

    /// Nil while a file is missing or cannot be looked at, as in the middle of a renewal.
    package init?(directory: String) {
        self.directory = directory
        marks = []
        for name in ["ca.pem", "cert.pem", "key.pem"] {
            var seen = stat()
            guard stat("\(directory)/\(name)", &seen) == 0 else { return nil }
            marks.append([
                Int(seen.st_dev), Int(seen.st_ino), Int(seen.st_size), seen.st_mtim.tv_sec, seen.st_mtim.tv_nsec,
            ])
        }
    }
}

package import Files
import FoundationEssentials
import Glibc
import NIOCore
package import NIOSSL
import TextArmor

/// The certificate chain and key that this process presents, and the authorities that it trusts.
package struct TLSCredentials: Sendable {
    package var trustRoots: [NIOSSLCertificate]
    package var chain: [NIOSSLCertificate]
    /// Nil for a client without a certificate.
    package var privateKey: NIOSSLPrivateKey?
    /// Whether a server accepts clients without a certificate. A certificate that is presented is still verified.
    package var admitsAnonymous = false
    /// Checks the certificates of callers and of other nodes after TLS has verified them.
    package var admission: (any ConnectionAdmission)?
    /// The files that a client follows. Nil means that the credentials never change.
    package var files: FollowedFiles<TLSCredentials>?
    /// The identity directory that messages name, if there is one.
    package var directory: String? {
        get { folder?.path }
        set { folder = newValue.map(CertificateFolder.init) }
    }
    private(set) var folder: CertificateFolder?
    /// Where the trust roots come from, if they are not those of the identity directory.
    var trustSource: String?

    package init(trustRoots: [NIOSSLCertificate], chain: [NIOSSLCertificate], privateKey: NIOSSLPrivateKey) {
        self.trustRoots = trustRoots
        self.chain = chain
        self.privateKey = privateKey
    }

    /// Reads the three files of an identity directory. An error names the file and its problem.
    package init(directory: String) throws(TransportError) {
        let folder = CertificateFolder(directory)
        self.folder = folder
        trustRoots = try Self.read(folder.authorityPath, expecting: "a certificate") {
            try NIOSSLCertificate.all(inPEM: $0)
        }
        chain = try Self.read(folder.certificatePath, expecting: "a certificate") {
            try NIOSSLCertificate.all(inPEM: $0)
        }
        privateKey = try Self.read(folder.keyPath, expecting: "a private key without a passphrase") {
            try NIOSSLPrivateKey(bytes: $0, format: .pem)
        }
        guard let leaf = chain.first, PeerCertificate.uri(of: leaf) != nil else {
            throw TransportError("\(folder.certificatePath): \(ConnectionFailure.Cause.certificateNameless)")
        }
    }

    static func read<Content>(
        _ path: String, expecting kind: String, parse: ([UInt8]) throws -> Content
    ) throws(TransportError) -> Content {
        guard access(path, R_OK) == 0 else {
            throw TransportError("\(path): cannot be read: \(SystemError.phrase(for: errno))")
        }
        guard let bytes = try? Array(Data(contentsOf: URL(filePath: path))) else {
            throw TransportError("\(path): this is not \(kind) in PEM")
        }
        // Decoding may fail, because comments between certificates can have any encoding.
        let text = try? TextFile.decode(bytes, source: path)
        return try PEMText(text.map { Array($0.utf8) } ?? bytes, name: path).parsed(as: kind, parse)
    }

    /// Reads the authorities of a PEM file. An error names the file and its problem.
    package static func authorities(inFile path: String) throws(TransportError) -> [NIOSSLCertificate] {
        try read(path, expecting: "a certificate") { try NIOSSLCertificate.all(inPEM: $0).map(TrustAnchor.make) }
    }

    /// Parses credentials from PEM texts.
    package init(caPEM: [UInt8], certificatePEM: [UInt8], keyPEM: [UInt8]) throws(TransportError) {
        do {
            trustRoots = try NIOSSLCertificate.all(inPEM: caPEM)
            chain = try NIOSSLCertificate.all(inPEM: certificatePEM)
            privateKey = try NIOSSLPrivateKey(bytes: keyPEM, format: .pem)
        } catch {
            throw TransportError("cannot parse the identity: \(error)")
        }
    }

    /// Makes credentials for a client that has no certificate yet. Errors name `source` as where its trust comes from.
    package init(anonymousTrusting caPEM: [UInt8], from source: String? = nil) throws(TransportError) {
        chain = []
        trustSource = source
        do {
            trustRoots = try NIOSSLCertificate.all(inPEM: caPEM)
        } catch {
            throw TransportError("cannot parse the authority: \(error)")
        }
    }

    /// The validity period of the certificate.
    package var term: CertificateTerm {
        CertificateTerm(
            file: folder?.certificatePath ?? "", begins: chain.first.map { Int64($0.notValidBefore) } ?? 0,
            ends: chain.first.map { Int64($0.notValidAfter) } ?? .max)
    }

    /// Makes the settings for accepted connections. They require TLS 1.3 and, unless `admitsAnonymous` is set, a
    /// certificate from a trusted authority. `protocols` are offered by ALPN.
    package func serverContext(protocols: [String] = ["h2"]) throws(TransportError) -> NIOSSLContext {
        guard let privateKey else { throw TransportError("a server needs a certificate") }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(privateKey))
        configuration.certificateVerification = admitsAnonymous ? .optionalVerification : .noHostnameVerification
        return try makeContext(&configuration, protocols: protocols)
    }

    /// Makes the settings for a server whose callers are not part of a federation. Appliances offer nothing newer than
    /// TLS 1.2, which is accepted with forward secrecy and authenticated encryption. A caller must show a certificate.
    func foreignServerContext() throws(TransportError) -> NIOSSLContext {
        guard let privateKey else { throw TransportError("a server needs a certificate") }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(privateKey))
        configuration.certificateVerification = .noHostnameVerification
        configuration.cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
        return try makeContext(&configuration, protocols: [], minimumVersion: .tlsv12)
    }

    /// Makes the settings for connections that this process makes. `protocols` are offered by ALPN.
    package func clientContext(protocols: [String] = ["h2"]) throws(TransportError) -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateChain = chain.map { .certificate($0) }
        configuration.privateKey = privateKey.map { .privateKey($0) }
        // An identity is a URI and not a host name, so the name is checked after the handshake.
        configuration.certificateVerification = .noHostnameVerification
        return try makeContext(&configuration, protocols: protocols)
    }

    /// Makes the settings for connections to a server that is not part of a federation. Its certificate must name the
    /// host. TLS 1.2 is accepted, because etcd 3.4 offers nothing newer.
    package func foreignClientContext(protocols: [String]) throws(TransportError) -> NIOSSLContext {
        try foreignClientContext(protocols: protocols, verification: .fullVerification)
    }

    func foreignClientContext(protocols: [String], verification: CertificateVerification) throws(TransportError)
        -> NIOSSLContext
    {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateVerification = verification
        configuration.certificateChain = chain.map { .certificate($0) }
        configuration.privateKey = privateKey.map { .privateKey($0) }
        // With an RSA certificate, PyKMIP offers no other cipher that the library has. It is the last choice.
        configuration.cipherSuites += ":ECDHE-RSA-AES128-SHA256"
        return try makeContext(&configuration, protocols: protocols, minimumVersion: .tlsv12, mayTrustSystem: true)
    }

    /// The algorithms for every kind of key that authorities certify. The library omits the last two by default.
    private static let signatureAlgorithms: [SignatureAlgorithm] = [
        .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384,
        .rsaPkcs1Sha384, .rsaPssRsaeSha512, .rsaPkcs1Sha512, .ecdsaSecp521R1Sha512, .ed25519,
    ]

    private func makeContext(
        _ configuration: inout TLSConfiguration, protocols: [String], minimumVersion: TLSVersion = .tlsv13,
        mayTrustSystem: Bool = false
    ) throws(TransportError) -> NIOSSLContext {
        configuration.minimumTLSVersion = minimumVersion
        configuration.verifySignatureAlgorithms = Self.signatureAlgorithms
        configuration.applicationProtocols = protocols
        do {
            let trustsSystem = mayTrustSystem && trustRoots.isEmpty
            configuration.trustRoots = trustsSystem ? .default : .certificates(try trustRoots.map(TrustAnchor.make))
            return try NIOSSLContext(configuration: configuration)
        } catch NIOSSLError.failedToLoadCertificate {
            let prefix = folder.map { "\($0.certificatePath): " } ?? ""
            throw TransportError(
                "\(prefix)TLS cannot use this certificate: install the one that was issued for the key, and not its "
                    + "authority's")
        } catch {
            // The key was already parsed, so a failure to load it means that it does not match the certificate.
            var isKeyMismatch = TLSErrorCodes(error).isKeyMismatch
            if case NIOSSLError.failedToLoadPrivateKey = error { isKeyMismatch = true }
            let prefix = folder.map { "\($0.keyPath): " } ?? ""
            throw TransportError(
                isKeyMismatch ? "\(prefix)the key does not belong to the certificate" : "cannot set up TLS: \(error)")
        }
    }
}

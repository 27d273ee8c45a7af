import Crypto
package import Files
import FoundationEssentials
import Glibc
import SwiftASN1
package import Topology
package import X509

/// How an identity gets its certificates while its private key stays where it was made.
extension IdentityDirectory {
    /// A key that has no certificate yet.
    package var pendingKeyPath: String { "\(path)/pending-key.pem" }

    /// A certificate request (PKCS #10) in PEM, for a new key. Until `install` each is for the same key, so that
    /// one whose answer was lost can be repeated. With `keepingKey`, it is for the present key if there is one.
    package func request(for identity: SPIFFEID, keepingKey: Bool = false) throws(LocatedError) -> String {
        try checkMayChange()
        try PrivateFile.makeDirectory(path)
        let file = keepingKey && TextFile.exists(keyPath) ? keyPath : pendingKeyPath
        if !TextFile.exists(file) {
            try PrivateFile.write(P256.Signing.PrivateKey().pemRepresentation + "\n", to: file)
        }
        let key = try Self.key(at: file).key
        do {
            let names = try Certificate.Extensions {
                SubjectAlternativeNames([.uniformResourceIdentifier(identity.uri)])
            }
            let subject = try DistinguishedName { CommonName(String((identity.segments.last ?? "").prefix(64))) }
            return try CertificateSigningRequest(
                version: .v1, subject: subject, privateKey: key,
                attributes: .init([.init(ExtensionRequest(extensions: names))])
            ).serializeAsPEM().pemString + "\n"
        } catch {
            throw LocatedError(path, "the certificate request could not be created: \(error)")
        }
    }

    /// Takes a certificate for the pending or the present key, with the authorities to trust from now on.
    ///
    /// For the present key the files fit together after every step, so a crash leaves the old identity or the new one.
    /// A pending key stays until all is in place: the same call completes what a crash has left.
    @discardableResult
    package func install(
        _ leaf: Certificate, trusting bundle: TrustBundle, source: String
    ) throws(LocatedError) -> CertificateSummary {
        try checkMayChange()
        return try DirectoryMutex.hold(path) { () throws(LocatedError) in
            let summary = CertificateSummary(leaf)
            guard let identity = summary.identity, !summary.isAuthority else {
                throw LocatedError(
                    source, "the first certificate belongs to neither a node nor a caller" + summary.remarkOnURIs)
            }
            if let present = try? self.summary().identity, present != identity {
                throw LocatedError(
                    source, "the certificate is for \(identity), but \(path) contains the identity \(present)")
            }
            let chain = CertificatePath(leaf: leaf, intermediates: [], authorities: bundle.certificates)
            if let problem = summary.problem() ?? chain.issuerProblem(at: Date(), authorityPath: source) {
                throw LocatedError(source, problem)
            }
            let pending = try? Self.key(at: pendingKeyPath)
            let newKey = pending?.key.publicKey == leaf.publicKey ? pending?.text : nil
            guard newKey != nil || (try? Self.key(at: keyPath))?.key.publicKey == leaf.publicKey else {
                throw LocatedError(source, "the certificate matches no key in \(path)")
            }
            try write((try? TrustBundle(path: authorityPath)).map(bundle.adding) ?? bundle)
            let certificate = PrivateFile.Draft(try CertificateFile.pem([leaf]), at: certificatePath, mode: 0o644)
            try PrivateFile.write((newKey.map { [.init($0, at: keyPath)] } ?? []) + [certificate], replacing: true)
            try write(bundle)
            if newKey != nil, unlink(pendingKeyPath) != 0 {
                throw LocatedError(pendingKeyPath, "cannot be removed: \(SystemError.phrase)")
            }
            return summary
        }
    }

    /// Changes `ca.pem`, unless the identity's own authority would go. Returns what is trusted then.
    @discardableResult
    package func changeTrust(_ change: (TrustBundle) -> TrustBundle) throws(LocatedError) -> TrustBundle {
        try DirectoryMutex.hold(path) { () throws(LocatedError) in
            let chain = try CertificateFile.read(certificatePath)
            let bundle = change(try TrustBundle(path: authorityPath))
            guard chain.contains(where: { bundle.issuer(of: $0) != nil }) else {
                throw LocatedError(
                    authorityPath,
                    "would no longer contain the authority that issued \(certificatePath); renew that certificate first"
                )
            }
            try write(bundle)
            return bundle
        }
    }

    /// Leaves a file alone that says the same: plugins connect anew whenever one changes.
    private func write(_ bundle: TrustBundle) throws(LocatedError) {
        guard (try? TrustBundle(path: authorityPath)) != bundle else { return }
        try checkMayChange()
        try PrivateFile.write(try bundle.pem(), to: authorityPath, mode: 0o644, replacing: true)
    }

    private static func key(at path: String) throws(LocatedError) -> (text: String, key: Certificate.PrivateKey) {
        let text = try TextFile.read(path, limit: CertificateFile.limit, droppingMark: true)
        let key = try CertificateFile.privateKey(text, path: path) { try Certificate.PrivateKey(pemDocument: $0) }
        return (text, key)
    }
}

/// Lets writers of a directory take turns, across processes (flock(2)).
package enum DirectoryMutex {
    /// Waits for its turn, and runs the body.
    package static func hold<Result>(
        _ path: String, _ body: () throws(LocatedError) -> Result
    ) throws(LocatedError) -> Result {
        let directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { throw LocatedError(path, "cannot be opened: \(SystemError.phrase)") }
        defer { close(directory) }
        while flock(directory, LOCK_EX) != 0 {
            guard errno == EINTR else { throw LocatedError(path, "cannot be locked: \(SystemError.phrase)") }
        }
        return try body()
    }
}

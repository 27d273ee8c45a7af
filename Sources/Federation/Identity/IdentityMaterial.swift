import Bytes
import Crypto
package import Files
package import FoundationEssentials
package import Topology
package import X509

/// The three files of an identity directory as they were at one moment. Prints as a digest, never as its key.
package struct IdentityMaterial: Sendable, CustomStringConvertible, CustomReflectable {
    package let directory: IdentityDirectory
    /// PEM texts: the authorities, the certificate with its intermediates, the key.
    package let authorities: String
    package let certificates: String
    package let privateKey: String

    /// Reads the files; says nothing yet about whether they fit together.
    package init(reading directory: IdentityDirectory) throws(LocatedError) {
        self.directory = directory
        authorities = try TextFile.read(directory.authorityPath, limit: CertificateFile.limit, droppingMark: true)
        certificates = try TextFile.read(directory.certificatePath, limit: CertificateFile.limit, droppingMark: true)
        privateKey = try TextFile.read(directory.keyPath, limit: CertificateFile.limit, droppingMark: true)
    }

    /// Tells one content from another: SHA-256 over the three.
    package var fingerprint: [UInt8] {
        var hasher = SHA256()
        for text in [authorities, certificates, privateKey] {
            let part = SHA256.hash(data: Array(text.utf8))
            part.withUnsafeBytes { hasher.update(bufferPointer: $0) }
        }
        return Array(hasher.finalize())
    }

    package var description: String { "identity \(Hexadecimal.encode(Array(fingerprint.prefix(8))))" }
    package var customMirror: Mirror { Mirror(self, children: ["description": description]) }

    /// The certificate without its intermediates.
    package func leaf() throws(LocatedError) -> Certificate {
        try CertificateFile.all(certificates, path: directory.certificatePath)[0]
    }

    /// The authorities.
    package func bundle() throws(LocatedError) -> TrustBundle {
        try TrustBundle(pem: authorities, path: directory.authorityPath)
    }

    /// Throws if peers would not believe the certificate's authority about a node under these jurisdictions.
    package func checkScope(under jurisdictions: [String]) throws(LocatedError) {
        let leaf = try leaf()
        let bundle = try bundle()
        let uri = CertificateSummary(leaf).identity?.uri ?? ""
        let problem = bundle.scope(behind: bundle.issuer(of: leaf)).problem(vouchingFor: uri) { _ in jurisdictions }
        if let problem { throw LocatedError(directory.certificatePath, problem) }
    }

    /// What the certificate says, if it is of `expected`, in its time, of one of the authorities, and the key's. Files
    /// that are replaced one after the other fail here until all three are there.
    package func check(expecting expected: SPIFFEID, now: Date = Date()) throws(LocatedError) -> CertificateSummary {
        let chain = try CertificateFile.all(certificates, path: directory.certificatePath)
        let leaf = chain[0]
        let summary = CertificateSummary(leaf)
        guard summary.identity == expected else {
            throw LocatedError(
                directory.certificatePath,
                "the certificate is for \(summary.identity?.uri ?? "nobody"), not for \(expected.uri)"
                    + summary.remarkOnURIs)
        }
        if let problem = summary.problem(at: now) { throw LocatedError(directory.certificatePath, problem) }
        let path = CertificatePath(
            leaf: leaf, intermediates: Array(chain.dropFirst()),
            authorities: try CertificateFile.all(authorities, path: directory.authorityPath))
        if let problem = path.problem(at: now, authorityPath: directory.authorityPath) {
            throw LocatedError(directory.certificatePath, problem)
        }
        let key = try CertificateFile.privateKey(privateKey, path: directory.keyPath) {
            try Certificate.PrivateKey(pemDocument: $0)
        }
        guard key.publicKey == leaf.publicKey else {
            throw LocatedError(directory.keyPath, "the key does not belong to \(directory.certificatePath)")
        }
        return summary
    }
}

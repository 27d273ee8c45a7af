import Crypto
package import Files
package import FoundationEssentials
package import Identity
import SwiftASN1
package import Topology
package import X509

/// The authority that names a federation's nodes and callers. Its key signs certificates and nothing else.
///
/// Keys are P-256. Every issued certificate has exactly one URI SAN, the SPIFFE ID (X509-SVID standard, section 2).
package struct CertificateAuthority: Sendable, CustomStringConvertible {
    package let trustDomain: String
    package let certificate: Certificate
    /// This authority, then those above it that its file has, then the others of the federation.
    package let bundle: TrustBundle
    private let key: P256.Signing.PrivateKey

    /// How long before its making a certificate begins to be valid: for machines whose clocks are behind.
    private static let backdating: TimeInterval = 15 * 60
    private static let day: TimeInterval = 24 * 3600
    private static let authorityDays = 3650

    package var scope: AuthorityScope { bundle.anchors[0].scope }
    package var description: String { "certificate authority of \(trustDomain)" }

    private init(
        trustDomain: String, certificate: Certificate, others: [Certificate] = [], key: P256.Signing.PrivateKey
    ) {
        self.trustDomain = trustDomain
        self.certificate = certificate
        bundle = TrustBundle([certificate] + others)
        self.key = key
    }

    /// Makes a new authority that is valid for ten years.
    package static func create(trustDomain: String, scope: AuthorityScope = .federation, now: Date = Date())
        throws(LocatedError) -> CertificateAuthority
    {
        guard SPIFFEID.isTrustDomain(trustDomain) else {
            throw LocatedError(
                "",
                "'\(trustDomain)' is not a valid trust domain: use only a-z, 0-9, '.', '-' and '_'"
                    + SPIFFEID.advice(onTrustDomain: trustDomain))
        }
        let key = P256.Signing.PrivateKey()
        let publicKey = Certificate.PublicKey(key.publicKey)
        let identity = SPIFFEID.authority(trustDomain: trustDomain)
        return try signing("the authority's certificate") {
            let name = try Self.name("Claviger CA \(trustDomain)", unit: scope.unit)
            let certificate = try Certificate(
                version: .v3, serialNumber: Self.serialNumber(), publicKey: publicKey,
                notValidBefore: now - backdating, notValidAfter: now + TimeInterval(authorityDays) * day,
                issuer: name, subject: name, signatureAlgorithm: .ecdsaWithSHA256,
                extensions: try Certificate.Extensions {
                    Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
                    Critical(KeyUsage(keyCertSign: true, cRLSign: true))
                    SubjectKeyIdentifier(hash: publicKey)
                    SubjectAlternativeNames([.uniformResourceIdentifier(identity.uri)])
                },
                issuerPrivateKey: Certificate.PrivateKey(key))
            return CertificateAuthority(trustDomain: trustDomain, certificate: certificate, key: key)
        }
    }

    /// Issues a key and a certificate for servers and clients. The certificate never outlives the authority's own.
    ///
    /// - Parameter days: 1…3650.
    package func issue(
        _ identity: SPIFFEID, hostNames: HostNames = .none, days: Int = 365, now: Date = Date()
    ) throws(LocatedError) -> IssuedIdentity {
        let key = P256.Signing.PrivateKey()
        let leaf = try sign(
            Certificate.PublicKey(key.publicKey), as: identity, hostNames: hostNames, days: days, now: now)
        return IssuedIdentity(
            identity: identity, authorityPEM: try bundle(for: identity).pem(),
            certificatePEM: try CertificateFile.pem([leaf]), keyPEM: Self.pem(key))
    }

    /// Throws for a name that is not this authority's to give.
    package func checkMayIssue(_ identity: SPIFFEID) throws(LocatedError) {
        guard identity.trustDomain == trustDomain else {
            throw LocatedError("", "\(identity) is not in this authority's trust domain \(trustDomain)")
        }
        guard !identity.segments.isEmpty else {
            throw LocatedError("", "\(identity) is the authority's own identity; add a path")
        }
        guard scope != .nobody, scope != .callers || identity.nodeName == nil else {
            throw LocatedError("", "an authority for \(scope) cannot vouch for \(identity)")
        }
    }

    /// Issues a certificate for a key that somebody else holds.
    package func sign(
        _ publicKey: Certificate.PublicKey, as identity: SPIFFEID, hostNames: HostNames = .none, days: Int,
        now: Date = Date()
    ) throws(LocatedError) -> Certificate {
        try checkMayIssue(identity)
        guard (1...Self.authorityDays).contains(days) else {
            throw LocatedError("", "a lifetime of \(days) days is not in the range 1 to \(Self.authorityDays)")
        }
        let end = min(now + TimeInterval(days) * Self.day, certificate.notValidAfter)
        guard end > now else { throw LocatedError("", "the \(self) has expired") }
        let last = identity.segments.last ?? ""
        let hosts = hostNames.keepingCommonName(identity.nodeName)
        return try Self.signing("the certificate of \(identity)") {
            try Certificate(
                version: .v3, serialNumber: Self.serialNumber(), publicKey: publicKey,
                notValidBefore: now - Self.backdating, notValidAfter: end,
                issuer: certificate.subject, subject: try Self.name(last), signatureAlgorithm: .ecdsaWithSHA256,
                extensions: try Certificate.Extensions {
                    Critical(BasicConstraints.notCertificateAuthority)
                    Critical(KeyUsage(digitalSignature: true))
                    try ExtendedKeyUsage([.serverAuth, .clientAuth])
                    SubjectKeyIdentifier(hash: publicKey)
                    AuthorityKeyIdentifier(keyIdentifier: try self.keyIdentifier)
                    SubjectAlternativeNames([.uniformResourceIdentifier(identity.uri)] + hosts.generalNames)
                },
                issuerPrivateKey: Certificate.PrivateKey(self.key))
        }
    }

    /// Writes `ca.pem` and `ca-key.pem` into a directory, made with mode 0700 if absent: both or none. Refuses to
    /// overwrite.
    package func save(to directory: String) throws(LocatedError) {
        let pem = try CertificateFile.pem([certificate])
        try PrivateFile.makeDirectory(directory)
        try PrivateFile.write([
            .init(Self.pem(key), at: "\(directory)/ca-key.pem"), .init(pem, at: "\(directory)/ca.pem", mode: 0o644),
        ])
    }

    /// The authority's own id for its key, which verifiers compare: others compute it in their own way, or leave it out
    /// (RFC 5280, section 4.2.1.2).
    private var keyIdentifier: ArraySlice<UInt8> {
        get throws {
            try certificate.extensions.subjectKeyIdentifier?.keyIdentifier
                ?? SubjectKeyIdentifier(hash: certificate.publicKey).keyIdentifier
        }
    }

    /// 126 random bits: positive, and with 16 octets below the 20 that a serial number may have (RFC 5280, section
    /// 4.1.2.2).
    private static func serialNumber() -> Certificate.SerialNumber {
        var generator = SystemRandomNumberGenerator()
        var bytes = (0..<16).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
        bytes[0] = bytes[0] & 0x7F | 0x40
        return Certificate.SerialNumber(bytes: bytes)
    }

    /// The files that `load` reads.
    package static func filePaths(in directory: String) -> [String] {
        ["\(directory)/ca.pem", "\(directory)/ca-key.pem", trustedPath(in: directory)]
    }

    /// Reads `ca.pem` and `ca-key.pem`, and checks that they belong together. Authorities above this one may follow it
    /// in `ca.pem`.
    package static func load(from directory: String) throws(LocatedError) -> CertificateAuthority {
        let path = "\(directory)/ca.pem"
        let keyPath = "\(directory)/ca-key.pem"
        let chain = try CertificateFile.all(try TextFile.read(path, limit: CertificateFile.limit), path: path)
        let certificate = chain[0]
        let keyText = try TextFile.read(keyPath, limit: CertificateFile.limit)
        let key = try CertificateFile.privateKey(keyText, path: keyPath, expecting: "a P-256 private key") {
            try P256.Signing.PrivateKey(pemRepresentation: $0.pemString)
        }
        guard certificate.publicKey == Certificate.PublicKey(key.publicKey) else {
            throw LocatedError(keyPath, "the key does not belong to \(path)")
        }
        let summary = CertificateSummary(certificate)
        guard summary.isAuthority, let identity = summary.identity, identity.segments.isEmpty else {
            throw LocatedError(path, "this is not the certificate of a SPIFFE trust domain's authority")
        }
        return CertificateAuthority(
            trustDomain: identity.trustDomain, certificate: certificate,
            others: try chain.dropFirst() + trusted(in: directory).certificates, key: key)
    }

    /// A common name, cut to the 64 characters that X.520 allows. Nobody decides by it.
    private static func name(_ text: String, unit: String? = nil) throws -> DistinguishedName {
        try DistinguishedName {
            if let unit { OrganizationalUnitName(unit) }
            CommonName(String(text.prefix(64)))
        }
    }

    private static func pem(_ key: P256.Signing.PrivateKey) -> String { key.pemRepresentation + "\n" }

    private static func signing<Result>(_ subject: String, _ make: () throws -> Result) throws(LocatedError) -> Result {
        do { return try make() } catch { throw LocatedError("", "\(subject) could not be created: \(error)") }
    }
}

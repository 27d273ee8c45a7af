package import Files
import SwiftASN1
import X509

/// The key of a certificate that no trusted authority needs to have issued. Appliances make certificates that a strict
/// parser refuses, so only the way to the key has to be well-formed.
package struct PinnedKey: Sendable {
    private static let minimumRSABytes = 2048 / 8

    /// As `KeyFingerprint` writes it.
    package let fingerprint: String
    /// Nil if the rest of the certificate cannot be read.
    package let summary: CertificateSummary?

    /// Reads the first certificate of a file in PEM, or a certificate in DER.
    package init(path: String) throws(LocatedError) {
        try self.init(bytes: try TextFile.bytes(of: path, limit: CertificateFile.limit), path: path)
    }

    /// The same for the bytes of a file; `path` names it in errors.
    package init(bytes: [UInt8], path: String) throws(LocatedError) {
        let der = try Self.certificate(in: bytes, path: path)
        guard let node = Self.subjectPublicKeyInfo(in: der) else {
            throw LocatedError(path, "this is not a certificate in PEM or DER")
        }
        guard let key = try? Certificate.PublicKey(derEncoded: node), !Self.isShortRSA(node) else {
            throw LocatedError(
                path,
                "the certificate's key must be RSA with at least 2048 bits, ECDSA on P-256, P-384 or P-521, or "
                    + "Ed25519: make a new certificate on the client")
        }
        fingerprint = KeyFingerprint.of(key)
        summary = (try? Certificate(derEncoded: der)).map(CertificateSummary.init)
    }

    private static func certificate(in bytes: [UInt8], path: String) throws(LocatedError) -> [UInt8] {
        guard subjectPublicKeyInfo(in: bytes) == nil else { return bytes }
        let text = (try? TextFile.decode(bytes, source: path)) ?? String(decoding: bytes, as: UTF8.self)
        let documents = (try? CertificateFile.documents(in: text)) ?? []
        if let first = documents.first(where: { $0.discriminator == "CERTIFICATE" }) { return first.derBytes }
        let found = documents.first.map { ", but a \($0.discriminator.lowercased())" } ?? " in PEM or DER"
        throw LocatedError(path, "this is not a certificate\(found)")
    }

    /// It follows the optional version, the serial number, the algorithm, the issuer, the dates and the subject (RFC
    /// 5280, section 4.1).
    private static func subjectPublicKeyInfo(in der: [UInt8]) -> ASN1Node? {
        guard let root = try? DER.parse(der), let signed = children(of: root).first else { return nil }
        let fields = children(of: signed).drop { $0.identifier.tagClass == .contextSpecific }
        return fields.dropFirst(5).first
    }

    /// The keys of the other algorithms are no sequence of two numbers.
    private static func isShortRSA(_ info: ASN1Node) -> Bool {
        guard let bits = children(of: info).last.flatMap({ try? ASN1BitString(derEncoded: $0) }),
            let key = try? DER.parse(bits.bytes), children(of: key).count == 2,
            case .primitive(let modulus)? = children(of: key).first?.content
        else { return false }
        return modulus.drop { $0 == 0 }.count < minimumRSABytes
    }

    private static func children(of node: ASN1Node) -> [ASN1Node] {
        if case .constructed(let children) = node.content { Array(children) } else { [] }
    }
}

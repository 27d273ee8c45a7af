package import Files
import SwiftASN1
import X509

/// The key of a certificate that no trusted authority needs to have issued. Appliances make certificates that a strict
/// parser refuses, so only the way to the key has to be well-formed.
package struct PinnedKey: Sendable {
    /// The parts of a certificate that are read here.
    private struct Fields {
        let issuer: ArraySlice<UInt8>
        let subject: ArraySlice<UInt8>
        let publicKeyInfo: ASN1Node

        /// After the optional version come the serial number, the algorithm, the issuer, the dates, the subject and the
        /// key (RFC 5280, section 4.1).
        init?(_ der: [UInt8]) {
            guard let root = try? DER.parse(der), let signed = children(of: root).first else { return nil }
            let fields = Array(children(of: signed).drop { $0.identifier.tagClass == .contextSpecific })
            guard fields.count > 5 else { return nil }
            issuer = fields[2].encodedBytes
            subject = fields[4].encodedBytes
            publicKeyInfo = fields[5]
        }
    }

    private static let minimumRSABytes = 2048 / 8

    /// As `KeyFingerprint` writes it.
    package let fingerprint: String
    /// Nil if the rest of the certificate cannot be read.
    package let summary: CertificateSummary?

    /// Reads a certificate in DER, or the leaf of a chain in PEM, whatever the chain's order.
    package init(path: String) throws(LocatedError) {
        try self.init(bytes: try TextFile.bytes(of: path, limit: CertificateFile.limit), path: path)
    }

    /// The same for the bytes of a file; `path` names it in errors.
    package init(bytes: [UInt8], path: String) throws(LocatedError) {
        let der = try Self.certificate(in: bytes, path: path)
        guard let node = Fields(der)?.publicKeyInfo else {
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
        guard Fields(bytes) == nil else { return bytes }
        let text = (try? TextFile.decode(bytes, source: path)) ?? String(decoding: bytes, as: UTF8.self)
        let documents = (try? CertificateFile.documents(in: text)) ?? []
        let chain = Set(documents.filter { $0.discriminator == "CERTIFICATE" }.map(\.derBytes))
        guard chain.isEmpty else { return try leaf(of: chain, path: path) }
        let found = documents.first.map { ", but a \($0.discriminator.lowercased())" } ?? " in PEM or DER"
        throw LocatedError(path, "this is not a certificate\(found)")
    }

    /// Pinning an issuer by mistake would shut the client out, and let in whoever has the issuer's key.
    private static func leaf(of chain: Set<[UInt8]>, path: String) throws(LocatedError) -> [UInt8] {
        let issuers = Set(chain.compactMap(Fields.init).filter { $0.issuer != $0.subject }.map(\.issuer))
        let leaves = chain.filter { der in Fields(der).map { !issuers.contains($0.subject) } ?? true }
        guard leaves.count == 1, let leaf = leaves.first else {
            throw LocatedError(
                path,
                "its \(chain.count) certificates are not one chain: specify a file with only the client's certificate")
        }
        return leaf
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

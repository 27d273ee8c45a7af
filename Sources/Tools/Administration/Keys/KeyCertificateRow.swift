import Bytes
package import ClientAPI
import Crypto
import FoundationEssentials
import KeyFormats
import SwiftASN1
import X509

/// The certificate of a key's version as commands and the console show it.
package struct KeyCertificateRow: Encodable {
    package let version: UInt32
    let subject: String
    let issuer: String
    let notAfter: String
    let sha256: String
    package let pem: String

    package init(_ stored: Claviger_V1_KeyCertificate) {
        let der = Array(stored.certificate)
        let fields = CertificateFields(der: der)
        version = stored.version
        subject = Self.text(ofName: fields?.subject)
        issuer = Self.text(ofName: fields?.issuer)
        notAfter = fields?.notAfter ?? "unreadable"
        sha256 = Hexadecimal.encode(SHA256.hash(data: der))
        pem = PEMDocument(type: "CERTIFICATE", derBytes: der).pemString
    }

    private static func text(ofName der: [UInt8]?) -> String {
        der.flatMap { try? DistinguishedName(derEncoded: DER.parse($0)).description } ?? "unreadable"
    }

    static let columns: [Column<KeyCertificateRow>] = [
        Column("certificate of version") { "\($0.version)" }, Column("subject") { $0.subject },
        Column("issuer") { $0.issuer }, Column("expires") { $0.notAfter },
    ]
}

import Bytes
import KeyFormats
import KeyModel
import ServiceCore

/// What PKCS #11 programs have said about a certificate.
package struct CertificateAttributes: Hashable, Sendable {
    /// The certificate of a version has the label of its key if this is empty.
    package var label: [UInt8]
    /// Whether the label and the id stay as they are.
    package let isUnmodifiable: Bool

    package init(label: [UInt8] = [], isUnmodifiable: Bool = false) {
        self.label = label
        self.isUnmodifiable = isUnmodifiable
    }

    fileprivate init?(from reader: inout ByteReader<[UInt8]>) {
        guard let flag = reader.integer(UInt8.self), flag <= 1, let label = reader.field() else { return nil }
        self.init(label: label, isUnmodifiable: flag == 1)
    }

    fileprivate var bytes: [UInt8] { [isUnmodifiable ? 1 : 0] + sized(label) }
}

/// The X.509 certificate of one version. It is not secret, and gives no right.
package struct KeyCertificate: ResourceModel {
    package static let kindName = "key-certificate"
    private static let plainFormat: UInt8 = 1
    /// From feature level `pairLabels` on.
    private static let formatWithAttributes: UInt8 = 2

    /// After a restore, the same number can stand for another version. This date tells the two apart.
    let versionCreatedAt: Int64
    package let der: [UInt8]
    package var attributes = CertificateAttributes()

    init(_ der: [UInt8], of version: KeyVersion) {
        versionCreatedAt = version.createdAt
        self.der = der
    }

    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard let format = reader.integer(UInt8.self), let created = reader.integer(Int64.self) else { return nil }
        versionCreatedAt = created
        if format != Self.plainFormat {
            guard format == Self.formatWithAttributes, let stored = CertificateAttributes(from: &reader),
                stored != CertificateAttributes()
            else { return nil }
            attributes = stored
        }
        guard !reader.isAtEnd else { return nil }
        der = Array(body.suffix(reader.remaining))
    }

    package var body: [UInt8] {
        let created = [UInt8](bigEndian: UInt64(bitPattern: versionCreatedAt))
        guard attributes != CertificateAttributes() else { return [Self.plainFormat] + created + der }
        return [Self.formatWithAttributes] + created + attributes.bytes + der
    }
}

/// An X.509 certificate that belongs to no key. It is not secret, and nothing trusts it.
package struct IssuerCertificate: ResourceModel {
    package static let kindName = "issuer-certificate"
    /// Java makes the id of the certificate's subject, its issuer and its serial number.
    private static let maximumIDBytes = 4096
    private static let format: UInt8 = 1

    package let der: [UInt8]
    package var objectID: [UInt8]
    package var attributes: CertificateAttributes

    package init(_ der: [UInt8], objectID: [UInt8], attributes: CertificateAttributes) {
        self.der = der
        self.objectID = objectID
        self.attributes = attributes
    }

    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([Self.format]), let attributes = CertificateAttributes(from: &reader),
            let objectID = reader.field(), !reader.isAtEnd
        else { return nil }
        self.init(Array(body.suffix(reader.remaining)), objectID: objectID, attributes: attributes)
    }

    package var body: [UInt8] { [Self.format] + attributes.bytes + sized(objectID) + der }

    func check() throws(KMSError) {
        _ = try CertificateFields(checking: der)
        try PairAttributes.check(label: attributes.label)
        guard objectID.count <= Self.maximumIDBytes else {
            throw KMSError(.invalidRequest, "the object id of a certificate has at most \(Self.maximumIDBytes) bytes")
        }
    }
}

extension CertificateFields {
    /// Throws `invalidRequest` unless a caller may store these bytes.
    init(checking der: [UInt8]) throws(KMSError) {
        guard let fields = CertificateFields(der: der) else {
            throw KMSError(
                .invalidRequest, "this is not one X.509 certificate in DER of at most \(Self.maximumBytes) bytes")
        }
        self = fields
    }
}

/// The bytes behind a length of 16 bits.
private func sized(_ bytes: [UInt8]) -> [UInt8] { [UInt8](bigEndian: UInt16(clamping: bytes.count)) + bytes }

import Bytes
import KeyModel
import ServiceCore

/// The id by which PKCS #11 programs find a key pair. Only the creation of the key sets it.
package struct KeyObjectID: KeyAnnotation {
    package static let kindName = "object-id"
    static let maximumBytes = 255
    package static let maximumLength = 2 * maximumBytes

    /// Hexadecimal digits.
    package let text: String

    package init(_ text: String) { self.text = text }

    var bytes: [UInt8] { Hexadecimal.decode(text) ?? [] }
}

/// The X.509 certificate of one version. It is not secret, and gives no right.
package struct KeyCertificate: ResourceModel {
    package static let kindName = "key-certificate"
    private static let format: UInt8 = 1

    /// After a restore, the same number can stand for another version. This date tells the two apart.
    let versionCreatedAt: Int64
    package let der: [UInt8]

    init(_ der: [UInt8], of version: KeyVersion) {
        versionCreatedAt = version.createdAt
        self.der = der
    }

    package init?(body: [UInt8]) {
        guard body.count > 9, body[0] == Self.format else { return nil }
        versionCreatedAt = Int64(bitPattern: body.bigEndian(at: 1))
        der = Array(body[9...])
    }

    package var body: [UInt8] { [Self.format] + [UInt8](bigEndian: UInt64(bitPattern: versionCreatedAt)) + der }
}

extension ResourceTable {
    /// Empty unless the key got an object id at its creation.
    func objectID(of key: Key) throws(KMSError) -> [UInt8] {
        try read(KeyObjectID.self, tenant: key.tenant, name: key.id.description)?.value.bytes ?? []
    }

    /// The certificate in DER; nil if the version has none.
    func certificate(of version: KeyVersion, in key: Key) throws(KMSError) -> [UInt8]? {
        let name = ResourceID.name(attachedTo: version.number, of: key.id)
        let stored = try read(KeyCertificate.self, tenant: key.tenant, name: name)?.value
        return stored?.versionCreatedAt == version.createdAt ? stored?.der : nil
    }

    /// The certificates of the newest versions that have one, newest first.
    func certificates(of key: Key, limit: Int) throws(KMSError) -> [(version: KeyVersionNumber, der: [UInt8])] {
        var found: [(version: KeyVersionNumber, der: [UInt8])] = []
        for version in key.versions.reversed() where found.count < limit {
            if let der = try certificate(of: version, in: key) { found.append((version.number, der)) }
        }
        return found
    }
}

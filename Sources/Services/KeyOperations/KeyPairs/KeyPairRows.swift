import Bytes
import KeyModel
import ServiceCore

/// The id by which PKCS #11 programs find a key pair.
package struct KeyObjectID: KeyAnnotation {
    package static let kindName = "object-id"
    static let maximumBytes = 255
    package static let maximumLength = 2 * maximumBytes

    /// Hexadecimal digits.
    package let text: String

    package init(_ text: String) { self.text = text }

    var bytes: [UInt8] { Hexadecimal.decode(text) ?? [] }

    static func check(_ bytes: [UInt8]) throws(KMSError) {
        guard bytes.count <= maximumBytes else {
            throw KMSError(.invalidRequest, "an object id has at most \(maximumBytes) bytes")
        }
    }
}

extension ResourceTable {
    /// Empty unless the key was given an object id.
    func objectID(of key: Key) throws(KMSError) -> [UInt8] {
        try read(KeyObjectID.self, tenant: key.tenant, name: key.id.description)?.value.bytes ?? []
    }

    /// Nil if the version has none.
    func certificate(of version: KeyVersion, in key: Key) throws(KMSError) -> KeyCertificate? {
        let name = ResourceID.name(attachedTo: version.number, of: key.id)
        let stored = try read(KeyCertificate.self, tenant: key.tenant, name: name)?.value
        return stored?.versionCreatedAt == version.createdAt ? stored : nil
    }

    /// The certificates of the newest versions that have one, newest first.
    func certificates(of key: Key, limit: Int) throws(KMSError) -> [(version: KeyVersionNumber, der: [UInt8])] {
        var found: [(version: KeyVersionNumber, der: [UInt8])] = []
        for version in key.versions.reversed() where found.count < limit {
            if let der = try certificate(of: version, in: key)?.der { found.append((version.number, der)) }
        }
        return found
    }
}

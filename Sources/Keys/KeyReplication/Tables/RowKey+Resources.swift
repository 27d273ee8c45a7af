import Bytes
import Crypto
package import KeyModel

/// Callers choose the names of resources, and their rows have no buckets. So these keys use SHA-256 and not FNV.
extension RowKey {
    static func resource(_ id: ResourceID) -> [UInt8] { Self.id(.resource, id.digest) }

    static func upload(of id: ResourceID, body: StoredBody) -> [UInt8] {
        Self.id(.resourceUpload, digest(of: id, body: body))
    }

    static func part(_ number: UInt32, of id: ResourceID, body: StoredBody) -> [UInt8] {
        Self.id(.resourcePart, digest(of: id, body: body)) + [UInt8](bigEndian: number)
    }

    /// The keys of the first `count` parts.
    static func parts(of id: ResourceID, body: StoredBody, count: UInt32) -> [[UInt8]] {
        let prefix = Self.id(.resourcePart, digest(of: id, body: body))
        return (0..<count).map { prefix + [UInt8](bigEndian: $0) }
    }

    private static func digest(of id: ResourceID, body: StoredBody) -> [UInt8] {
        Array(SHA256.hash(data: id.digest + body.bytes))
    }
}

extension ResourceID {
    /// The SHA-256 of the id's row form.
    package var digest: [UInt8] { Array(SHA256.hash(data: bytes)) }
}

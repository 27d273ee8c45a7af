import Bytes
package import KeyModel
import ServiceCore

/// A marker or a grant token: bytes with a checksum over their purpose. It gives no right, so it needs no MAC.
/// It tells tokens of another list, tenant or federation from those that were meant for this use.
package struct OpaqueToken: Sendable {
    private static let checksumBytes = 12

    private let purpose: [UInt8]

    package init(purpose: String, clusterID: [UInt8]) { self.purpose = clusterID + purpose.utf8 + [0] }

    /// The token, in hexadecimal digits.
    package func encode(_ content: [UInt8]) throws(KMSError) -> String {
        Hexadecimal.encode(try sha256(of: purpose + content).prefix(Self.checksumBytes) + content)
    }

    /// Nil unless `encode` has made the text.
    package func decode(_ text: String) throws(KMSError) -> [UInt8]? {
        guard let bytes = Hexadecimal.decode(text) else { return nil }
        let content = Array(bytes.dropFirst(Self.checksumBytes))
        return try encode(content) == text ? content : nil
    }
}

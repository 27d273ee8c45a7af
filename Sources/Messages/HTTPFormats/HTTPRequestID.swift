import FoundationEssentials

/// The id that an answer and its audit record have, and that users quote.
package enum HTTPRequestID {
    /// A UUID of version 4 in lower case. `UUID()` would open and read `/dev/urandom` for each one.
    package static func random() -> String {
        let bits = UInt128.random(in: .min ... .max)
        var bytes = withUnsafeBytes(of: bits) { $0.loadUnaligned(as: uuid_t.self) }
        bytes.6 = bytes.6 & 0x0f | 0x40
        bytes.8 = bytes.8 & 0x3f | 0x80
        return UUID(uuid: bytes).uuidString.lowercased()
    }
}

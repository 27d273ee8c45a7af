import Bytes
import Crypto

/// What AWS Signature Version 4 signs of a request. Clients and servers build it alike.
package struct CanonicalRequest: Sendable {
    let signedNames: [String]
    let bytes: [UInt8]

    /// - Parameters:
    ///   - path: percent-encoded, as is `query`, whose parameters are sorted.
    ///   - headers: the signed ones in order, each with its name in lower case and all of its values.
    package init(
        method: String, path: String, query: String = "", headers: [(name: String, values: [String])], bodyHash: String
    ) {
        signedNames = headers.map(\.name)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(512)
        bytes += "\(method)\n\(path)\n\(query)\n".utf8
        for header in headers {
            bytes += header.name.utf8
            bytes.append(UInt8(ascii: ":"))
            for (index, value) in header.values.enumerated() {
                if index > 0 { bytes.append(UInt8(ascii: ",")) }
                Self.appendFolded(value, to: &bytes)
            }
            bytes.append(UInt8(ascii: "\n"))
        }
        bytes += "\n\(signedNames.joined(separator: ";"))\n\(bodyHash)".utf8
        self.bytes = bytes
    }

    /// SHA-256 in lower-case hexadecimal digits.
    package static func hash(_ bytes: [UInt8]) -> String {
        var hasher = SHA256()
        bytes.withUnsafeBytes { hasher.update(bufferPointer: $0) }
        return hasher.finalize().withUnsafeBytes { Hexadecimal.encode($0) }
    }

    /// Drops blanks and tabs at the ends, and turns each inner run of them into one blank.
    private static func appendFolded(_ value: String, to bytes: inout [UInt8]) {
        let start = bytes.count
        var followsSpace = false
        for byte in value.utf8 {
            let isSpace = byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t")
            if !isSpace {
                if followsSpace, bytes.count > start { bytes.append(UInt8(ascii: " ")) }
                bytes.append(byte)
            }
            followsSpace = isSpace
        }
    }
}

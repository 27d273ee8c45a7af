import StreamEncryption

/// The whole of a file, or of standard input where no path is given.
package enum Input {
    /// The labels of PEM.
    package enum KeyLabel: String {
        case publicKey = "PUBLIC KEY"
        case privateKey = "PRIVATE KEY"
    }

    /// At most `limit` bytes; a node takes no more in one call. `advice` ends the refusal of more.
    package static func read(_ path: String? = nil, limit: Int = 1 << 20, advice: String = "") throws -> [UInt8] {
        let bytes: [UInt8]
        do {
            let file = try path.map { try InputFile(path: $0) } ?? .standard
            bytes = try file.read(upTo: limit + 1)
        } catch {
            throw CommandFailure("\(error)")
        }
        guard bytes.count <= limit else {
            throw CommandFailure("\(path ?? InputFile.standard.name) has more than \(limit) bytes\(advice)")
        }
        return bytes
    }
}

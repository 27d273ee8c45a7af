import Files
import Glibc
import SwiftASN1

/// The whole of a file, or of standard input where no path is given.
enum Input {
    /// The labels of PEM.
    enum KeyLabel: String {
        case publicKey = "PUBLIC KEY"
        case privateKey = "PRIVATE KEY"
    }

    /// At most `limit` bytes; a node takes no more in one call. `advice` ends the refusal of more.
    static func read(_ path: String? = nil, limit: Int = 1 << 20, advice: String = "") throws -> [UInt8] {
        let source = path ?? "standard input"
        let file = path.map { open($0, O_RDONLY | O_CLOEXEC) } ?? STDIN_FILENO
        guard file >= 0 else { throw CommandFailure("\(source) cannot be opened: \(SystemError.phrase)") }
        defer { if path != nil { close(file) } }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16 * 1024)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw CommandFailure("\(source) cannot be read") }
            if count == 0 { return bytes }
            bytes += chunk[..<count]
            guard bytes.count <= limit else { throw CommandFailure("\(source) has more than \(limit) bytes\(advice)") }
        }
    }

    /// What is to be signed or verified. The limit leaves room in the call for a signature and a context.
    static func message() throws -> [UInt8] {
        try read(limit: 1_000_000, advice: "; give its hash instead, with --digest for RSA and ECDSA")
    }

    /// A key in DER, from DER or PEM. Other parts of a text, such as a curve's parameters, are passed over.
    static func key(_ label: KeyLabel, _ path: String? = nil) throws -> [UInt8] {
        let (bytes, source) = (try read(path, limit: 64 * 1024), path ?? "standard input")
        if bytes.first == 0x30, (try? DER.parse(bytes)) != nil { return bytes }
        let text = try TextFile.decode(bytes, source: source, droppingMark: true)
        let lines = text.split(whereSeparator: \.isNewline).map {
            let line = $0.split(whereSeparator: \.isWhitespace).joined(separator: " ")
            return line.hasPrefix("-----") ? line.uppercased() : line
        }
        let labels = label == .privateKey ? ["", "RSA ", "EC "].map { $0 + label.rawValue } : [label.rawValue]
        let documents = (try? PEMDocument.parseMultiple(pemString: lines.joined(separator: "\n"))) ?? []
        let keys = documents.filter { labels.contains($0.discriminator) }
        guard keys.count == 1 else {
            throw CommandFailure(
                "\(source) must have one unencrypted \(label.rawValue) in PEM or DER, and has \(keys.count)")
        }
        return keys[0].derBytes
    }
}

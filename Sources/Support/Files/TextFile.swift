import Glibc

/// Text files as people's editors save them: in UTF-8, or in what a byte-order mark says. A file that is neither is not
/// guessed at.
package enum TextFile {
    /// The whole text; more than `limit` bytes are refused.
    ///
    /// - Parameter droppingMark: for readers that do not know the byte-order mark of UTF-8. It stays otherwise, so that
    ///   texts stay byte for byte and secrets what they were.
    package static func read(_ path: String, limit: Int, droppingMark: Bool = false) throws(LocatedError) -> String {
        try decode(bytes(of: path, limit: limit), source: path, droppingMark: droppingMark)
    }

    /// The bytes of a file that may be no text; more than `limit` are refused.
    package static func bytes(of path: String, limit: Int) throws(LocatedError) -> [UInt8] {
        var bytes: [UInt8] = []
        try walk(path, limit: limit) { (block: ArraySlice<UInt8>) throws(LocatedError) in bytes += block }
        return bytes
    }

    /// Hands over the text of a file that may be larger than memory, in pieces of UTF-8 without a byte-order mark. It
    /// accepts what `read` does.
    package static func readInPieces(_ path: String, limit: Int, take: ([UInt8]) -> Void) throws(LocatedError) {
        var decoder = TextDecoder(source: path)
        try walk(path, limit: limit) { (block: ArraySlice<UInt8>) throws(LocatedError) in
            take(try decoder.add(block))
        }
        take(try decoder.finish())
    }

    private static func walk(
        _ path: String, limit: Int, take: (ArraySlice<UInt8>) throws(LocatedError) -> Void
    ) throws(LocatedError) {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw LocatedError(path, "cannot be opened: \(SystemError.phrase)") }
        defer { close(file) }
        var size = 0
        var chunk = [UInt8](repeating: 0, count: 16 * 1024)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw LocatedError(path, "cannot be read: \(SystemError.phrase)") }
            if count == 0 { return }
            size += count
            guard size <= limit else { throw LocatedError(path, "has more than \(limit) bytes") }
            try take(chunk[..<count])
        }
    }

    /// The last lines of a file that may be large; empty if it cannot be read.
    package static func lastLines(_ count: Int, of path: String) -> [String] {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        let window = 16 * 1024
        let size = Int(lseek(file, 0, SEEK_END))
        guard size > 0, lseek(file, max(0, size - window), SEEK_SET) >= 0 else { return [] }
        var bytes = [UInt8](repeating: 0, count: window)
        let length = Glibc.read(file, &bytes, window)
        guard length > 0 else { return [] }
        return String(decoding: bytes[..<length], as: UTF8.self).split(separator: "\n").suffix(count).map(String.init)
    }

    /// Whether something is at the path.
    package static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    // MARK: - Decoding

    private static let markOfUTF8: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// The text of a file's bytes; `source` names them in errors.
    package static func decode(
        _ bytes: [UInt8], source: String, droppingMark: Bool = false
    ) throws(LocatedError) -> String {
        if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) {
            throw LocatedError(source, "is UTF-32 text; save it as UTF-8")
        }
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            return try decodeUTF16(bytes, source)
        }
        let isMarked = bytes.starts(with: markOfUTF8) && droppingMark
        guard let text = String(validating: bytes.dropFirst(isMarked ? markOfUTF8.count : 0), as: UTF8.self) else {
            throw notUTF8(bytes, source)
        }
        return text
    }

    /// The bytes begin with a byte-order mark.
    static func decodeUTF16(_ bytes: [UInt8], _ source: String) throws(LocatedError) -> String {
        let low = bytes.first == 0xFF ? 0 : 1
        let high = 1 - low
        let units = stride(from: 2, to: bytes.count - 1, by: 2).map { at in
            UInt16(bytes[at + high]) << 8 | UInt16(bytes[at + low])
        }
        guard bytes.count.isMultiple(of: 2), let text = String(validating: units, as: UTF16.self) else {
            throw LocatedError(source, "begins like UTF-16 text, but is not valid UTF-16; save it as UTF-8")
        }
        return text
    }

    /// Names the first line that is wrong: a legacy code page differs only where a letter is not English.
    static func notUTF8(_ bytes: [UInt8], _ source: String, firstLine: Int = 1) -> LocatedError {
        // These bytes begin a long sequence in ASN.1, and no text.
        if bytes.starts(with: [0x30, 0x81]) || bytes.starts(with: [0x30, 0x82]) {
            return LocatedError(
                source,
                "is not UTF-8 text, and looks like DER or PKCS #12; convert each certificate or key to PEM with openssl"
            )
        }
        if bytes.contains(0) {
            return LocatedError(
                source, "is not UTF-8 text, and may be UTF-16 without a byte-order mark; save it as UTF-8")
        }
        var decoder = UTF8()
        var input = bytes.makeIterator()
        var line = firstLine
        while case .scalarValue(let scalar) = decoder.decode(&input) { line += scalar == "\n" ? 1 : 0 }
        return LocatedError("\(source): line \(line)", "is not UTF-8 text; save the file as UTF-8")
    }
}

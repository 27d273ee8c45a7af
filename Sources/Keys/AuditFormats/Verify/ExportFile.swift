import Files
import Glibc

/// Reads an export in JSON lines, which may be larger than memory.
package enum ExportFile {
    /// Above the longest record with every byte escaped.
    private static let lineLimit = 1 << 20

    /// Gives the body every record in the order of the file. Throws at the first line that is none. A record that
    /// a syslog collector got in parts stands where its parts are complete.
    package static func read(_ path: String, _ body: (ExportedRecord) -> Void) throws {
        var number = 0
        var parts = RecordAssembler()
        try lines(of: path) { line in
            number += 1
            var line = line.last == UInt8(ascii: "\r") ? line.dropLast() : line
            if number == 1, line.starts(with: [0xEF, 0xBB, 0xBF]) { line = line.dropFirst(3) }
            guard !line.isEmpty else { return }
            if let record = ExportedRecord(json: Array(line)) { return body(record) }
            let place = "\(path): line \(number)"
            guard let part = RecordPart(json: Array(line)) else {
                throw LocatedError(place, "is not a record in the format of `audit export --format json`")
            }
            if let record = try parts.add(part, at: place) { body(record) }
        }
        try parts.finish(path)
    }

    private static func lines(of path: String, _ body: (ArraySlice<UInt8>) throws -> Void) throws {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw LocatedError(path, "cannot be opened: \(SystemError.phrase)") }
        defer { close(file) }
        guard lseek(file, 0, SEEK_SET) == 0 else {
            throw LocatedError(path, "is not a regular file, which is required because it is read twice")
        }
        var rest = [UInt8]()
        var chunk = [UInt8](repeating: 0, count: 256 * 1024)
        var isFirst = true
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw LocatedError(path, "cannot be read: \(SystemError.phrase)") }
            guard count > 0 else { return try body(rest[...]) }
            rest += chunk[..<count]
            // What a shell of Windows redirects is UTF-16.
            let isWide = isFirst && (rest.starts(with: [0xFF, 0xFE]) || rest.starts(with: [0xFE, 0xFF]))
            if isWide { rest = Array(try TextFile.read(path, limit: 1 << 30).utf8) + [UInt8(ascii: "\n")] }
            isFirst = false
            let lines = rest.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            for line in lines.dropLast() { try body(line) }
            if isWide { return }
            rest = Array(lines.last ?? [])
            guard rest.count <= lineLimit else {
                throw LocatedError(path, "has a line of more than \(lineLimit) bytes")
            }
        }
    }
}

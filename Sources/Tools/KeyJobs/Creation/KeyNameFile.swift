import Administration
import Files
import KeyModel

/// A file with the name of a key on each line. Blanks around a name, empty lines and lines that begin with `#` are
/// passed over.
package struct KeyNameFile {
    /// A name, and the number of its line.
    struct Entry: Sendable {
        let name: String
        let line: Int
    }

    private static let maximumBytes = 1 << 30
    private static let maximumProblems = 20

    /// The entries of each placement; both in the order of the file.
    private(set) var placements: [[Entry]] = []
    private var places: [PlacementName: Int] = [:]

    package var count: Int { placements.reduce(0) { $0 + $1.count } }

    /// Reads a file, or standard input for `-`. Throws with the lines that are wrong.
    package init(reading path: String) throws {
        let source = path == "-" ? "standard input" : path
        var text = try TextFile.decode(
            Input.read(path == "-" ? nil : path, limit: Self.maximumBytes, advice: "; split it"), source: source,
            droppingMark: true)
        var lines: [String: Int] = [:]
        var problems: [String] = []
        var wrong = 0
        Self.forEachEntry(in: &text) { entry in
            let first = lines[entry.name]
            guard let problem = first.map({ "the name is already on line \($0)" }) ?? add(entry) else {
                lines[entry.name] = entry.line
                return
            }
            wrong += 1
            if wrong <= Self.maximumProblems { problems.append("\(source): line \(entry.line): \(problem)") }
        }
        guard wrong == 0 else {
            let summary = "\(wrong == 1 ? "1 line is" : "\(wrong) lines are") invalid; no key was created"
            throw CommandFailure(([summary] + problems).joined(separator: "\n"))
        }
        guard !placements.isEmpty else { throw CommandFailure("\(source) contains no key name") }
    }

    /// Returns what is wrong with the name, if anything.
    private mutating func add(_ entry: Entry) -> String? {
        do throws(KMSError) {
            let placement = try KeyName(parsing: entry.name).placement
            let place = places[placement] ?? placements.count
            if place == placements.count {
                places[placement] = place
                placements.append([])
            }
            placements[place].append(entry)
            return nil
        } catch {
            return entry.name.utf8.contains(0)
                ? "contains a zero byte, so it may be UTF-16 without a byte-order mark; save the file as UTF-8"
                : error.message
        }
    }

    /// Lines end with LF, CRLF or CR.
    private static func forEachEntry(in text: inout String, _ body: (Entry) -> Void) {
        let lf = UInt8(ascii: "\n")
        let cr = UInt8(ascii: "\r")
        let isBlank = { (byte: UInt8) in byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }
        text.withUTF8 { bytes in
            var start = 0
            var number = 1
            while start < bytes.count {
                let end = bytes[start...].firstIndex { $0 == lf || $0 == cr } ?? bytes.count
                var line = bytes[start..<end].drop(while: isBlank)
                while let last = line.last, isBlank(last) { line = line.dropLast() }
                if let first = line.first, first != UInt8(ascii: "#") {
                    body(Entry(name: String(decoding: line, as: UTF8.self), line: number))
                }
                start = end + (bytes[end...].starts(with: [cr, lf]) ? 2 : 1)
                number += 1
            }
        }
    }
}

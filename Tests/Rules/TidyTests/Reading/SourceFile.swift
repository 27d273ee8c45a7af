/// One Swift file as written, and as code alone: comments and the contents of strings replaced by spaces.
struct SourceFile: Sendable {
    /// Relative to the repository, such as `Sources/Consensus/Raft/Message.swift`.
    var path: String
    /// The target the file belongs to: a folder in a room, such as `Sources/Consensus`.
    let module: String
    var lines: [String]
    var code: [String]

    init(path: String, text: String) {
        self.path = path
        let parts = path.split(separator: "/")
        self.module = parts.count > 3 ? String(parts[2]) : ""
        self.lines = Self.lines(of: text)
        self.code = Self.lines(of: CodeText.blanked(text))
        // A file ends with a line feed, which is not a line.
        if lines.last?.isEmpty == true { lines.removeLast() }
        if code.count > lines.count { code.removeLast(code.count - lines.count) }
    }

    /// Splits bytes, since finding the boundaries of characters takes many times as long.
    private static func lines(of text: String) -> [String] {
        text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).map {
            String(Substring($0))
        }
    }

    /// Whether it is of the product or of the programs that prove it; the rest are tests.
    var isSource: Bool { !module.hasSuffix("Tests") }

    var isGenerated: Bool { path.hasSuffix(".pb.swift") || path.contains("/Generated/") }

    /// Whether a `// SAFETY:` line explains this line: on it, or at most four lines above.
    func isExplained(at index: Int) -> Bool { lines[max(0, index - 4)...index].contains { $0.contains("// SAFETY:") } }

    func finding(_ rule: Rule, at index: Int, _ message: String) -> Finding {
        Finding(rule: rule, path: path, line: index + 1, message: message)
    }
}

/// The rules by name, as the table of exceptions uses them.
enum Rule: String, Sendable, CaseIterable {
    case imports, calls, unsafety, purity, order, leftovers, fileSize, functionSize, lineLength, summary, typeName
    case access, output, tuples, taskLocals, flags, reasons, messages, assignments
}

struct Finding: Hashable, Sendable, CustomStringConvertible {
    var rule: Rule
    var path: String
    var line: Int
    var message: String

    var description: String { "\(path):\(line): \(message) [\(rule.rawValue)]" }
}

import Files
import TestSupport
import Testing
import YAMLGuard

/// A page of the documentation with examples of a document, and tables of its keys.
struct ReferencePage {
    /// One example, and the sentence that refuses it; nil if it is right.
    struct Example: CustomTestStringConvertible, Sendable {
        let line: Int
        let text: String
        let refusal: String?
        var testDescription: String { "line \(line)" }
    }

    let examples: [Example]
    /// Everything that stands as code in the first cells of tables.
    let keys: Set<String>

    init(_ name: String) throws {
        let lines = try Self.file("docs/\(name)").split(separator: "\n", omittingEmptySubsequences: false)
        examples = Self.examples(in: lines)
        keys = Set(
            lines.filter { $0.hasPrefix("| `") }.flatMap { line in
                let cell = line.dropFirst(2).split(separator: "|")[0]
                return cell.split(separator: "`", omittingEmptySubsequences: false).enumerated()
                    .filter { !$0.offset.isMultiple(of: 2) }.map { String($0.element) }
            })
    }

    /// A file of the package.
    static func file(_ path: String) throws -> String {
        try TextFile.read("\(SourceTree.root)/\(path)", limit: 1 << 20)
    }

    /// A box of YAML is an example; a box of text after it is its refusal.
    private static func examples(in lines: [Substring]) -> [Example] {
        var boxes: [(language: String, line: Int, text: String)] = []
        var open: (language: String, line: Int, text: String)?
        for (index, line) in lines.enumerated() {
            if line.hasPrefix("```") {
                if let box = open { boxes.append(box) }
                open = open == nil ? (String(line.dropFirst(3)), index + 1, "") : nil
            } else {
                open?.text += line + "\n"
            }
        }
        return boxes.indices.filter { boxes[$0].language == "yaml" }.map { index in
            let next = boxes.indices.contains(index + 1) ? boxes[index + 1] : nil
            return Example(
                line: boxes[index].line, text: boxes[index].text,
                refusal: next?.language == "text" ? next?.text.split(separator: "\n").joined(separator: " ") : nil)
        }
    }
}

/// Finds out which keys a reader knows, by giving it one that nobody knows in every mapping of a document.
enum KeyProbe {
    private static let stranger = "qqqq"

    /// The paths of all keys that the reader names when it refuses the stranger.
    static func keys(in text: String, refusal: (String) -> String?) -> Set<String> {
        Set(variants(of: text).compactMap(refusal).flatMap(known))
    }

    /// The text with the stranger before each member, in braces and on lines of their own.
    private static func variants(of text: String) -> [String] {
        let braces = text.indices.filter { text[$0] == "{" }.map { brace in
            text[...brace] + "\(stranger): 1, " + text[text.index(after: brace)...]
        }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let blocks = lines.indices.compactMap { index -> String? in
            guard let match = lines[index].firstMatch(of: /^( *(?:- )?)[A-Za-z][\w-]*:(?: |$)/) else { return nil }
            let indentation = String(repeating: " ", count: match.1.count)
            let changed = match.1 + "\(stranger): 1\n" + indentation + lines[index].dropFirst(match.1.count)
            return (lines[..<index] + [Substring(changed)] + lines[(index + 1)...]).joined(separator: "\n")
        }
        return braces.map { String($0) } + blocks
    }

    /// `t: line 3: nodes[0].qqqq: unknown field; expected one of: name, number` as `nodes[].name`, `nodes[].number`.
    private static func known(in refusal: String) -> [String] {
        guard let match = refusal.firstMatch(of: /: ([^ ]*)qqqq: unknown field; expected one of: (.*)$/) else {
            return []
        }
        let place = match.1.replacing(/\[\d+\]/, with: "[]").replacing(/^(regions|placements)\.[^.]+/) {
            "\($0.1).NAME"
        }
        return match.2.split(separator: ", ").map { "\(place)\($0)" }
    }
}

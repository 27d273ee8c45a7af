import Bytes
import KeyModel
import TimeFormats

/// A row of a list in an effect, such as a tag.
package struct EffectEntry: Hashable, Sendable {
    package let name: String
    /// Nil where the record shows the name only.
    package let value: String?

    package init(_ name: String, value: String? = nil) {
        self.name = name
        self.value = value
    }
}

/// How effects write values, and read them back.
enum EffectText {
    static func hex(_ bytes: [UInt8]) -> String { Hexadecimal.encode(bytes) }

    /// The items with commas between them.
    static func commas(_ items: [some CustomStringConvertible]) -> String {
        items.map(\.description).joined(separator: ", ")
    }

    /// Those of the items that are there, with commas between them.
    static func present(_ items: [String?]) -> String { commas(items.compactMap(\.self)) }

    static func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

    static func items(of text: String, separator: String) -> [String] {
        guard !text.isEmpty else { return [] }
        let parts = Array(text.utf8).split(separator: Array(separator.utf8), omittingEmptySubsequences: false)
        return parts.map { String(decoding: $0, as: UTF8.self) }
    }

    // MARK: Dates

    /// RFC 3339 with milliseconds. A date that the state machine will refuse stays a number.
    static func date(_ milliseconds: Int64) -> String {
        guard (0...Milliseconds.latest).contains(milliseconds) else { return "\(milliseconds) ms since 1970" }
        return TimestampFormat.text(seconds: milliseconds / 1000, milliseconds: milliseconds % 1000)
    }

    /// RFC 3339 with whole seconds.
    static func date(seconds: Int64) -> String { TimestampFormat.text(seconds: seconds) }

    /// The milliseconds of either kind of date.
    static func time(of text: String) -> Int64 {
        if let number = Int64(text.prefix { $0 != " " }) { return number }
        let whole = text.prefix { $0 != "." && $0 != "Z" }
        let seconds = TimestampFormat.seconds(ofBasicText: whole.filter { $0 != "-" && $0 != ":" } + "Z") ?? 0
        let fraction = UInt16(text.dropFirst(whole.count + 1).dropLast()) ?? 0
        return seconds * 1000 + Int64(fraction)
    }

    // MARK: Values of callers

    /// The entries in brackets, as `[name, name=value]`.
    static func list(_ entries: [EffectEntry]) -> String {
        let rows = entries.map { entry in quoted(entry.name) + (entry.value.map { "=" + quoted($0) } ?? "") }
        return "[\(commas(rows))]"
    }

    /// Puts all but plain words into quotes, so that a value cannot pass for another value or clause.
    static func quoted(_ text: String) -> String {
        guard text.isEmpty || !text.utf8.allSatisfy(isPlain) else { return text }
        var quoted = "\""
        for scalar in text.unicodeScalars {
            if scalar == "\"" || scalar == "\\" { quoted += "\\" }
            quoted.unicodeScalars.append(scalar)
        }
        return quoted + "\""
    }

    /// Reads what `list` has put between its brackets.
    static func entries(of text: String) -> [EffectEntry] {
        var rest = Array(text.utf8)[...]
        var entries: [EffectEntry] = []
        while !rest.isEmpty {
            let name = takeValue(from: &rest)
            let hasValue = rest.first == UInt8(ascii: "=")
            if hasValue { rest = rest.dropFirst() }
            entries.append(EffectEntry(name, value: hasValue ? takeValue(from: &rest) : nil))
            guard rest.starts(with: ", ".utf8) else { break }
            rest = rest.dropFirst(2)
        }
        return entries
    }

    private static func takeValue(from rest: inout ArraySlice<UInt8>) -> String {
        guard rest.first == UInt8(ascii: "\"") else {
            let word = rest.prefix(while: isPlain)
            rest = rest.dropFirst(word.count)
            return String(decoding: word, as: UTF8.self)
        }
        rest = rest.dropFirst()
        var value: [UInt8] = []
        while let byte = rest.popFirst(), byte != UInt8(ascii: "\"") {
            value.append(byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
        }
        return String(decoding: value, as: UTF8.self)
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"): true
        default: byte.isDigit || "-_./:@+".utf8.contains(byte)
        }
    }
}

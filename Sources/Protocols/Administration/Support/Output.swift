import ArgumentParser
import FoundationEssentials
import ProgramSupport
import TimeFormats

/// How results are printed.
enum OutputFormat: String, CaseIterable, ExpressibleByArgument { case table, json }

/// One column of a table: its title and the text of each row.
struct Column<Row>: Sendable {
    let title: String
    let text: @Sendable (Row) -> String

    init(_ title: String, _ text: @escaping @Sendable (Row) -> String) {
        self.title = title
        self.text = text
    }
}

/// Prints results as a table for people or as JSON for programs.
struct Output {
    let format: OutputFormat

    init(_ format: OutputFormat) { self.format = format }

    /// Prints a list: a table with a line of titles, or a JSON array.
    func list<Row: Encodable>(_ rows: [Row], _ columns: [Column<Row>]) throws {
        switch format {
        case .json: try Console.say(try Self.json(rows))
        case .table: try Console.say(Self.table(columns, of: rows))
        }
    }

    /// Prints one thing: a text, or a JSON object.
    func item(_ value: some Encodable, text: String) throws {
        try Console.say(format == .json ? try Self.json(value) : TerminalText.message(text))
    }

    /// Prints a text byte for byte as it is kept, so that it can be sent back unchanged, or a JSON object. Only a
    /// terminal gets its control characters escaped.
    func document(_ value: some Encodable, text: String) throws {
        if format == .json { try item(value, text: text) } else { try Console.show(document: text) }
    }

    /// A table of rows with a line of titles.
    static func table<Row>(_ columns: [Column<Row>], of rows: [Row]) -> String {
        table(columns.map(\.title), rows.map { row in columns.map { $0.text(row) } })
    }

    /// Columns as wide as their widest cell, two spaces apart. Each cell stays on its line, whatever it contains.
    static func table(_ titles: [String], _ rows: [[String]]) -> String {
        let lines = [titles.map { $0.uppercased() }] + rows.map { $0.map(TerminalText.line) }
        let widths = titles.indices.map { column in lines.map { TerminalText.width(of: $0[column]) }.max() ?? 0 }
        return lines.map { cells in
            var line = ""
            for (cell, width) in zip(cells, widths) {
                line += cell + String(repeating: " ", count: width - TerminalText.width(of: cell) + 2)
            }
            while line.last == " " { line.removeLast() }
            return line
        }.joined(separator: "\n")
    }

    /// Keys in alphabetical order, so that equal results are equal texts.
    static func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}

// MARK: - Values

/// A value that may be absent. JSON says `null` then, so that its key is there for whoever reads it.
@propertyWrapper
struct Nullable<Value: Encodable & Sendable>: Encodable, Sendable {
    var wrappedValue: Value?

    init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        if let wrappedValue { try container.encode(wrappedValue) } else { try container.encodeNil() }
    }
}

extension String {
    /// The text, or nil if there is none: messages say by an empty name that nobody or nothing is meant.
    var unlessEmpty: String? { isEmpty ? nil : self }
}

/// Milliseconds since 1970 as a person reads them.
enum Timestamp {
    /// As `2026-11-23T22:00:00Z`; nil for none.
    static func text(_ milliseconds: Int64) -> String? {
        guard milliseconds > 0 else { return nil }
        return TimestampFormat.text(seconds: milliseconds / 1000)
    }
}

import ArgumentParser
import FoundationEssentials
import ProgramSupport
import TimeFormats

/// How results are printed.
package enum OutputFormat: String, CaseIterable, ExpressibleByArgument { case table, json }

/// One column of a table: its title and the text of each row.
package struct Column<Row>: Sendable {
    package let title: String
    package let text: @Sendable (Row) -> String

    package init(_ title: String, _ text: @escaping @Sendable (Row) -> String) {
        self.title = title
        self.text = text
    }
}

/// Prints results as a table for people or as JSON for programs.
package struct Output {
    package let format: OutputFormat

    package init(_ format: OutputFormat) { self.format = format }

    /// Prints a list: a table with a line of titles, or a JSON array.
    package func list<Row: Encodable>(_ rows: [Row], _ columns: [Column<Row>]) throws {
        switch format {
        case .json: try Console.say(try Self.json(rows))
        case .table: try Console.say(Self.table(columns, of: rows))
        }
    }

    /// Prints one thing: a text, or a JSON object.
    package func item(_ value: some Encodable, text: String) throws {
        try Console.say(format == .json ? try Self.json(value) : TerminalText.message(text))
    }

    /// Prints a text byte for byte as it is kept, so that it can be sent back unchanged, or a JSON object. Only a
    /// terminal gets its control characters escaped.
    package func document(_ value: some Encodable, text: String) throws {
        if format == .json { try item(value, text: text) } else { try Console.show(document: text) }
    }

    /// A table of rows with a line of titles.
    package static func table<Row>(_ columns: [Column<Row>], of rows: [Row]) -> String {
        table(columns.map(\.title), rows.map { row in columns.map { $0.text(row) } })
    }

    /// Columns as wide as their widest cell, two spaces apart. Each cell stays on its line, whatever it contains.
    package static func table(_ titles: [String], _ rows: [[String]]) -> String {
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
    package static func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}

// MARK: - Values

/// A value that may be absent. JSON says `null` then, so that its key is there for whoever reads it.
@propertyWrapper
package struct Nullable<Value: Encodable & Sendable>: Encodable, Sendable {
    package var wrappedValue: Value?

    package init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        if let wrappedValue { try container.encode(wrappedValue) } else { try container.encodeNil() }
    }
}

extension String {
    /// The text, or nil if there is none: messages say by an empty name that nobody or nothing is meant.
    package var unlessEmpty: String? { isEmpty ? nil : self }
}

/// Milliseconds since 1970 as a person reads them.
package enum Timestamp {
    /// As `2026-11-23T22:00:00Z`; nil for none.
    package static func text(_ milliseconds: Int64) -> String? {
        guard milliseconds > 0 else { return nil }
        return TimestampFormat.text(seconds: milliseconds / 1000)
    }
}

/// One rectangle with one line of titles, so that filters, pivot tables and CSV libraries read the whole report. The
/// first column names the table of each row, and a row fills only the columns of its table.
extension ReportWriter {
    /// In UTF-16 units, below the 32,767 that Excel keeps of a cell. The rest follows in rows of the table `continued`.
    private static let longestCell = 32_000
    private static let formulaSigns = Set("=+-@\u{ff1d}\u{ff0b}\u{ff0d}\u{ff20}".unicodeScalars)

    mutating func csv(_ report: Report) {
        // The columns of the table that people come for stand where a spreadsheet shows them first.
        let leading = report.tables.filter { $0.name == "keys" || $0.name == "algorithms" }
        var columns = ["table", "name", "value"]
        for column in (leading + report.tables).flatMap(\.columns) where !columns.contains(column) {
            columns.append(column)
        }
        put(columns.joined(separator: ",") + "\n")
        let pair = [1, 2]
        for (name, value) in report.facts { csv("facts", [.text(name), value], at: pair, of: columns.count) }
        for table in report.tables {
            let places = table.columns.compactMap { columns.firstIndex(of: $0) }
            let name = table.name
            let width = columns.count
            put(rowsOf: table) { writer, row, _ in writer.csv(name, row, at: places, of: width) }
        }
        for table in report.tables where !table.note.isEmpty {
            csv("notes", [.text(table.name), .text(table.note)], at: pair, of: columns.count)
        }
        csv("signature", [.absent, .text(report.purpose.label)], at: pair, of: columns.count)
    }

    private mutating func csv(_ table: String, _ values: [Report.Value], at places: [Int], of width: Int) {
        let pieces = values.map { Self.pieces(of: $0.isEmpty ? "" : escaped($0.text)) }
        for line in 0..<(pieces.map(\.count).max() ?? 1) {
            var cells = [String](repeating: "", count: width)
            cells[0] = line == 0 ? table : "continued"
            for (place, parts) in zip(places, pieces) where line < parts.count {
                cells[place] = Self.quoted(Self.withoutFormulas(parts[line]))
            }
            put(cells.joined(separator: ",") + "\n")
        }
    }

    /// At least one. Each leaves room for the apostrophes that its formula signs may get.
    private static func pieces(of text: String) -> [String] {
        guard text.utf8.count > longestCell / 2 else { return [text] }
        var pieces = [""]
        var length = 0
        for scalar in text.unicodeScalars {
            if length >= longestCell {
                pieces.append("")
                length = 0
            }
            pieces[pieces.count - 1].unicodeScalars.append(scalar)
            length += formulaSigns.contains(scalar) ? 2 : scalar.utf16.count
        }
        return pieces
    }

    /// Puts an apostrophe before a sign that would begin a formula. A cell also begins behind each semicolon where the
    /// spreadsheet's language separates by those. Tabs and carriage returns are escaped already.
    private static func withoutFormulas(_ text: String) -> String {
        var result = ""
        var isAtStart = true
        for scalar in text.unicodeScalars {
            if isAtStart, formulaSigns.contains(scalar) { result += "'" }
            result.unicodeScalars.append(scalar)
            isAtStart = scalar == ";" || isAtStart && (scalar == "\"" || scalar.properties.isWhitespace)
        }
        return result
    }

    /// As RFC 4180 has it.
    private static func quoted(_ text: String) -> String {
        guard text.unicodeScalars.contains(where: { $0 == "," || $0 == "\"" || $0 == ";" }) else { return text }
        var result = "\""
        for scalar in text.unicodeScalars {
            if scalar == "\"" { result += "\"" }
            result.unicodeScalars.append(scalar)
        }
        return result + "\""
    }
}

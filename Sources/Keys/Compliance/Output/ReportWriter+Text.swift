extension ReportWriter {
    /// A longer cell shifts its own row, and does not widen all others.
    private static let widestColumn = 72

    mutating func text(_ report: Report) {
        put("\(escaped(report.title))\n\n")
        let width = report.facts.map { Report.words($0.name).count }.max() ?? 0
        for (name, value) in report.facts { line([Report.words(name), value.text], [width, 0]) }
        for table in report.tables {
            put("\n== \(Report.heading(table.name))\n")
            if !table.note.isEmpty { put("\(escaped(table.note))\n") }
            let titles = table.columns.map { Report.words($0).uppercased() }
            var widths = titles.map(\.count)
            var isEmpty = true
            table.rows { row in
                isEmpty = false
                for (column, cell) in row.enumerated() {
                    widths[column] = min(
                        Self.widestColumn, max(widths[column], escaped(cell.text).unicodeScalars.count))
                }
            }
            line(isEmpty ? ["none"] : titles, widths)
            put(rowsOf: table) { [widths] writer, row, _ in writer.line(row.map(\.text), widths) }
        }
        put("\n\(report.purpose.label)\n")
    }

    private mutating func line(_ cells: [String], _ widths: [Int]) {
        for (column, cell) in cells.enumerated() {
            let text = escaped(cell)
            put(text)
            guard column < cells.count - 1 else { break }
            put(String(repeating: " ", count: max(0, widths[column] - text.unicodeScalars.count) + 2))
        }
        put("\n")
    }
}

import KeyModel

extension ReportWriter {
    /// One object, with each row of a table on a line of its own.
    mutating func json(_ report: Report) {
        put("{\n")
        for (name, value) in report.facts {
            put("  \"\(name)\": ")
            json(value)
            put(",\n")
        }
        let notes = report.tables.filter { !$0.note.isEmpty }.map { "\"\($0.name)\": \"\(escaped($0.note))\"" }
        put("  \"notes\": {\(notes.joined(separator: ", "))},\n")
        for table in report.tables {
            put("  \"\(table.name)\": [")
            let keys = table.columns.enumerated().map { "\($0.offset == 0 ? "{" : ", ")\"\($0.element)\": " }
            let hasRows = put(rowsOf: table) { writer, row, isFirst in
                writer.put(isFirst ? "\n    " : ",\n    ")
                for (key, value) in zip(keys, row) {
                    writer.put(key)
                    writer.json(value)
                }
                writer.put("}")
            }
            put(hasRows ? "\n  ],\n" : "],\n")
        }
        put("  \"signature\": \"\(report.purpose.label)\"\n}\n")
    }

    private mutating func json(_ value: Report.Value) {
        switch value {
        case .text(let text):
            put("\"")
            put(escaping: text)
            put("\"")
        case .number(let number): put(String(number))
        case .seconds(let milliseconds): put(Report.Value.decimal(thousandths: milliseconds))
        case .flag(let flag): put(String(flag))
        case .list(let items): put("[\(items.map { "\"\(escaped($0))\"" }.joined(separator: ", "))]")
        case .tags(let tags):
            put("{\(tags.map { "\"\(escaped($0.key))\": \"\(escaped($0.value))\"" }.joined(separator: ", "))}")
        case .absent: put("null")
        }
    }
}

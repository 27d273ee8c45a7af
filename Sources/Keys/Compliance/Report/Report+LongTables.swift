import KeyModel

/// Tables with a row for each key or secret. Their rows come in parts, each of which can be made again by itself.
extension Report.Table {
    typealias Row = [Report.Value]

    struct Parts: Sendable {
        /// How many keys or secrets a part is about.
        private static let length = 64

        let count: Int
        /// Gives the same rows each time.
        let rows: @Sendable (_ part: Int, _ row: (Row) -> Void) -> Void

        init(subjects: Int, rowsOf: @escaping @Sendable (Range<Int>, (Row) -> Void) -> Void) {
            count = (subjects + Self.length - 1) / Self.length
            rows = { part, emit in
                let first = part * Parts.length
                rowsOf(first..<min(subjects, first + Parts.length), emit)
            }
        }
    }

    /// Any number of rows for each key.
    init(
        _ name: String, _ columns: [String], note: String = "", forEach keys: ReportedKeys,
        rows: @escaping @Sendable (Key, (Row) -> Void) -> Void
    ) {
        let parts = Parts(subjects: keys.count) { positions, emit in
            for key in keys.slice(positions) { rows(key, emit) }
        }
        self.init(name, columns, note: note, parts: parts)
    }

    /// One row for each key.
    init(
        _ name: String, _ columns: [String], note: String = "", of keys: ReportedKeys,
        row: @escaping @Sendable (Key) -> Row
    ) {
        self.init(name, columns, note: note, forEach: keys, rows: { key, emit in emit(row(key)) })
    }

    /// One row for each item of a list that may be long.
    init<Item: Sendable>(
        _ name: String, _ columns: [String], note: String = "", ofMany items: [Item],
        row: @escaping @Sendable (Item) -> Row
    ) {
        let parts = Parts(subjects: items.count) { positions, emit in
            for item in items[positions] { emit(row(item)) }
        }
        self.init(name, columns, note: note, parts: parts)
    }

    private init(_ name: String, _ columns: [String], note: String, parts: Parts) {
        let rows: ((Row) -> Void) -> Void = { emit in
            for part in 0..<parts.count { parts.rows(part, emit) }
        }
        self.init(name, columns, note: note, rows: rows)
        self.parts = parts
    }
}

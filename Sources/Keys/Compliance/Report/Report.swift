import KeyModel

/// Facts and tables, in no format yet.
package struct Report {
    /// What a report is about. The raw values are the names of commands.
    package enum Kind: String, Sendable, CaseIterable {
        case residency, keys, access
        case cryptoInventory = "crypto-inventory"
    }

    enum Value {
        case text(String)
        case number(UInt64)
        /// A time in milliseconds, which is written in seconds.
        case seconds(UInt64)
        case flag(Bool)
        case list([String])
        case tags([KeyTag])
        case absent

        static func count(_ count: Int) -> Value { .number(UInt64(clamping: count)) }
        static func unlessEmpty(_ text: String) -> Value { text.isEmpty ? .absent : .text(text) }

        /// Rows say by nil or by zero that there is no date.
        static func date(_ milliseconds: Int64?) -> Value {
            milliseconds.flatMap { $0 > 0 ? .text(TimeText.date($0)) : nil } ?? .absent
        }

        /// `1.250` for 1250, and `10` for 10000.
        static func decimal(thousandths: UInt64) -> String {
            let (whole, part) = thousandths.quotientAndRemainder(dividingBy: 1000)
            return part == 0 ? "\(whole)" : "\(whole).\(String(part + 1000).dropFirst())"
        }

        /// For people.
        var text: String {
            switch self {
            case .text(let text): text
            case .number(let number): String(number)
            case .seconds(let milliseconds): "\(Self.decimal(thousandths: milliseconds)) s"
            case .flag(let flag): flag ? "yes" : "no"
            case .list, .tags, .absent: isEmpty ? "-" : items.joined(separator: ", ")
            }
        }

        /// The entries of a list or of tags, and none for any other value.
        var items: [String] {
            switch self {
            case .list(let items): items
            case .tags(let tags): tags.map { PairText.text($0.key, $0.value) }
            case .text, .number, .seconds, .flag, .absent: []
            }
        }

        var isEmpty: Bool {
            switch self {
            case .list(let items): items.isEmpty
            case .tags(let tags): tags.isEmpty
            case .absent: true
            case .text, .number, .seconds, .flag: false
            }
        }
    }

    struct Table {
        /// The names of a table and of its columns are in camel case, as JSON has them.
        let name: String
        let columns: [String]
        /// What a reader must know to draw no wrong conclusion.
        var note = ""
        /// Stands above the rows in HTML.
        var chart: DrillChart?
        /// Makes the rows one by one, so that those of all keys are never in memory together.
        let rows: (_ row: ([Value]) -> Void) -> Void
        /// The same rows, for a table that may be too long to keep as text.
        var parts: Parts?

        init(_ name: String, _ columns: [String], note: String = "", rows: @escaping (([Value]) -> Void) -> Void) {
            self.name = name
            self.columns = columns
            self.note = note
            self.rows = rows
        }

        init<Item>(
            _ name: String, _ columns: [String], note: String = "", of items: [Item], row: @escaping (Item) -> [Value]
        ) {
            self.init(name, columns, note: note) { emit in for item in items { emit(row(item)) } }
        }
    }

    let title: String
    let facts: [(name: String, value: Value)]
    let tables: [Table]
    /// How many subjects its checks have found.
    package let findingCount: Int
    var purpose = ReportSignature.Purpose.report
    /// The fact `result`, which HTML shows below the title in place of the facts `result` and `passed`.
    var banner: (text: String, isGood: Bool)?

    /// `1 version` or `2 versions`.
    static func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

    /// `last used` for `lastUsed`.
    static func words(_ name: String) -> String {
        name.map { $0.isUppercase ? " \($0.lowercased())" : String($0) }.joined()
    }

    /// `Last used` for `lastUsed`.
    static func heading(_ name: String) -> String { name.prefix(1).uppercased() + words(String(name.dropFirst())) }
}

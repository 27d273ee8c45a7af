import Bytes
import KeyModel

/// The fields of a clause, by their place in its pattern. A field that is not of the wanted type gives an arbitrary
/// value, whose text then differs from the clause.
struct ClauseFields {
    let clause: String
    let fields: [String]

    subscript(place: Int) -> String { fields[place] }

    func number<Number: FixedWidthInteger>(_ place: Int) -> Number { Number(fields[place]) ?? 0 }

    func version(_ place: Int) -> KeyVersionNumber { KeyVersionNumber(number(place)) }

    func versions(_ place: Int, separator: String = ", ") -> [KeyVersionNumber] {
        list(place, separator: separator).map { KeyVersionNumber(UInt32($0) ?? 0) }
    }

    func bytes(_ place: Int) -> [UInt8] { Hexadecimal.decode(fields[place]) ?? [] }

    func time(_ place: Int) -> Int64 { EffectText.time(of: fields[place]) }

    func list(_ place: Int, separator: String = ", ") -> [String] {
        EffectText.items(of: fields[place], separator: separator)
    }

    /// The rows of a list whose values may be in quotes. A row is a name, or a name and its value.
    func entries(_ place: Int) -> [EffectEntry] { EffectText.entries(of: fields[place]) }

    /// A value that may be in quotes.
    func quoted(_ place: Int) -> String { entries(place).first?.name ?? "" }

    /// The clause as items that commas separate, for one in which each may be missing.
    var items: ClauseItems { ClauseItems(all: EffectText.items(of: clause, separator: ", ")) }
}

/// The items of a clause such as `epoch period 5 ms, audit retention 9 ms`.
struct ClauseItems {
    let all: [String]

    func has(_ item: String) -> Bool { all.contains(item) }

    /// The word that follows the label; nil if no item has that label.
    func word(after label: String) -> String? {
        let start = (label + " ").utf8
        guard let item = all.first(where: { $0.utf8.starts(with: start) }) else { return nil }
        return String(decoding: item.utf8.dropFirst(start.count).prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self)
    }

    func number<Number: FixedWidthInteger>(after label: String) -> Number? { word(after: label).flatMap { Number($0) } }
}

import Bytes

// Rows below feature level `codedRefusals` hold what this file makes of `ReleasedSentences`, so the way in which it
// writes arguments is frozen too.
extension Refusal {
    /// The sentence of versions 0.1 and 0.2, byte for byte.
    package var releasedSentence: String { sentence { ReleasedSentences.templates[$0] } }

    /// Fills the reason's template. A placeholder without an argument stays as it is, because a row can hold anything.
    func sentence(from template: (Reason) -> String?) -> String {
        guard let text = reason.flatMap(template) else { return "the command was refused for reason \(number)" }
        var sentence: [UInt8] = []
        var rest = Array(text.utf8)[...]
        while let byte = rest.first {
            if let position = Self.placeholder(atStartOf: rest), position < arguments.count {
                sentence += arguments[position].text(from: template).utf8
                rest.removeFirst(3)
            } else {
                sentence.append(byte)
                rest.removeFirst()
            }
        }
        return String(decoding: sentence, as: UTF8.self)
    }

    /// The digit, if the text begins with one of `{0}` to `{9}`.
    private static func placeholder(atStartOf text: ArraySlice<UInt8>) -> Int? {
        let start = text.startIndex
        guard text.count >= 3, text[start] == UInt8(ascii: "{"), text[start + 2] == UInt8(ascii: "}") else {
            return nil
        }
        let digit = Int(text[start + 1]) - Int(UInt8(ascii: "0"))
        return (0...9).contains(digit) ? digit : nil
    }
}

extension Refusal.Argument {
    /// Uses no type's `description`, since those may change.
    fileprivate func text(from template: (Refusal.Reason) -> String?) -> String {
        switch self {
        case .key(let name): "\(name.placement.rawValue)/\(name.tenant.rawValue)/\(name.key)"
        case .placement(let name): name.rawValue
        case .tenant(let name): name.rawValue
        case .name(let name): name
        case .names(let names): names.joined(separator: ", ")
        case .alternatives(let names): names.joined(separator: " or ")
        case .version(let number): String(number.rawValue)
        case .epoch(let number): String(number.rawValue)
        case .tenantKey(let number): String(number.rawValue)
        case .count(let count): String(count)
        case .number(let number): String(number)
        case .id(let bytes): Hexadecimal.encode(bytes)
        case .detail(let refusal): refusal.sentence(from: template)
        }
    }
}

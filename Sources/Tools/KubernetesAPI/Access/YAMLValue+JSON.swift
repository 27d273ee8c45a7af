import StrictJSON
import YAMLGuard

extension YAMLValue {
    private static let truths: Set = ["y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"]
    private static let falsehoods: Set = ["n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"]

    /// The value as `kubectl` converts it, which gives scalars without quotes the types of YAML 1.1.
    func json() throws(DocumentError) -> JSON {
        if isList { return .array(try items().map { item throws(DocumentError) in try item.json() }) }
        guard let text = try? writtenText() else {
            return .object(try members().map { member throws(DocumentError) in (member.key, try member.value.json()) })
        }
        guard isPlain else { return .string(text) }
        if absence != nil { return .null }
        if Self.truths.contains(text) || Self.falsehoods.contains(text) { return .bool(Self.truths.contains(text)) }
        return Self.number(text) ?? .string(text)
    }

    private static func number(_ text: String) -> JSON? {
        guard let first = text.first, "+-.0123456789".contains(first) else { return nil }
        let plain = text.filter { $0 != "_" }
        let sign = plain.prefix(first == "+" || first == "-" ? 1 : 0)
        let digits = plain.dropFirst(sign.count)
        for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)] where digits.hasPrefix(prefix) {
            if let whole = Int128(String(sign) + digits.dropFirst(prefix.count), radix: radix) {
                return .integer(whole)
            }
        }
        guard plain.allSatisfy("+-.0123456789eE".contains), let value = Double(plain), value.isFinite else {
            return nil
        }
        return .number(String(value))
    }
}

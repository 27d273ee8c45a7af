import FoundationEssentials
package import HTTPFormats
import Sovereignty
import StrictJSON

/// The members of a request, read by their types and limits. Members that nobody asks for are ignored, as newer SDKs
/// expect. An error repeats numbers and the words of lists, and no other value.
package struct Parameters: Sendable {
    private let object: JSON

    /// An empty body has no members.
    package init(parsing body: [UInt8]) throws(AWSError) {
        do {
            object = body.isEmpty ? .empty : try JSON(parsing: body)
        } catch {
            throw AWSError(.serialization, "The body is not valid JSON: \(error).")
        }
        guard case .object = object else { throw AWSError(.serialization, "The body must be a JSON object.") }
    }

    private init(_ value: JSON, at name: String) throws(AWSError) {
        guard case .object = value else { throw Self.wrongType(name, "an object") }
        object = value
    }

    func has(_ name: String) -> Bool { object[name] != nil }

    /// Whether every member with a value is one of these.
    func hasOnly(_ names: [String]) -> Bool {
        guard case .object(let members) = object else { return false }
        return members.allSatisfy { if case .null = $0.value { true } else { names.contains($0.key) } }
    }

    func flag(_ name: String) throws(AWSError) -> Bool {
        guard let member = object[name] else { return false }
        guard case .bool(let value) = member else { throw Self.wrongType(name, "true or false") }
        return value
    }

    func integer(_ name: String, in range: ClosedRange<Int>) throws(AWSError) -> Int? {
        guard let member = object[name] else { return nil }
        guard case .number(let text) = member, let value = Int(text) else {
            throw Self.wrongType(name, "a whole number")
        }
        try Self.check(value, in: range, measure: "value", of: name, shown: "'\(value)' ")
        return value
    }

    func text(_ name: String, length: ClosedRange<Int>) throws(AWSError) -> String? {
        guard let member = object[name] else { return nil }
        return try Self.text(member, length: length, of: name)
    }

    func requiredText(_ name: String, length: ClosedRange<Int>) throws(AWSError) -> String {
        try Self.required(text(name, length: length), name)
    }

    func word(_ name: String, of words: [String]) throws(AWSError) -> String? {
        guard let word = try text(name, length: 0...256) else { return nil }
        try Self.check(word, in: words, of: name)
        return word
    }

    func requiredWord(_ name: String, of words: [String]) throws(AWSError) -> String {
        try Self.required(word(name, of: words), name)
    }

    /// Bytes in standard base64.
    package func requiredBlob(_ name: String, length: ClosedRange<Int>) throws(AWSError) -> [UInt8] {
        guard let text = try Self.required(object[name], name).text, let data = Data(base64Encoded: text) else {
            throw Self.wrongType(name, "base64")
        }
        try Self.check(data.count, in: length, measure: "length", of: name)
        return [UInt8](data)
    }

    /// A map of strings. It stays a list, because a dictionary would merge names that Unicode calls equal.
    package func pairs(_ name: String) throws(AWSError) -> [(key: String, value: String)] {
        guard let member = object[name] else { return [] }
        guard case .object(let members) = member else { throw Self.wrongType(name, "an object") }
        return try members.map { member throws(AWSError) in
            guard let value = member.value.text else { throw Self.wrongType(name, "a map of strings") }
            return (member.key, value)
        }
    }

    func texts(_ name: String, maximumCount: Int, length: ClosedRange<Int>) throws(AWSError) -> [String]? {
        guard let items = try list(name) else { return nil }
        try Self.check(items.count, in: 0...maximumCount, measure: "length", of: name)
        return try items.map { item throws(AWSError) in try Self.text(item, length: length, of: name) }
    }

    func words(_ name: String, of words: [String]) throws(AWSError) -> [String]? {
        let given = try texts(name, maximumCount: 64, length: 0...256)
        for word in given ?? [] { try Self.check(word, in: words, of: name) }
        return given
    }

    func structure(_ name: String) throws(AWSError) -> Parameters? {
        try object[name].map { member throws(AWSError) in try Parameters(member, at: name) }
    }

    func structures(_ name: String) throws(AWSError) -> [Parameters]? {
        try list(name)?.map { item throws(AWSError) in try Parameters(item, at: name) }
    }

    static func required<Value>(_ value: Value?, _ name: String) throws(AWSError) -> Value {
        guard let value else { throw violation(name, shown: "null ", "not be null") }
        return value
    }

    /// Checks the characters that the names of aliases and grants may have.
    static func checkIsName(_ text: String, of name: String) throws(AWSError) {
        if text.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ":/_-".contains($0)) }) { return }
        throw violation(name, "satisfy regular expression pattern: ^[a-zA-Z0-9:/_-]+$")
    }

    /// The form of message that users of AWS know.
    static func violation(_ name: String, shown: String = "", _ constraint: String) -> AWSError {
        AWSError(
            .validation,
            "1 validation error detected: Value \(shown)at '\(name.prefix(1).lowercased())\(name.dropFirst())' "
                + "failed to satisfy constraint: Member must \(constraint)")
    }

    private func list(_ name: String) throws(AWSError) -> [JSON]? {
        guard let member = object[name] else { return nil }
        guard case .array(let items) = member else { throw Self.wrongType(name, "an array") }
        return items
    }

    private static func text(_ value: JSON, length: ClosedRange<Int>, of name: String) throws(AWSError) -> String {
        guard let text = value.text else { throw wrongType(name, "a string") }
        try check(text.unicodeScalars.count, in: length, measure: "length", of: name)
        return text
    }

    private static func check(_ word: String, in words: [String], of name: String) throws(AWSError) {
        if words.contains(word) { return }
        let shown = NameRules.isPrintable(word, 0...64) ? "'\(word)' " : ""
        throw violation(name, shown: shown, "satisfy enum value set: [\(words.joined(separator: ", "))]")
    }

    private static func check(
        _ number: Int, in range: ClosedRange<Int>, measure: String, of name: String, shown: String = ""
    ) throws(AWSError) {
        if range.contains(number) { return }
        let bound =
            number < range.lowerBound
            ? "greater than or equal to \(range.lowerBound)" : "less than or equal to \(range.upperBound)"
        throw violation(name, shown: shown, "have \(measure) \(bound)")
    }

    private static func wrongType(_ name: String, _ expected: String) -> AWSError {
        AWSError(.serialization, "\(name) must be \(expected).")
    }
}

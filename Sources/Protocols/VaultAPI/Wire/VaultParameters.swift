import FoundationEssentials
package import HTTPFormats
package import StrictJSON
import TimeFormats

/// The fields of a request, or of an object within it. As in Vault, numbers and booleans may come as strings, `null`
/// counts as absent, and unknown fields are ignored. No error quotes a value.
package struct VaultParameters: Sendable {
    private static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// Always an object.
    package let json: JSON

    /// Reads a body. An empty one and `null` have no fields.
    package init(parsing body: [UInt8]) throws(VaultError) {
        let bytes = body.starts(with: Self.byteOrderMark) ? Array(body.dropFirst(Self.byteOrderMark.count)) : body
        guard !bytes.allSatisfy({ " \t\r\n".utf8.contains($0) }) else {
            json = .object([])
            return
        }
        let value: JSON
        do {
            value = try JSON(parsing: bytes)
        } catch {
            throw .invalid("failed to parse JSON input: \(error)")
        }
        switch value {
        case .null: json = .object([])
        case .object: json = value
        default: throw .invalid("failed to parse JSON input: the body must be an object")
        }
    }

    /// As in Vault, a repeated name has a list of values, so a field that takes one value refuses it.
    package init(query: [(name: String, value: String)]) {
        json = .object(
            query.map { field in
                let values = query.filter { $0.name == field.name }.map { JSON.string($0.value) }
                return (field.name, values.count == 1 ? values[0] : .array(values))
            })
    }

    /// Throws unless the value is an object. `name` says in the error what it is.
    package init(_ value: JSON, named name: String) throws(VaultError) {
        guard case .object = value else { throw Self.wrongType(name, "an object") }
        json = value
    }

    package subscript(name: String) -> JSON? { json[name] }

    /// A string, or a number or boolean as it is written.
    package func text(_ name: String) throws(VaultError) -> String? {
        guard let value = json[name] else { return nil }
        guard let text = Self.text(of: value) else { throw Self.wrongType(name, "a string") }
        return text
    }

    /// Whether the field is there, as `null` or as an empty string.
    package func isBlank(_ name: String) -> Bool {
        guard case .object(let members) = json, members.contains(where: { $0.key == name }) else { return false }
        return json[name].map { $0.text == "" } ?? true
    }

    /// Throws for a blank field. Vault gives these fields their default only where they are absent.
    package func refuseBlank(_ names: String...) throws(VaultError) {
        if let name = names.first(where: isBlank) { throw .invalid("\(name) is empty: leave it out for its default") }
    }

    /// A string that is not empty.
    package func requiredText(_ name: String) throws(VaultError) -> String {
        guard let text = try filledText(name) else { throw .invalid("missing \(name)") }
        return text
    }

    /// A boolean. An empty string counts as absent.
    package func bool(_ name: String) throws(VaultError) -> Bool? {
        guard let text = try filledText(name, as: "true or false") else { return nil }
        guard let value = Bool(vaultText: text) else { throw Self.wrongType(name, "true or false") }
        return value
    }

    /// A whole number. An empty string counts as absent.
    package func integer(_ name: String) throws(VaultError) -> Int? {
        guard let text = try filledText(name, as: "a whole number") else { return nil }
        guard let value = Int(text) else { throw Self.wrongType(name, "a whole number") }
        return value
    }

    /// A duration that is given in seconds or with units, rounded up to seconds. It is never negative.
    package func seconds(_ name: String) throws(VaultError) -> Int64? {
        guard let text = try filledText(name, as: "a duration") else { return nil }
        return try Self.seconds(in: text, named: name)
    }

    /// Bytes in standard base64. An empty string is no bytes, and line breaks are skipped, as `base64` writes them.
    package func bytes(_ name: String) throws(VaultError) -> [UInt8]? {
        // The word `true` happens to be base64.
        if case .bool = json[name] { throw Self.wrongType(name, "a string in base64") }
        guard let text = try text(name) else { return nil }
        guard let bytes = [UInt8](base64: text) else { throw .invalid("failed to decode \(name) as base64") }
        return bytes
    }

    /// A list, or one string with commas between the items. Only the spaces around an item are dropped.
    package func texts(_ name: String) throws(VaultError) -> [String]? {
        guard let value = json[name] else { return nil }
        guard case .array(let items) = value else {
            guard let text = Self.text(of: value) else { throw Self.wrongType(name, "a list") }
            guard !text.isEmpty else { return [] }
            return text.split(separator: ",", omittingEmptySubsequences: false).map { item in
                String(item.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed())
            }
        }
        return try items.map { item throws(VaultError) in
            guard let text = Self.text(of: item) else { throw Self.wrongType(name, "a list of strings or numbers") }
            return text
        }
    }

    /// Whole numbers, in either form of `texts`.
    package func integers(_ name: String) throws(VaultError) -> [Int]? {
        try texts(name)?.filter { !$0.isEmpty }.map { text throws(VaultError) in
            guard let value = Int(text) else { throw Self.wrongType(name, "a list of whole numbers") }
            return value
        }
    }

    /// The fields of an object within this one.
    package func object(_ name: String) throws(VaultError) -> VaultParameters? {
        guard let value = json[name] else { return nil }
        // PHP and Lua write an empty map as an empty list, and Vault accepts that.
        if case .array(let items) = value, items.isEmpty { return VaultParameters(query: []) }
        return try VaultParameters(value, named: name)
    }

    /// A list of values of any type.
    package func array(_ name: String) throws(VaultError) -> [JSON]? {
        guard let value = json[name] else { return nil }
        guard case .array(let items) = value else { throw Self.wrongType(name, "a list") }
        return items
    }

    /// The members of an object whose values are strings, in their order.
    package func textMembers(_ name: String) throws(VaultError) -> [(key: String, value: String)]? {
        guard case .object(let members) = try object(name)?.json else { return nil }
        return try members.map { member throws(VaultError) in
            guard let text = Self.text(of: member.value) else { throw Self.wrongType(name, "an object of strings") }
            return (member.key, text)
        }
    }

    /// Reads a duration as `seconds(_:)` does.
    static func seconds(in text: String, named name: String) throws(VaultError) -> Int64 {
        do {
            let milliseconds = try DurationFormat.milliseconds(text, bareUnit: .seconds)
            return milliseconds / 1000 + (milliseconds % 1000 == 0 ? 0 : 1)
        } catch {
            throw .invalid("invalid \(name): \(error.rawValue); give seconds, or a duration such as 10m")
        }
    }

    /// Nil also for an empty string, which clients send for a field that is not set.
    private func filledText(_ name: String, as type: String = "a string") throws(VaultError) -> String? {
        guard let value = json[name] else { return nil }
        guard let text = Self.text(of: value) else { throw Self.wrongType(name, type) }
        return text.isEmpty ? nil : text
    }

    private static func text(of value: JSON) -> String? {
        switch value {
        case .string(let text), .number(let text): text
        case .bool(let value): String(value)
        case .null, .array, .object: nil
        }
    }

    private static func wrongType(_ name: String, _ type: String) -> VaultError { .invalid("\(name) must be \(type)") }
}

extension [UInt8] {
    /// Reads standard base64 with its padding, and skips line breaks.
    init?(base64 text: some StringProtocol) {
        var encoded = [UInt8](text.utf8)
        encoded.removeAll { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
        // Foundation makes some bytes of a text with misplaced padding.
        let padding = encoded.drop { $0 != UInt8(ascii: "=") }
        guard encoded.count % 4 == 0, padding.count <= 2, padding.allSatisfy({ $0 == UInt8(ascii: "=") }),
            let data = Data(base64Encoded: Data(encoded))
        else { return nil }
        self.init(data)
    }

    var base64: String { Data(self).base64EncodedString() }
}

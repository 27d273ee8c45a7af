import Bytes

/// A JSON value. Members keep their order, and their names are compared as bytes.
///
/// Foundation's decoder takes a repeated name silently, and merges names that Unicode calls equal. Neither is
/// acceptable where names are bound to a ciphertext.
package enum JSON: Sendable {
    case null
    case bool(Bool)
    /// The number as it is written, so that no digit is lost.
    case number(String)
    case string(String)
    case array([JSON])
    case object([(key: String, value: JSON)])

    /// The member of an object; nil if it is absent or `null`.
    package subscript(name: String) -> JSON? {
        guard case .object(let members) = self,
            let value = members.first(where: { $0.key.utf8.elementsEqual(name.utf8) })?.value
        else { return nil }
        if case .null = value { return nil }
        return value
    }

    /// The text of a string; nil for any other value.
    package var text: String? {
        if case .string(let text) = self { text } else { nil }
    }

    /// An object without the members that have no value.
    package init(_ members: KeyValuePairs<String, JSON?>) {
        self = .object(members.compactMap { name, value in value.map { (name, $0) } })
    }

    /// A whole number.
    package static func integer(_ value: some BinaryInteger) -> JSON { .number(String(value)) }

    /// Stands in an answer for bytes that `bytes` has made, so that they need not be parsed. Like a number, they are
    /// written as they are.
    package static func encoded(_ bytes: [UInt8]) -> JSON { .number(String(decoding: bytes, as: UTF8.self)) }

    /// The value in UTF-8, without white space.
    package var bytes: [UInt8] {
        var output: [UInt8] = []
        output.reserveCapacity(512)
        write(to: &output)
        return output
    }

    private func write(to output: inout [UInt8]) {
        switch self {
        case .null: output += "null".utf8
        case .bool(let value): output += String(value).utf8
        case .number(let text): output += text.utf8
        case .string(let text): Self.write(text, to: &output)
        case .array(let items):
            output.append(UInt8(ascii: "["))
            for (index, item) in items.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                item.write(to: &output)
            }
            output.append(UInt8(ascii: "]"))
        case .object(let members):
            output.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                Self.write(member.key, to: &output)
                output.append(UInt8(ascii: ":"))
                member.value.write(to: &output)
            }
            output.append(UInt8(ascii: "}"))
        }
    }

    private static func write(_ text: String, to output: inout [UInt8]) {
        output.append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): output += [UInt8(ascii: "\\"), byte]
            case ..<0x20: output += "\\u00\(Hexadecimal.encode([byte]))".utf8
            default: output.append(byte)
            }
        }
        output.append(UInt8(ascii: "\""))
    }
}

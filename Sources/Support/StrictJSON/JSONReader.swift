import Bytes

/// Why bytes are not accepted as JSON. It never quotes them, because they may hold a secret.
package struct JSONError: Error, Hashable, Sendable, CustomStringConvertible {
    package let problem: String
    package let offset: Int

    package var description: String { "\(problem) at byte \(offset)" }
}

extension JSON {
    /// The most arrays and objects within each other.
    package static let maximumDepth = 32

    /// Reads one value by RFC 8259. It also refuses repeated names and unpaired surrogates.
    package init(parsing bytes: [UInt8]) throws(JSONError) {
        try self.init(parsing: bytes, maximumDepth: Self.maximumDepth)
    }

    /// Reads a document of another system, whose depth Claviger does not choose. Each level takes room on the stack.
    package init(parsing bytes: [UInt8], maximumDepth: Int) throws(JSONError) {
        var reader = JSONReader(bytes: bytes, maximumDepth: maximumDepth)
        self = try reader.value(depth: 0)
        reader.skipSpace()
        guard reader.next == nil else { throw reader.error("text follows the value") }
    }
}

private struct JSONReader {
    let bytes: [UInt8]
    let maximumDepth: Int
    var offset = 0

    var next: Unicode.Scalar? { offset < bytes.count ? Unicode.Scalar(bytes[offset]) : nil }

    func error(_ problem: String) -> JSONError { JSONError(problem: problem, offset: offset) }

    mutating func skipSpace() {
        while next == " " || next == "\n" || next == "\r" || next == "\t" { offset += 1 }
    }

    mutating func value(depth: Int) throws(JSONError) -> JSON {
        skipSpace()
        switch next {
        case "{", "[":
            guard depth < maximumDepth else { throw error("more than \(maximumDepth) levels are nested") }
            if next == "{" { return try object(depth: depth + 1) }
            return try array(depth: depth + 1)
        case "\"": return .string(try text(of: string()))
        case "t": return try literal("true", as: .bool(true))
        case "f": return try literal("false", as: .bool(false))
        case "n": return try literal("null", as: .null)
        default: return try number()
        }
    }

    private mutating func take(_ wanted: Unicode.Scalar) -> Bool {
        guard next == wanted else { return false }
        offset += 1
        return true
    }

    private mutating func takeAfterSpace(_ wanted: Unicode.Scalar) -> Bool {
        skipSpace()
        return take(wanted)
    }

    private mutating func require(_ wanted: Unicode.Scalar) throws(JSONError) {
        guard takeAfterSpace(wanted) else { throw error("'\(wanted)' is expected") }
    }

    private mutating func literal(_ word: String, as value: JSON) throws(JSONError) -> JSON {
        guard bytes[offset...].starts(with: word.utf8) else { throw error("a value is expected") }
        offset += word.utf8.count
        return value
    }

    private mutating func object(depth: Int) throws(JSONError) -> JSON {
        try require("{")
        if takeAfterSpace("}") { return .object([]) }
        var members: [(key: String, value: JSON)] = []
        var names: Set<[UInt8]> = []
        repeat {
            let name = try string()
            guard names.insert(name).inserted else { throw error("a name is repeated") }
            try require(":")
            members.append((try text(of: name), try value(depth: depth)))
        } while takeAfterSpace(",")
        try require("}")
        return .object(members)
    }

    private mutating func array(depth: Int) throws(JSONError) -> JSON {
        try require("[")
        if takeAfterSpace("]") { return .array([]) }
        var items: [JSON] = []
        repeat { items.append(try value(depth: depth)) } while takeAfterSpace(",")
        try require("]")
        return .array(items)
    }

    private mutating func number() throws(JSONError) -> JSON {
        let start = offset
        _ = take("-")
        if !take("0") { try digits() }
        if take(".") { try digits() }
        if take("e") || take("E") {
            _ = take("+") || take("-")
            try digits()
        }
        return .number(String(decoding: bytes[start..<offset], as: UTF8.self))
    }

    private mutating func digits() throws(JSONError) {
        let start = offset
        while let next, ("0"..."9").contains(next) { offset += 1 }
        guard offset > start else { throw error("a value is expected") }
    }

    private func text(of bytes: [UInt8]) throws(JSONError) -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else { throw error("a string is not UTF-8") }
        return text
    }

    private mutating func string() throws(JSONError) -> [UInt8] {
        try require("\"")
        var content: [UInt8] = []
        while true {
            let start = offset
            while let next, next >= " ", next != "\"", next != "\\" { offset += 1 }
            content += bytes[start..<offset]
            if take("\"") { return content }
            guard take("\\") else { throw error("a string is not closed, or contains a control character") }
            content += try escaped().utf8
        }
    }

    private mutating func escaped() throws(JSONError) -> Unicode.Scalar {
        guard let letter = next else { throw error("a string is not closed") }
        offset += 1
        switch letter {
        case "\"", "\\", "/": return letter
        case "b": return "\u{8}"
        case "f": return "\u{c}"
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        case "u": return try numberedScalar()
        default: throw error("an escape is unknown")
        }
    }

    private mutating func numberedScalar() throws(JSONError) -> Unicode.Scalar {
        var value = try codeUnit()
        if (0xd800..<0xdc00).contains(value), take("\\"), take("u") {
            let low = try codeUnit()
            if (0xdc00..<0xe000).contains(low) { value = 0x10000 + ((value - 0xd800) << 10) + (low - 0xdc00) }
        }
        guard let scalar = Unicode.Scalar(value) else { throw error("a surrogate is unpaired") }
        return scalar
    }

    private mutating func codeUnit() throws(JSONError) -> UInt32 {
        let digits = bytes[offset...].prefix(4).compactMap(Hexadecimal.value(of:))
        guard digits.count == 4 else { throw error("four hexadecimal digits are expected") }
        offset += 4
        return digits.reduce(0) { $0 << 4 | UInt32($1) }
    }
}

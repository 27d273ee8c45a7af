import Bytes
import Sovereignty

/// How a node makes the value of a generated secret. It is the body of a resource of the kind `secretRule`.
package struct SecretRule: Hashable, Sendable {
    package static let lengths = 4...1024
    /// The rule of a call that names none.
    package static let defaultName = "default"
    /// The rules that every tenant has, by their names. No stored rule can have one of these names.
    package static let builtIn: [(name: String, rule: SecretRule)] = [
        (defaultName, SecretRule(length: 32, sorted: Array("\(digits)\(capitals)\(capitals.lowercased())".utf8))),
        ("hex", SecretRule(length: 64, sorted: Array("\(digits)abcdef".utf8))),
    ]

    private static let format: UInt8 = 1
    private static let digits = "0123456789"
    private static let capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
    /// Printable ASCII without the space.
    private static let characters: ClosedRange<UInt8> = 0x21...0x7e
    /// At least two of three bytes are used, so only a broken generator needs this many.
    private static let maximumDraws = 64

    package let length: Int
    /// In ascending order.
    private let symbols: [UInt8]

    /// Throws `invalidRequest` that says what is wrong. The order of the characters does not matter.
    package init(length: Int, alphabet: String) throws(KMSError) {
        guard Self.lengths.contains(length) else {
            throw KMSError(
                .invalidRequest, "a rule has a length of \(Self.lengths.lowerBound) to \(Self.lengths.upperBound)")
        }
        let isPrintable = alphabet.utf8.allSatisfy { Self.characters.contains($0) }
        guard isPrintable, (2...Self.characters.count).contains(alphabet.utf8.count) else {
            throw KMSError(
                .invalidRequest,
                "an alphabet has 2 to \(Self.characters.count) printable ASCII characters, and no space")
        }
        let symbols = alphabet.utf8.sorted()
        if let repeated = zip(symbols, symbols.dropFirst()).first(where: { $0.0 == $0.1 }) {
            throw KMSError(
                .invalidRequest,
                "the alphabet has '\(Unicode.Scalar(repeated.0))' twice, which would make it more likely: list it once")
        }
        self.init(length: length, sorted: symbols)
    }

    private init(length: Int, sorted symbols: [UInt8]) {
        self.length = length
        self.symbols = symbols
    }

    /// Throws `invalidRequest` unless a rule can have this name.
    package static func validate(name: String) throws(KMSError) {
        guard NameRules.isName(name) else {
            throw KMSError(
                .invalidRequest, "the name of a rule has 1 to 63 lowercase letters, digits and inner hyphens")
        }
    }

    /// Nil unless every tenant has a rule of this name.
    package static func findBuiltIn(named name: String) -> SecretRule? {
        builtIn.first { NameRules.same($0.name, name) }?.rule
    }

    /// The characters, in ascending order.
    package var alphabet: String { String(decoding: symbols, as: UTF8.self) }

    /// The entropy of a value, rounded down.
    package var bits: Int {
        // The number of possible values is kept as `leading` times a power of two.
        var leading: UInt64 = 1
        var exponent = 0
        for _ in 0..<length {
            leading *= UInt64(symbols.count)
            let surplus = max(0, 8 - leading.leadingZeroBitCount)
            leading >>= UInt64(surplus)
            exponent += surplus
        }
        return exponent + 63 - leading.leadingZeroBitCount
    }

    /// A value in which every character of the alphabet is equally likely at every position. `source` returns as many
    /// uniformly distributed bytes as it is asked for.
    package func value(drawingFrom source: (Int) throws(KMSError) -> [UInt8]) throws(KMSError) -> String {
        // Bytes from here on are left out, because their remainders would favour the first characters.
        let limit = 256 - 256 % symbols.count
        var value: [UInt8] = []
        for _ in 0..<Self.maximumDraws {
            for byte in try source(length) where Int(byte) < limit && value.count < length {
                value.append(symbols[Int(byte) % symbols.count])
            }
            if value.count == length { return String(decoding: value, as: UTF8.self) }
        }
        throw KMSError(.internalError, "the node's generator returns no usable bytes")
    }

    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format, let length = reader.integer(UInt16.self),
            let alphabet = reader.utf8Field(), reader.isAtEnd,
            let rule = try? SecretRule(length: Int(length), alphabet: alphabet),
            rule.symbols.elementsEqual(alphabet.utf8)
        else { return nil }
        self = rule
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(bigEndian: UInt16(clamping: length))
        bytes.append(sized: symbols)
        return bytes
    }
}

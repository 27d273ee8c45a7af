import Bytes

/// Reads the parts of a request. Each length is checked against its limit before anything is copied.
struct FieldReader {
    typealias Defect = TokenRequest.Defect

    private var reader: ByteReader<[UInt8]>

    init(_ bytes: [UInt8]) { reader = ByteReader(bytes) }

    var isAtEnd: Bool { reader.isAtEnd }

    mutating func number<Number: FixedWidthInteger>(_ type: Number.Type) throws(Defect) -> Number {
        guard let number = reader.integer(type) else { throw .malformed }
        return number
    }

    /// A number of the standard, such as a mechanism or the type of an attribute.
    mutating func word() throws(Defect) -> UInt { UInt(try number(UInt64.self)) }

    mutating func flag() throws(Defect) -> Bool {
        let byte = try number(UInt8.self)
        guard byte <= 1 else { throw .malformed }
        return byte == 1
    }

    mutating func bytes(_ count: Int) throws(Defect) -> [UInt8] {
        guard let bytes = reader.take(count) else { throw .malformed }
        return bytes
    }

    mutating func field(atMost limit: Int) throws(Defect) -> [UInt8] {
        let count = Int(try number(UInt32.self))
        guard count <= limit else { throw .malformed }
        return try bytes(count)
    }

    mutating func input() throws(Defect) -> [UInt8] { try field(atMost: TokenRequest.maximumInputBytes) }

    mutating func template() throws(Defect) -> Template {
        let count = Int(try number(UInt32.self))
        guard count <= Template.maximumAttributes else { throw .malformed }
        var template = Template()
        var room = Template.maximumBytes
        for _ in 0..<count {
            let type = try word()
            let value = try field(atMost: room)
            room -= value.count
            template.add(type, value)
        }
        return template
    }

    mutating func reference() throws(Defect) -> TokenReference {
        guard let reference = TokenReference(decoding: try field(atMost: 256)) else { throw .malformed }
        return reference
    }

    mutating func keyUse() throws(Defect) -> TokenRequest.KeyUse {
        guard case .ofPair(let key) = try reference() else { throw .malformed }
        return try TokenRequest.KeyUse(key, mechanism: word(), hash: word())
    }
}

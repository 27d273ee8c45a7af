import Bytes

/// One request of the PKCS #11 library. docs/reference/formats.md describes the protocol.
package struct TokenRequest: Hashable, Sendable {
    package static let protocolVersion: UInt8 = 1
    /// Grows with each new kind of request. The library sends none that the daemon's revision lacks.
    static let revision: UInt32 = 1
    /// The longest input of a signature that one request carries, in bytes.
    package static let maximumInputBytes = 1_000_000
    /// The longest request, without the four bytes of its length.
    package static let maximumBytes = maximumInputBytes + 1024
    static let maximumRandomBytes = 1 << 16
    private static let idempotencyKeyBytes = 16

    /// What is asked for.
    package enum Body: Hashable, Sendable {
        case describeToken
        case logIn(pin: [UInt8])
        /// The cursor is empty for the first page.
        case find(cursor: String, Template)
        /// Begins a message that is too long for one request, or `continues` the one of this connection.
        case hashPart(hash: UInt, continues: Bool, [UInt8])
        case sign(KeyUse, continues: Bool, [UInt8])
        case decrypt(KeyUse, [UInt8])
        case random(count: Int)
        case generatePair(idempotencyKey: [UInt8], mechanism: UInt, publicHalf: Template, privateHalf: Template)
        case create(idempotencyKey: [UInt8], Template)
        case destroy(idempotencyKey: [UInt8], TokenReference)
        /// This and what follows from revision 1 on.
        case setAttributes(idempotencyKey: [UInt8], TokenReference, Template)
        case verify(KeyUse, continues: Bool, [UInt8], signature: [UInt8])
    }

    /// A key, and what is to be done with it. The hash is zero if neither the mechanism nor its parameters
    /// name one.
    package struct KeyUse: Hashable, Sendable {
        let key: ObjectReference
        let mechanism: UInt
        let hash: UInt

        package init(_ key: ObjectReference, mechanism: UInt, hash: UInt) {
            self.key = key
            self.mechanism = mechanism
            self.hash = hash
        }
    }

    /// Why bytes are no request.
    package enum Defect: Error, Hashable {
        case otherVersion(UInt8)
        case malformed
    }

    /// Empty unless the host has logged in.
    let pin: [UInt8]
    package let body: Body

    package init(_ body: Body, pin: [UInt8]) {
        self.pin = pin
        self.body = body
    }

    /// Reads what follows the length.
    package init(decoding bytes: [UInt8]) throws(Defect) {
        var fields = FieldReader(bytes)
        let version = try fields.number(UInt8.self)
        guard version == Self.protocolVersion else { throw .otherVersion(version) }
        let kind = try fields.number(UInt8.self)
        pin = try fields.field(atMost: TokenPIN.lengths.upperBound)
        body = try Self.body(of: kind, in: &fields)
        guard fields.isAtEnd else { throw .malformed }
    }

    private static func body(of kind: UInt8, in fields: inout FieldReader) throws(Defect) -> Body {
        switch kind {
        case 1: return .describeToken
        case 2: return .logIn(pin: try fields.field(atMost: TokenPIN.lengths.upperBound))
        case 3:
            guard let cursor = String(validating: try fields.field(atMost: 256), as: UTF8.self) else {
                throw .malformed
            }
            return .find(cursor: cursor, try fields.template())
        case 4: return try .hashPart(hash: fields.word(), continues: fields.flag(), fields.input())
        case 5: return try .sign(fields.keyUse(), continues: fields.flag(), fields.input())
        case 6: return try .decrypt(fields.keyUse(), fields.field(atMost: 512))
        case 7:
            let count = Int(try fields.number(UInt32.self))
            guard (1...maximumRandomBytes).contains(count) else { throw .malformed }
            return .random(count: count)
        case 8:
            return try .generatePair(
                idempotencyKey: fields.bytes(idempotencyKeyBytes), mechanism: fields.word(),
                publicHalf: fields.template(), privateHalf: fields.template())
        case 9: return try .create(idempotencyKey: fields.bytes(idempotencyKeyBytes), fields.template())
        case 10: return try .destroy(idempotencyKey: fields.bytes(idempotencyKeyBytes), fields.reference())
        case 11:
            return try .setAttributes(
                idempotencyKey: fields.bytes(idempotencyKeyBytes), fields.reference(), fields.template())
        case 12:
            return try .verify(
                fields.keyUse(), continues: fields.flag(), fields.input(), signature: fields.field(atMost: 512))
        default: throw .malformed
        }
    }

    /// The request as the library writes it, without its length. Only tests and benchmarks send requests from Swift.
    package var encoded: [UInt8] {
        let kind: UInt8
        var rest: [UInt8] = []
        switch body {
        case .describeToken: kind = 1
        case .logIn(let pin):
            kind = 2
            rest = .field(pin)
        case .find(let cursor, let template):
            kind = 3
            rest = .field(Array(cursor.utf8)) + template.encoded
        case .hashPart(let hash, let continues, let part):
            kind = 4
            rest = [UInt8](bigEndian: hash) + [continues ? 1 : 0] + .field(part)
        case .sign(let use, let continues, let input):
            kind = 5
            rest = use.encoded + [continues ? 1 : 0] + .field(input)
        case .decrypt(let use, let input):
            kind = 6
            rest = use.encoded + .field(input)
        case .random(let count):
            kind = 7
            rest = [UInt8](bigEndian: UInt32(count))
        case .generatePair(let key, let mechanism, let publicHalf, let privateHalf):
            kind = 8
            rest = key + [UInt8](bigEndian: mechanism) + publicHalf.encoded + privateHalf.encoded
        case .create(let key, let template):
            kind = 9
            rest = key + template.encoded
        case .destroy(let key, let object):
            kind = 10
            rest = key + .field(object.encoded)
        case .setAttributes(let key, let object, let template):
            kind = 11
            rest = key + .field(object.encoded) + template.encoded
        case .verify(let use, let continues, let input, let signature):
            kind = 12
            rest = use.encoded + [continues ? 1 : 0] + .field(input) + .field(signature)
        }
        return [Self.protocolVersion, kind] + .field(pin) + rest
    }
}

extension TokenRequest.KeyUse {
    fileprivate var encoded: [UInt8] { .field(key.encoded) + [UInt8](bigEndian: mechanism) + [UInt8](bigEndian: hash) }
}

extension [UInt8] {
    /// The bytes behind a length of 32 bits.
    package static func field(_ bytes: [UInt8]) -> [UInt8] { [UInt8](bigEndian: UInt32(bytes.count)) + bytes }
}

/// Why bytes are no item, or why an item is not what was asked for. It never holds a value, which may be a secret.
package enum TTLVError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The bytes break the encoding's rules. The offset is that of the item's first byte.
    case malformed(String, offset: Int)
    case tooLong(limit: Int)
    case tooDeep(limit: Int)
    case missing(TTLVTag, within: TTLVTag)
    case repeated(TTLVTag, within: TTLVTag)
    case wrongType(TTLVTag, found: TTLVType, expected: TTLVType)
    /// An enumeration has a number that KMIP 2.0 does not define.
    case unknownValue(TTLVTag)

    package var description: String {
        switch self {
        case .malformed(let problem, let offset): "the item at byte \(offset) \(problem)"
        case .tooLong(let limit): "the message has more than \(limit) bytes"
        case .tooDeep(let limit): "more than \(limit) structures are nested"
        case .missing(let tag, let parent): "\(parent) has no \(tag)"
        case .repeated(let tag, let parent): "\(parent) has more than one \(tag)"
        case .wrongType(let tag, let found, let expected): "\(tag) has the type \(found.name), not \(expected.name)"
        case .unknownValue(let tag): "\(tag) has an unknown value"
        }
    }
}

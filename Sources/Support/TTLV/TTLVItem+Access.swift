extension TTLVItem {
    /// The items of a Structure.
    package func children() throws(TTLVError) -> [TTLVItem] {
        guard case .structure(let children) = value else { throw mismatch(.structure) }
        return children
    }

    /// The items of a Structure that have a tag, in their order.
    package func all(_ wanted: TTLVTag) throws(TTLVError) -> [TTLVItem] { try children().filter { $0.tag == wanted } }

    /// The item of a Structure that has a tag, if there is one. A second one is an error.
    package func optional(_ wanted: TTLVTag) throws(TTLVError) -> TTLVItem? {
        var found: TTLVItem?
        for child in try children() where child.tag == wanted {
            guard found == nil else { throw .repeated(wanted, within: tag) }
            found = child
        }
        return found
    }

    /// The one item of a Structure that has a tag.
    package func required(_ wanted: TTLVTag) throws(TTLVError) -> TTLVItem {
        guard let found = try optional(wanted) else { throw .missing(wanted, within: tag) }
        return found
    }

    /// The value of an Enumeration, by its name.
    package func enumeration<Value: KMIPEnumeration>(as type: Value.Type) throws(TTLVError) -> Value {
        guard let value = Value(rawValue: try enumeration()) else { throw .unknownValue(tag) }
        return value
    }

    /// The value of an Integer.
    package func integer() throws(TTLVError) -> Int32 {
        guard case .integer(let content) = value else { throw mismatch(.integer) }
        return content
    }

    /// The value of a Long Integer.
    package func longInteger() throws(TTLVError) -> Int64 {
        guard case .longInteger(let content) = value else { throw mismatch(.longInteger) }
        return content
    }

    /// The value of a Big Integer.
    package func bigInteger() throws(TTLVError) -> [UInt8] {
        guard case .bigInteger(let content) = value else { throw mismatch(.bigInteger) }
        return content
    }

    /// The number of an Enumeration.
    package func enumeration() throws(TTLVError) -> UInt32 {
        guard case .enumeration(let content) = value else { throw mismatch(.enumeration) }
        return content
    }

    /// The value of a Boolean.
    package func boolean() throws(TTLVError) -> Bool {
        guard case .boolean(let content) = value else { throw mismatch(.boolean) }
        return content
    }

    /// The value of a Text String.
    package func text() throws(TTLVError) -> String {
        guard case .text(let content) = value else { throw mismatch(.text) }
        return content
    }

    /// The value of a Byte String.
    package func bytes() throws(TTLVError) -> [UInt8] {
        guard case .bytes(let content) = value else { throw mismatch(.bytes) }
        return content
    }

    /// The value of a Date-Time, in seconds since 1970.
    package func dateTime() throws(TTLVError) -> Int64 {
        guard case .dateTime(let content) = value else { throw mismatch(.dateTime) }
        return content
    }

    /// The value of an Interval, in seconds.
    package func interval() throws(TTLVError) -> UInt32 {
        guard case .interval(let content) = value else { throw mismatch(.interval) }
        return content
    }

    private func mismatch(_ expected: TTLVType) -> TTLVError { .wrongType(tag, found: type, expected: expected) }
}

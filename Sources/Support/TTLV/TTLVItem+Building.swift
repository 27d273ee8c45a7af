extension TTLVItem {
    /// Makes a Structure of the items that are not nil, in their order.
    package static func structure(_ tag: TTLVTag, _ children: [TTLVItem?]) -> Self {
        Self(tag, .structure(children.compactMap { $0 }))
    }

    /// Makes an Enumeration from a name of its value.
    package static func enumeration(_ tag: TTLVTag, _ value: some KMIPEnumeration) -> Self {
        Self(tag, .enumeration(value.rawValue))
    }

    /// Makes an Enumeration under the tag that belongs to the value's type.
    package static func enumeration<Value: KMIPEnumeration>(_ value: Value) -> Self { enumeration(Value.tag, value) }

    /// Makes an Integer.
    package static func integer(_ tag: TTLVTag, _ value: Int32) -> Self { Self(tag, .integer(value)) }

    /// Makes a Boolean.
    package static func boolean(_ tag: TTLVTag, _ value: Bool) -> Self { Self(tag, .boolean(value)) }

    /// Makes a Text String.
    package static func text(_ tag: TTLVTag, _ value: String) -> Self { Self(tag, .text(value)) }

    /// Makes a Byte String.
    package static func bytes(_ tag: TTLVTag, _ value: [UInt8]) -> Self { Self(tag, .bytes(value)) }

    /// Makes a Date-Time from seconds since 1970.
    package static func dateTime(_ tag: TTLVTag, _ value: Int64) -> Self { Self(tag, .dateTime(value)) }
}

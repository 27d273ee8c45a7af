import Sovereignty

/// `placement/tenant/key`, for example `eu/acme/orders`. A person sees the jurisdiction in every command line and log.
package struct KeyName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let placement: PlacementName
    package let tenant: TenantName
    /// 1-128 bytes of `a-z 0-9 - . _`, a letter or digit at both ends. A deleted key has `~` and its id behind that.
    package private(set) var key: String

    /// Throws `invalidRequest` unless `key` may be the third part of a name.
    init(placement: PlacementName, tenant: TenantName, validating key: String) throws(Refusal) {
        guard NameRules.isKeyPart(key) else {
            throw Refusal(.malformedKeyPart)
        }
        self.placement = placement
        self.tenant = tenant
        self.key = key
    }

    /// Reads `placement/tenant/key`. Throws `invalidRequest` that says which part is wrong.
    init(validating text: String) throws(Refusal) {
        // Longest legal name; checked before anything is copied.
        guard text.utf8.count <= 63 + 1 + 63 + 1 + 128 else {
            throw Refusal(.keyNameTooLong)
        }
        var text = text
        guard let parts = text.withUTF8(Self.parts) else { throw Refusal(.malformedKeyName) }
        try self.init(
            placement: PlacementName(validating: parts.placement), tenant: TenantName(validating: parts.tenant),
            validating: parts.key)
    }

    /// Nil unless there are exactly two slashes.
    private static func parts(of bytes: UnsafeBufferPointer<UInt8>) -> (placement: String, tenant: String, key: String)?
    {
        let slash = UInt8(ascii: "/")
        guard let first = bytes.firstIndex(of: slash), let last = bytes.lastIndex(of: slash), first < last,
            !bytes[first + 1..<last].contains(slash)
        else { return nil }
        func text(_ range: Range<Int>) -> String {
            String(decoding: UnsafeBufferPointer(rebasing: bytes[range]), as: UTF8.self)
        }
        return (text(0..<first), text(first + 1..<last), text(last + 1..<bytes.count))
    }

    /// The caller answers for the form of `key`.
    func replacingKey(with key: String) -> KeyName {
        var name = self
        name.key = key
        return name
    }

    package var description: String { "\(placement)/\(tenant)/\(key)" }

    /// By placement, tenant, key, each as bytes.
    package static func < (a: Self, b: Self) -> Bool {
        if a.placement != b.placement { return a.placement < b.placement }
        if a.tenant != b.tenant { return a.tenant < b.tenant }
        return NameRules.precedes(a.key, b.key)
    }
}

/// The first part of a key's name: says where the key may live.
package struct PlacementName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let rawValue: String

    /// Throws `invalidRequest` unless the text is a name.
    init(validating text: String) throws(Refusal) {
        guard NameRules.isName(text) else {
            throw Refusal(.malformedPlacementName)
        }
        rawValue = text
    }

    package var description: String { rawValue }
    package static func < (a: Self, b: Self) -> Bool { NameRules.precedes(a.rawValue, b.rawValue) }
}

/// The second part of a key's name: whose key it is. Every tenant has key-wrapping keys of its own.
package struct TenantName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let rawValue: String

    /// Throws `invalidRequest` unless the text is a name.
    init(validating text: String) throws(Refusal) {
        guard NameRules.isName(text) else {
            throw Refusal(.malformedTenantName)
        }
        rawValue = text
    }

    package var description: String { rawValue }
    package static func < (a: Self, b: Self) -> Bool { NameRules.precedes(a.rawValue, b.rawValue) }
}

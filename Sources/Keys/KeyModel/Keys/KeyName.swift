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
        let slash = UInt8(ascii: "/")
        let bytes = text.utf8
        guard let first = bytes.firstIndex(of: slash), let last = bytes.lastIndex(of: slash), first < last,
            !bytes[bytes.index(after: first)..<last].contains(slash)
        else { throw Refusal(.malformedKeyName) }
        try self.init(
            placement: PlacementName(validating: String(text[..<first])),
            tenant: TenantName(validating: String(text[bytes.index(after: first)..<last])),
            validating: String(text[bytes.index(after: last)...]))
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

import Bytes
package import KeyModel
import ServiceCore
import Sovereignty

/// A key as Vault's clients name it, and its name in Claviger.
package struct TransitKeyName: Hashable, Sendable {
    package static let defaultMount = "transit"
    package static let maximumBytes = 256
    private static let digestDigits = 12
    /// With a hyphen and the digits, a key's name has 128 bytes.
    private static let maximumStemBytes = 115

    package let mount: String
    package let name: String
    package let key: KeyName

    /// In the default mount, a name that a key can have stands for that key. Any other name gets one that consists of
    /// the mount and the name in lower case, and of the beginning of their SHA-256.
    package init(_ name: String, in mount: String, of tenant: TenantName, placement: PlacementName) throws(KMSError) {
        let hasForbiddenByte = name.utf8.contains { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: " ") }
        guard NameRules.isPrintable(name, 1...Self.maximumBytes), !hasForbiddenByte else {
            throw KMSError(
                .invalidRequest,
                "a key's name has 1 to \(Self.maximumBytes) characters of printable ASCII, without spaces and slashes")
        }
        self.mount = mount
        self.name = name
        var own = name
        if mount != Self.defaultMount || !NameRules.isKeyPart(name) {
            let spelling = "\(mount)/\(name)"
            let digits = Hexadecimal.encode(try sha256(of: Array(spelling.utf8))).prefix(Self.digestDigits)
            let stem = Self.stem(of: spelling)
            own = stem.isEmpty ? String(digits) : "\(stem)-\(digits)"
        }
        key = try KeyName(placement: placement, tenant: tenant, key: own)
    }

    /// What `TransitSettings.spelling` of a key with this name is.
    var spelling: String { mount == Self.defaultMount && name == key.key ? "" : "\(mount)/\(name)" }

    /// Why the key that has this name cannot be used through it, or nil.
    func mismatch(with found: Key) -> KMSError? {
        // A key has one path, or the removal of a mount would overlook it. An alias is not the key's own name.
        if found.name == key, !NameRules.same(found.transit.spelling, spelling) {
            return KMSError(reason: .differentKeyExists, "\(key) belongs to another path: choose another name")
        }
        guard TransitKeyType(of: found.specification) == nil else { return nil }
        let kind = "\(found.algorithm.rawValue) with purpose \(found.purpose.rawValue)"
        return KMSError(reason: .wrongPurpose, "\(key) is \(kind), which is not supported by the transit engine")
    }

    /// The name that a list of the mount shows for the key; nil if the mount does not have the key.
    static func name(of key: Key, in mount: String) -> String? {
        guard !key.isDeleted else { return nil }
        let spelling = key.transit.spelling.utf8
        guard let slash = spelling.lastIndex(of: UInt8(ascii: "/")) else {
            return mount == defaultMount ? key.name.key : nil
        }
        guard spelling[..<slash].elementsEqual(mount.utf8) else { return nil }
        return String(decoding: spelling[slash...].dropFirst(), as: UTF8.self)
    }

    /// What the third part of the name begins with for all keys of a mount.
    static func prefix(ofKeysIn mount: String) -> String { mount == defaultMount ? "" : stem(of: "\(mount)/") }

    /// The text in lower case, with hyphens for the bytes that a key's name cannot have.
    private static func stem(of text: String) -> String {
        let bytes = text.utf8.map { byte -> UInt8 in
            switch Unicode.Scalar(byte) {
            case "A"..."Z": byte + 32
            case "a"..."z", "0"..."9", ".", "_": byte
            default: UInt8(ascii: "-")
            }
        }
        return String(decoding: bytes.drop { "-._".utf8.contains($0) }.prefix(maximumStemBytes), as: UTF8.self)
    }
}

import Bytes
package import KeyModel
import ServiceCore
import Sovereignty

/// A key as Vault's clients name it, and its name in Claviger.
package struct TransitKeyName: Hashable, Sendable {
    package static let defaultMount = MountPath.defaultTransit

    package let mount: String
    package let name: String
    package let key: KeyName

    /// In the default mount, a name that a key can have stands for that key. Any other name gets one that consists of
    /// the mount and the name in lower case, and of the beginning of their SHA-256.
    package init(_ name: String, in mount: String, of tenant: TenantName, placement: PlacementName) throws(KMSError) {
        guard MountPath.isKeyName(name) else { throw KMSError(.invalidRequest, MountPath.keyNameRule) }
        self.mount = mount
        self.name = name
        var own = name
        if mount != Self.defaultMount || !NameRules.isKeyPart(name) {
            let spelling = "\(mount)/\(name)"
            let digits = Hexadecimal.encode(try sha256(of: Array(spelling.utf8))).prefix(MountPath.digestDigits)
            let stem = MountPath.stem(of: spelling)
            own = stem.isEmpty ? String(digits) : "\(stem)-\(digits)"
        }
        key = try KeyName(placement: placement, tenant: tenant, key: own)
    }

    /// What `TransitSettings.spelling` of a key with this name is.
    var spelling: String { mount == Self.defaultMount && name == key.key ? "" : "\(mount)/\(name)" }

    /// What policies are asked about while the key does not exist.
    package var target: AccessTarget { AccessTarget(key, tags: [], spelling: spelling) }

    /// Why the key that has this name cannot be used through it, or nil.
    func mismatch(with found: Key) -> KMSError? {
        // A key has one path, or the removal of a mount would overlook it. An alias is not the key's own name.
        if found.name == key, !NameRules.same(found.transit.spelling, spelling) {
            return KMSError(reason: .differentKeyExists, "\(key) belongs to another path: choose another name")
        }
        // No policy can tell the mount from an alias's name, so anybody could have drawn the path's callers to a key.
        if found.name != key, !spelling.isEmpty {
            return KMSError(
                reason: .differentKeyExists,
                "an alias has the name \(key), and stands for no key at this path: remove it, or use its key's own path"
            )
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
}

package import FoundationEssentials
import KeyCrypto
import SwiftProtobuf

/// How an API server has protected a value in etcd. All of it is read from the value's unencrypted parts.
package struct Protection: Hashable, Sendable {
    /// The kinds of providers of an EncryptionConfiguration.
    package enum Provider: String, Sendable, Encodable {
        case claviger, identity, aescbc, aesgcm, secretbox
        case kmsV1 = "kms-v1"
        /// A KMS v2 plugin other than Claviger's.
        case kmsV2 = "kms-v2"
        /// The value has no known form, so it may need any key.
        case unparsable
    }

    /// The version of a Claviger key that wraps a seed.
    package struct KeyVersion: Hashable, Sendable {
        package let placement: String
        package let keyID: [UInt8]
        package let version: UInt32
    }

    private static let marker = Array("k8s:enc:".utf8)
    private static let kinds: [(prefix: [UInt8], provider: Provider)] = [
        (Array("kms:v2:".utf8), .kmsV2), (Array("kms:v1:".utf8), .kmsV1), (Array("aescbc:v1:".utf8), .aescbc),
        (Array("aesgcm:v1:".utf8), .aesgcm), (Array("secretbox:v1:".utf8), .secretbox),
    ]
    /// An API server encodes objects as protobuf, JSON or CBOR.
    private static let encodings: [[UInt8]] = [Array("k8s\0".utf8), Array("{".utf8), [0xD9, 0xD9, 0xF7]]
    private static let longestName = 256
    /// `clv1-` and 40 hexadecimal digits.
    private static let pluginKeyIDLength = 45

    package let provider: Provider
    /// The name of the KMS provider or of the static key in the EncryptionConfiguration.
    package private(set) var name: String?
    /// Set exactly if the provider is `claviger`.
    package private(set) var key: KeyVersion?
    /// The `key_id` that Claviger's plugin reported when the seed was wrapped.
    var pluginKeyID: String?

    /// Whether the value is known to be encrypted, by any provider.
    package var isEncrypted: Bool { provider != .identity && provider != .unparsable }

    package init(of value: Data) {
        if Self.encodings.contains(where: { value.starts(with: $0) }) {
            self.init(.identity)
        } else {
            self = Self.encrypted(value) ?? Protection(.unparsable)
        }
    }

    private init(_ provider: Provider, name: String? = nil, key: KeyVersion? = nil) {
        self.provider = provider
        self.name = name
        self.key = key
    }

    private static func encrypted(_ value: Data) -> Protection? {
        let tagged = value.dropFirst(marker.count)
        guard value.starts(with: marker), let kind = kinds.first(where: { tagged.starts(with: $0.prefix) }) else {
            return nil
        }
        let named = tagged.dropFirst(kind.prefix.count)
        guard let colon = named.prefix(longestName + 1).firstIndex(of: UInt8(ascii: ":")),
            let name = String(validating: named[..<colon], as: UTF8.self)
        else { return nil }
        guard kind.provider == .kmsV2 else { return Protection(kind.provider, name: name) }
        return wrapped(named[colon...].dropFirst(), providerName: name)
    }

    private static func wrapped(_ message: Data, providerName: String) -> Protection? {
        guard let object = try? Kubernetes_Storage_EncryptedObject(serializedBytes: message),
            !object.encryptedData.isEmpty, !object.keyID.isEmpty, !object.encryptedDekSource.isEmpty
        else { return nil }
        // Either sign is enough, so that a damaged value of Claviger does not pass for that of another plugin.
        let isOwn = object.keyID.hasPrefix("clv1-") || object.encryptedDekSource.starts(with: CiphertextHeader.magic)
        guard isOwn else { return Protection(.kmsV2, name: providerName) }
        guard let header = try? CiphertextHeader(parsing: Array(object.encryptedDekSource)), header.version > 0 else {
            return nil
        }
        let key = KeyVersion(placement: header.placement, keyID: header.keyID, version: header.version)
        var protection = Protection(.claviger, name: providerName, key: key)
        protection.pluginKeyID = object.keyID.utf8.count == pluginKeyIDLength ? object.keyID : nil
        return protection
    }
}

import KeyCrypto
import KeyFormats
import StrictJSON
import TextArmor

/// The versions that the source exports of one key. Only the version in use is decoded, because locked memory is small.
struct ExportedKey: Sendable, Redacted {
    private let type: KeyType
    private let materials: [UInt32: String]
    /// Empty for a key of the type `hmac`, whose material is its HMAC key.
    private let hmacKeys: [UInt32: String]

    /// Reads the key `name` of the transit mount `mount`.
    init(_ name: String, in mount: String, type: KeyType, from source: SourceConnection) async throws {
        self.type = type
        let hmacKeys = try await Self.versions(at: "\(mount)/export/hmac-key/\(name)", from: source)
        if case .hmac = type {
            self.materials = hmacKeys
            self.hmacKeys = [:]
        } else {
            let kind = type == .aes256 ? "encryption-key" : "signing-key"
            self.materials = try await Self.versions(at: "\(mount)/export/\(kind)/\(name)", from: source)
            self.hmacKeys = hmacKeys
        }
    }

    private static func versions(at path: String, from source: SourceConnection) async throws -> [UInt32: String] {
        guard let answer = try await source.read(path) else { throw OutdatedPlan() }
        var versions: [UInt32: String] = [:]
        for (name, value) in answer["keys"]?.members ?? [] {
            guard let number = UInt32(name), let text = value.text else { throw SourceError.malformed("keys") }
            versions[number] = text
        }
        return versions
    }

    /// The material in the form that nodes store.
    func material(of version: UInt32) throws -> SharedSecret {
        guard let text = materials[version] else { throw OutdatedPlan() }
        guard let material = decoded(text) else {
            throw SourceError.unusable("version \(version) is exported in a form that Claviger does not know")
        }
        return material
    }

    /// Nil for a key of the type `hmac`.
    func hmacKey(of version: UInt32) throws -> SharedSecret? {
        if case .hmac = type { return nil }
        guard let text = hmacKeys[version] else { throw OutdatedPlan() }
        guard let key = Self.secret(base64: text) else { throw SourceError.malformed("keys") }
        return key
    }

    /// The fingerprints of these versions, as nodes compute them.
    func fingerprints(of versions: ClosedRange<UInt32>) throws -> [UInt32: [UInt8]] {
        var fingerprints: [UInt32: [UInt8]] = [:]
        for version in versions { fingerprints[version] = try type.fingerprint(of: material(of: version)) }
        return fingerprints
    }

    private func decoded(_ text: String) -> SharedSecret? {
        if type.isSymmetric { return Self.secret(base64: text) }
        let key: PrivateKeyInfo?
        switch type {
        case .ed25519, .postQuantum:
            guard var bytes = Base64.decode(text) else { return nil }
            defer { bytes.wipe() }
            key = PrivateKeyInfo(raw: bytes, of: type)
        default:
            key = try? KeyFile(Array(text.utf8), path: nil).privateKey()
        }
        return key?.type == type ? key?.material : nil
    }

    private static func secret(base64 text: String) -> SharedSecret? {
        guard var bytes = Base64.decode(text) else { return nil }
        defer { bytes.wipe() }
        return try? SharedSecret(copying: bytes)
    }
}

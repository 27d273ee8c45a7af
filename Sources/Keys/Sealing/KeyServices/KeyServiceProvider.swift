import Bytes
import KeyCrypto

/// The wire protocol of one key service. Calls block.
protocol KeyService: Sendable {
    /// Encrypts under the present version of the key, and binds the result to the node.
    func encrypt(_ plaintext: [UInt8]) throws(SealError) -> KeyServiceCiphertext
    /// Passes no binding if `owner` is nil.
    func decrypt(_ ciphertext: KeyServiceCiphertext, boundTo owner: SealOwner?) throws(SealError) -> [UInt8]
    /// Has the next call get new credentials.
    func forgetCredentials()
}

/// What a key service has made of a root key.
struct KeyServiceCiphertext {
    /// Empty for a service that keeps all versions of a key.
    let version: String
    let bytes: [UInt8]

    /// Whether a text from a service or from the disk is fit for a URL, a terminal and a metric.
    static func isVersion(_ text: some StringProtocol) -> Bool {
        text.count <= 64 && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
    }

    init?(version: some StringProtocol, bytes: [UInt8]) {
        guard Self.isVersion(version), (1...8192).contains(bytes.count) else { return nil }
        self.version = String(version)
        self.bytes = bytes
    }
}

/// The content of a key service's slot in the keyring. Layout: `docs/reference/formats.md`.
struct KeyServiceWrap {
    /// Tells whether the seals file still names the key that wrapped.
    let keyDigest: [UInt8]
    let ciphertext: KeyServiceCiphertext

    init?(_ slot: KeyringFile.Slot) {
        guard slot.kind.isKeyService else { return nil }
        self.init(slot.wrapped)
    }

    init?(_ bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let keyDigest = reader.take(32), let version = reader.field(), let rest = reader.take(reader.remaining),
            let ciphertext = KeyServiceCiphertext(version: String(decoding: version, as: UTF8.self), bytes: rest)
        else { return nil }
        self.keyDigest = keyDigest
        self.ciphertext = ciphertext
    }

    /// Whether a key of this name has wrapped.
    func isUnder(_ key: KeyServiceKey) -> Bool { keyDigest == (try? key.digest()) }
}

/// The node that a wrap belongs to. Nodes may share a key, and still none starts on the keyring of another.
package struct SealOwner: Sendable {
    /// The federation's id in hexadecimal digits.
    let cluster: String
    /// The node whose disk has the wrap.
    package var node: String
    /// The node that calls the service. It is another one while it salvages that disk.
    let caller: String
    /// Those of the node's region.
    let jurisdictions: [String]
    /// The directory of the node's certificate.
    let identity: String

    package init(cluster: String, node: String, jurisdictions: [String], identity: String) {
        self.cluster = cluster
        self.node = node
        caller = node
        self.jurisdictions = jurisdictions
        self.identity = identity
    }

    var binding: [UInt8] { Array("claviger/root key/1/\(cluster)/\(node)".utf8) }

    /// An owner that no node is. The name tells the readers of a provider's log why the call was refused.
    var stranger: SealOwner {
        var other = self
        other.node += ".wrong-binding-test"
        return other
    }
}

/// A key in a key service as a seal.
struct KeyServiceProvider: SealProvider {
    private let key: KeyServiceKey
    private let service: any KeyService
    private let data: String
    private let owner: SealOwner

    init(_ key: KeyServiceKey, settings: SealSettings) {
        self.key = key
        data = settings.data
        owner = settings.owner
        service =
            switch key.service {
            case .transit(let own): TransitService(key, own, owner: settings.owner)
            case .aws(let own): AWSService(key, own, owner: settings.owner)
            case .google(let own): GoogleService(key, own, owner: settings.owner)
            case .azure(let own): AzureService(key, own, owner: settings.owner)
            case .kmip(let own): KMIPKeyService(key, own, owner: settings.owner)
            }
    }

    func wrap(_ root: SharedSecret, replacing _: WrappedRoot?) throws(SealError) -> [UInt8] {
        if let path = key.secretFile { try CredentialFile(path: path, data: data).checkIsApart() }
        var plaintext = root.revealed()
        defer { plaintext.wipe() }
        let ciphertext = try service.encrypt(plaintext)
        return try SealError.catching {
            var bytes = try key.digest()
            try bytes.append(field: ciphertext.version.utf8)
            return bytes + ciphertext.bytes
        }
    }

    func unwrap(_ wrapped: WrappedRoot) throws(SealError) -> SharedSecret? {
        // A start has no token, and one that is kept outlives the identity that it was issued to.
        if wrapped.isStored { service.forgetCredentials() }
        return try open(wrapped).root
    }

    func isBound(_ wrapped: WrappedRoot) throws(SealError) -> Bool {
        do throws(SealError) {
            if wrapped.isRootKey(try decrypt(wrapped, boundTo: owner.stranger)) { return false }
        } catch {
            // A policy that requires the binding denies a wrong one.
            guard error.mayBeRejection || error.code == .denied else { throw error }
        }
        // A refusal shows something only if the service gives the root key right after it.
        return try open(wrapped).tookBinding
    }

    func reset() { service.forgetCredentials() }

    /// A service that ignored the binding when it wrapped rejects that binding after its upgrade. So a stored wrap is
    /// also tried without one, which opens no wrap that is bound to any node.
    private func open(_ wrapped: WrappedRoot) throws(SealError) -> (root: SharedSecret, tookBinding: Bool) {
        do throws(SealError) {
            return (try decrypt(wrapped, boundTo: owner), true)
        } catch {
            guard wrapped.isStored, error.mayBeRejection, let root = try? decrypt(wrapped, boundTo: nil),
                wrapped.isRootKey(root)
            else { throw error }
            return (root, false)
        }
    }

    private func decrypt(_ wrapped: WrappedRoot, boundTo owner: SealOwner?) throws(SealError) -> SharedSecret {
        guard let wrap = KeyServiceWrap(wrapped.bytes) else {
            throw SealError(.rejected, SealError.foreignEntry)
        }
        var plaintext: [UInt8]
        do throws(SealError) {
            plaintext = try service.decrypt(wrap.ciphertext, boundTo: owner)
        } catch {
            // A right on a misspelt key would not help, though that is what the service asks for.
            guard error.code == .denied, !wrap.isUnder(key) else { throw error }
            throw error.reworded("\(SealError.otherKeyInSealsFile), or another address for it; \(error)")
        }
        defer { plaintext.wipe() }
        guard plaintext.count == KeyringFile.rootKeySize else { throw SealError(.rejected, SealError.otherKeyOrOwner) }
        return try SealError.catching { SharedSecret(try SecretBytes(wiping: &plaintext)) }
    }
}

extension KeyServiceKey {
    /// Equal for equal keys, without telling their name.
    package func digest() throws(SealError) -> [UInt8] {
        try SealError.catching { try SHA256Digest.hash(Array(identity.utf8)) }
    }
}

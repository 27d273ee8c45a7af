import KeyCrypto
package import YAMLGuard

/// What a node's command line says about its seals.
package struct SealSettings: Sendable {
    package let data: String
    package let passphrasePath: String?
    package let sealsPath: String?
    package let isProduction: Bool
    package var owner = SealOwner(cluster: "", node: "", jurisdictions: [], identity: "")
    package var host = ModuleHost()
    /// How long a proof counts. A seal whose next proof hangs, as on a dead network disk, is failing after that.
    package var proofLife = Duration.seconds(120)

    package init(data: String, passphrasePath: String?, sealsPath: String?, isProduction: Bool) {
        self.data = data
        self.passphrasePath = passphrasePath
        self.sealsPath = sealsPath
        self.isProduction = isProduction
    }

    /// Reads the seals file, if there is one.
    package func definitions() throws(DocumentError) -> [SealDefinition] {
        guard let sealsPath else { return [] }
        return try SealDefinition.load(from: sealsPath, within: owner.jurisdictions)
    }

    /// Where the sealed files are.
    package var directory: String { "\(data)/secrets" }
    /// The key that takes a passphrase's place in development.
    package var developmentKeyPath: String { "\(directory)/dev-seal.key" }

    /// A seal command for advice. It names the data directory, since the default may be another node's.
    package func command(_ arguments: String) -> String { "claviger seal \(arguments) --data \(data)" }
}

/// The seals that a node's files name at one moment.
struct SealSet: Sendable {
    private(set) var seals: [(definition: SealDefinition, provider: any SealProvider)] = []
    private var hasSealsFile = false

    init() {}

    /// Reads the files anew. Providers of `former` that stay as they were keep their sessions.
    init(_ settings: SealSettings, keeping former: SealSet) throws(SealError) {
        var definitions = try SealError.catching { try settings.definitions() }
        if let path = settings.passphrasePath, definitions.isEmpty || !Self.isEmpty(path) {
            definitions.insert(
                SealDefinition(name: SealDefinition.passphraseName, source: .passphrase(file: path)), at: 0)
        }
        hasSealsFile = settings.sealsPath != nil
        seals = definitions.map { definition in
            former.seals.first { $0.definition == definition } ?? (definition, Self.provider(definition, settings))
        }
    }

    /// An empty passphrase file turns that seal off, for services whose command line is fixed.
    private static func isEmpty(_ path: String) -> Bool {
        do { return try CredentialFile(path: path, data: "").read() == nil } catch { return false }
    }

    private static func provider(_ definition: SealDefinition, _ settings: SealSettings) -> any SealProvider {
        switch definition.source {
        case .passphrase(let path): PassphraseProvider(CredentialFile(path: path, data: settings.data))
        case .pkcs11(let key): PKCS11Provider(key, named: definition.name, settings: settings)
        case .escrow(let path): EscrowProvider(path: path)
        case .keyService(let key): KeyServiceProvider(key, settings: settings)
        }
    }

    var names: [String] { seals.map(\.definition.name) }

    subscript(name: String) -> (definition: SealDefinition, provider: any SealProvider)? {
        seals.first { $0.definition.name == name }
    }

    /// The passphrase of the command line.
    var passphrase: PassphraseProvider? { self[SealDefinition.passphraseName]?.provider as? PassphraseProvider }

    /// What a slot holds; nil for an escrow.
    func unwrap(_ slot: KeyringFile.Slot, of file: KeyringFile) throws(SealError) -> SharedSecret? {
        guard let seal = self[slot.name] else {
            throw SealError(.unavailable, "neither the command line nor the seals file defines this seal")
        }
        guard seal.definition.kind == slot.kind else {
            throw SealError(
                .rejected,
                "the seal was added as \(slot.kind), but the seals file defines it as \(seal.definition.kind)")
        }
        return try seal.provider.unwrap(Self.wrappedRoot(slot, of: file))
    }

    static func wrappedRoot(_ slot: KeyringFile.Slot, of file: KeyringFile) -> WrappedRoot {
        WrappedRoot(bytes: slot.wrapped, isStored: true) { root in
            do throws(CryptoError) {
                _ = try file.open(with: root)
                return true
            } catch {
                return false
            }
        }
    }

    /// Wraps the root key, and proves that the seal gives it back. `file` is the keyring that the new one replaces.
    func slot(
        _ name: String, for root: SharedSecret, replacing file: KeyringFile? = nil
    ) throws(SealError) -> KeyringFile.Slot {
        guard let seal = self[name] else {
            guard !hasSealsFile else { throw SealError(.refused, "the seals file has no seal \(name)") }
            throw SealError(
                .refused,
                "the node runs without --seals, so no file names the seal \(name); restart the node with a seals file")
        }
        var former: WrappedRoot?
        if let file, let slot = file.slots.first(where: { $0.name == name && $0.kind == seal.definition.kind }) {
            former = Self.wrappedRoot(slot, of: file)
        }
        do throws(SealError) {
            let wrapped = try seal.provider.wrap(root, replacing: former)
            let fresh = WrappedRoot(bytes: wrapped, isStored: false) { $0.bytes.constantTimeEquals(root.bytes) }
            if let back = try seal.provider.unwrap(fresh), !fresh.isRootKey(back) {
                throw SealError(.rejected, "the seal does not return the key that it wrapped")
            }
            return KeyringFile.Slot(name: name, kind: seal.definition.kind, wrapped: wrapped)
        } catch {
            throw error.reworded("seal \(name): \(error)")
        }
    }
}

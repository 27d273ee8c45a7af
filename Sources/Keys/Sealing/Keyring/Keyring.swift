import Dispatch
import Files
package import KeyCrypto
import Synchronization

/// The seal of a node's secrets, made of all its seals: a root key seals the files, and any one seal opens the root
/// key. That stays in memory, so a running node needs none of them.
///
/// A node with only a passphrase or the development file has no root key, and keeps the files that released programs
/// read. Methods block on disks and devices unless they say otherwise.
package final class Keyring: Seal, Redacted {
    struct State {
        var seals = SealSet()
        /// Nil while a seal is used directly.
        var file: KeyringFile?
        var isMirrored = true
        var root: SharedSecret?
        var predecessor: KeyringFile.Predecessor?
        /// The passphrase or development file, while files may be directly under it.
        var direct: (any Seal)?
        var opener: String?
        var proofs: [String: SealStatus.Proof] = [:]
        var proving: Set<String> = []
        var rewraps: [String: SealStatus.Proof] = [:]
        /// By slot, since only a new wrap can make up for a binding that was ignored.
        var bindings: [KeyringFile.Slot: SealStatus.Binding] = [:]
        /// Of key services. A changed definition has no entry, so it is tried at once.
        var paces: [SealDefinition: SealPace] = [:]
        /// There once the node follows the rotations of key services.
        var observeRewrap: (@Sendable (_ seal: String, RewrapEvent) -> Void)?
    }

    /// What only one change at a time may touch.
    struct Writer {
        /// The highest that may be on disk.
        var generation: UInt64
        /// Writes all sealed files anew; there once they are open.
        var reseal: (@Sendable () throws -> Void)?
    }

    package let name = "keyring"
    package let settings: SealSettings
    private let createdAt = ContinuousClock.now
    let state: Mutex<State>
    let writer: Mutex<Writer>
    private let observe: @Sendable (_ seal: String, _ problem: SealError?) -> Void

    /// Reads the keyring, if there is one. `observe` is told when a seal begins to fail, fails otherwise, or recovers.
    package init(
        _ settings: SealSettings, observe: @escaping @Sendable (String, SealError?) -> Void = { _, _ in }
    ) throws(SealError) {
        self.settings = settings
        self.observe = observe
        let found = try SealError.catching { try KeyringFile.load(from: settings.directory) }
        state = Mutex(State(file: found?.file, isMirrored: found?.isMirrored ?? true))
        writer = Mutex(Writer(generation: found?.file.generation ?? 0))
    }

    // MARK: - Sealing

    /// The first seals, and each may have sealed a file.
    private var keys: [any Seal] {
        state.withLock { state in
            guard let root = state.root else { return state.direct.map { [$0] } ?? [] }
            switch state.predecessor {
            case nil: return [RootKeySeal(root)]
            case .rootKey(let former): return [RootKeySeal(root), RootKeySeal(former)]
            case .directSeal: return [RootKeySeal(root)] + (state.direct.map { [$0] } ?? [])
            }
        }
    }

    package func seal(_ secret: borrowing SecretBytes, label: String) throws(CryptoError) -> [UInt8] {
        guard let key = keys.first else { throw .sealRefused("the node is sealed") }
        return try key.seal(secret, label: label)
    }

    package func unseal(_ record: [UInt8], label: String) throws(CryptoError) -> SecretBytes {
        for key in keys {
            do throws(CryptoError) {
                return try key.unseal(record, label: label)
            } catch {
                guard error == .sealRejected else { throw error }
            }
        }
        throw .sealRejected
    }

    // MARK: - Opening

    /// Whether files can be sealed and opened. Does not block.
    package var isOpen: Bool { !keys.isEmpty }
    /// Whether the node has a root key. Does not block.
    package var hasRootKey: Bool { state.withLock { $0.file != nil } }
    /// The seal that gave the root key. Does not block.
    package var opener: String? { state.withLock { $0.opener } }
    /// Whether a seal has yet to answer. Does not block.
    package var isProving: Bool { state.withLock { !$0.proving.isEmpty } }

    /// Tries to open. A keyring's seals are asked side by side, so that one that hangs delays no other, and `isOpen`
    /// follows the first good answer. A new node gets all its seals, or none.
    package func beginOpening() throws(SealError) {
        guard !hasRootKey else { return beginProofs() }
        let seals = try reload()
        let isNew = !TextFile.exists("\(settings.directory)/\(NodeKeys.fileName)")
        if isNew, seals.names.contains(where: { $0 != SealDefinition.passphraseName }) {
            return try create(under: seals)
        }
        guard seals.passphrase != nil || !settings.isProduction else {
            throw SealError(
                .refused,
                isNew
                    ? "the production profile requires a passphrase, or a seal in the seals file"
                    : "the secrets in \(settings.directory) have no keyring: start the node with their passphrase in "
                        + "--seal-passphrase-file, then run `claviger seal add`")
        }
        let direct = try directSeal(seals)
        state.withLock { $0.direct = direct }
    }

    private func directSeal(_ seals: SealSet) throws(SealError) -> any Seal {
        if let passphrase = seals.passphrase { return try passphrase.seal() }
        return try SealError.catching {
            try DevFileSeal(path: settings.developmentKeyPath, isProduction: settings.isProduction)
        }
    }

    /// Ends the processes of modules, once no proof uses them.
    package func close() {
        let seals = state.withLock { exchange(&$0.seals, with: SealSet()) }
        withExtendedLifetime(seals) {}
    }

    func reload() throws(SealError) -> SealSet {
        let seals = try SealSet(settings, keeping: state.withLock { $0.seals })
        // What is dropped may wait for a process, so that happens outside the lock.
        let former = state.withLock { state in
            state.paces = state.paces.filter { seals[$0.key.name]?.definition == $0.key }
            return exchange(&state.seals, with: seals)
        }
        withExtendedLifetime(former) {}
        return seals
    }

    // MARK: - Proofs

    /// Starts the proofs and rewraps that are due, unless the seal is busy with one already. It waits for none.
    package func beginProofs() {
        let seals = Result { () throws(SealError) in try reload() }
        for name in enrolled {
            let definition = try? seals.get()[name]?.definition
            let needsProof = isProofDue(definition)
            guard needsProof || isRewrapDue(definition), state.withLock({ $0.proving.insert(name).inserted }) else {
                continue
            }
            DispatchQueue(label: "claviger.seal").async {
                if needsProof { self.prove(name, among: seals) }
                if self.isRewrapDue(definition), case .success(let seals) = seals { self.rewrap(name, among: seals) }
                self.state.withLock { _ = $0.proving.remove(name) }
            }
        }
    }

    /// Has these seals, or all, give the root key back, each in a new session. A refused PIN is tried once more.
    package func prove(_ names: [String]) throws(SealError) {
        let seals = try reload()
        try checkAreEnrolled(names)
        for name in names.isEmpty ? enrolled : names {
            seals[name]?.provider.reset()
            prove(name, among: .success(seals), repeatsBindingTest: true)
        }
    }

    /// Takes the root key that the holder of an escrow's private key has unwrapped. It opens a node that waits.
    package func offer(_ root: SharedSecret, by name: String) throws(SealError) {
        try checkAreEnrolled([name])
        guard let file = state.withLock({ $0.file }),
            file.slots.contains(where: { $0.name == name && $0.kind == .escrow })
        else { throw SealError(.refused, "\(name) is not an escrow") }
        try accept(root, of: file, by: name, formerPassphrase: ownPassphrase)
        note(.init(provedAt: .now), of: name)
    }

    func prove(_ name: String, among seals: Result<SealSet, SealError>, repeatsBindingTest: Bool = false) {
        let (file, direct) = state.withLock { ($0.file, $0.direct) }
        var proof = state.withLock { SealStatus.Proof(provedAt: $0.proofs[name]?.provedAt) }
        do throws(SealError) {
            if let file {
                guard let slot = file.slot(name) else { return }
                if let root = try seals.get().unwrap(slot, of: file) {
                    try accept(root, of: file, by: name, formerPassphrase: ownPassphrase)
                    proof.provedAt = .now
                    testBinding(of: slot, in: file, among: try seals.get(), evenIfItHeld: repeatsBindingTest)
                }
            } else if let direct {
                try prove(direct: direct, among: seals.get())
                proof.provedAt = .now
            }
        } catch {
            proof.problem = advising(on: error, of: name)
        }
        // A change that has replaced the slot meanwhile has proved the seal itself.
        if state.withLock({ $0.file?.slot(name) }) == file?.slot(name) { note(proof, of: name) }
    }

    /// Throws unless the passphrase file, or the development file, still has what the node was started with.
    private func prove(direct: any Seal, among seals: SealSet) throws(SealError) {
        let label = PassphraseProvider.label
        let sample = try SealError.catching {
            try direct.seal(SystemRandom().secret(KeyringFile.rootKeySize), label: label)
        }
        if direct is PassphraseSeal {
            guard let passphrase = seals.passphrase else {
                throw SealError(.unavailable, "the seal's file contains no passphrase")
            }
            _ = try passphrase.open(sample)
            return
        }
        let path = settings.developmentKeyPath
        // `DevFileSeal` would make a new key in place of a missing one.
        guard TextFile.exists(path) else { throw SealError(.unavailable, "\(path) is missing") }
        do throws(CryptoError) {
            _ = try DevFileSeal(path: path, isProduction: false).unseal(sample, label: label)
        } catch {
            guard error == .sealRejected else { throw SealError(.unavailable, "\(error)") }
            throw SealError(.rejected, "the key in \(path) is not the one that sealed the node")
        }
    }

    /// Adds the next step where a seal has another passphrase or key than the one that sealed. Only an open node can
    /// rotate, and a rotation suits only a deliberate change.
    private func advising(on problem: SealError, of name: String) -> SealError {
        guard problem.code == .rejected else { return problem }
        var text = "\(problem); restore the previous one"
        if isOpen, name != SealDefinition.developmentName {
            text += ", or, if the change is intended, run `\(settings.command("rotate"))` before the node restarts"
        }
        return problem.reworded(text)
    }

    private func ownPassphrase() -> PassphraseProvider? { state.withLock { $0.seals }.passphrase }

    /// `formerPassphrase` is asked for if some files may still be directly under a passphrase.
    func accept(
        _ root: SharedSecret, of file: KeyringFile, by name: String, formerPassphrase: () -> PassphraseProvider?
    ) throws(SealError) {
        let predecessor: KeyringFile.Predecessor?
        do {
            predecessor = try file.open(with: root)
        } catch {
            throw SealError(.rejected, "the seal's key is not the one that sealed the node, or the keyring was changed")
        }
        guard !isOpen else { return }
        var direct: (any Seal)?
        if case .directSeal = predecessor {
            // Without that seal the files that still need it fail to open, and their error names them.
            let hasKey = TextFile.exists(settings.developmentKeyPath)
            let hadPassphrase = file.slots.contains { $0.name == SealDefinition.passphraseName }
            if hadPassphrase {
                direct = try? formerPassphrase()?.seal()
            } else if hasKey {
                direct = try? DevFileSeal(path: settings.developmentKeyPath, isProduction: false)
            }
        }
        state.withLock { [direct] state in
            guard state.root == nil else { return }
            state.root = root
            state.predecessor = predecessor
            state.direct = direct
            state.opener = name
        }
    }

    func note(_ proof: SealStatus.Proof, of name: String) {
        let former = state.withLock { state in
            state.changePace(of: name) { pace in
                pace.noteProof(problem: proof.problem?.code, at: .now)
                pace.postpone(by: proof.problem?.retryAfter, at: .now)
            }
            return state.proofs.updateValue(proof, forKey: name)
        }
        if former?.problem?.description != proof.problem?.description { observe(name, proof.problem) }
    }

    // MARK: - Status

    /// The seals that open the node's secrets.
    var enrolled: [String] { status.filter(\.isEnrolled).map(\.name) }

    func checkAreEnrolled(_ names: [String]) throws(SealError) {
        let enrolled = enrolled
        guard let unknown = names.first(where: { !enrolled.contains($0) }) else { return }
        throw SealError(.refused, "the node has no seal \(unknown); it has \(enrolled.joined(separator: ", "))")
    }

    /// Every seal that was added, then those that are only named in a file. Does not block.
    package var status: [SealStatus] {
        state.withLock { state in
            var rows = (state.file?.slots ?? []).map { slot in
                let wrap = KeyServiceWrap(slot)
                let named = state.seals[slot.name]?.definition.keyService
                return SealStatus(
                    name: slot.name, kind: slot.kind, isEnrolled: true,
                    proof: current(state.proofs[slot.name], of: slot.kind),
                    escrow: slot.kind == .escrow ? EscrowWrap(slot.wrapped) : nil,
                    key: named.flatMap { wrap?.isUnder($0) == true ? $0 : nil },
                    keyVersion: wrap?.ciphertext.version ?? "",
                    rewrap: state.rewraps[slot.name] ?? .init(), binding: state.bindings[slot])
            }
            if state.file == nil, let direct = state.direct {
                let isPassphrase = direct is PassphraseSeal
                let name = isPassphrase ? SealDefinition.passphraseName : SealDefinition.developmentName
                let proof = current(state.proofs[name], of: .passphrase)
                rows = [SealStatus(name: name, kind: isPassphrase ? .passphrase : nil, isEnrolled: true, proof: proof)]
            }
            let others = state.seals.seals.map(\.definition).filter { seal in !rows.contains { $0.name == seal.name } }
            return rows
                + others.map { seal in
                    // A new node has no slots while it waits for a key service.
                    let problem = state.file == nil ? state.proofs[seal.name]?.problem : nil
                    return SealStatus(
                        name: seal.name, kind: seal.kind, isEnrolled: false, proof: .init(problem: problem))
                }
        }
    }

    /// The last proof as it counts now.
    private func current(_ last: SealStatus.Proof?, of kind: SealDefinition.Kind) -> SealStatus.Proof {
        var proof = last ?? .init()
        let life = settings.proofLife + (kind.isKeyService ? SealPace.proofInterval : .zero)
        let isOverdue = kind != .escrow && .now - (proof.provedAt ?? createdAt) > life
        if isOverdue, proof.problem == nil {
            let seconds = life.components.seconds
            proof.problem = SealError(
                .unavailable, "the seal has not answered for \(seconds) s; check its files and device")
        }
        return proof
    }
}

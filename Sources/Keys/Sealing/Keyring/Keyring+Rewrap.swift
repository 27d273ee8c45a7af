import KeyCrypto
import Synchronization

/// What a node has to tell of following a key service's rotation.
package enum RewrapEvent: Sendable {
    case replaced(formerVersion: String, version: String)
    /// Under the same version, a wrap that is bound to the node has replaced one that was not.
    case bound
    /// The rewrap begins to fail, or fails otherwise than before.
    case failed(SealError)
}

/// Keeps the root key under the present version of each key service's key, because people destroy old versions.
extension Keyring {
    /// Lets `beginProofs` rewrap from now on. Call it after `attach`.
    package func followRotations(observe: @escaping @Sendable (_ seal: String, RewrapEvent) -> Void) {
        state.withLock { $0.observeRewrap = observe }
    }

    /// Rewraps these key services, or all, now. It then proves what is stored. `status` has the results.
    package func rewrap(_ names: [String]) throws(SealError) {
        guard state.withLock({ $0.observeRewrap != nil }) else {
            throw SealError(.refused, "the node is sealed, or still starting")
        }
        let seals = try reload()
        try checkAreEnrolled(names)
        let services = status.filter { $0.isEnrolled && $0.kind?.isKeyService == true }.map(\.name)
        if let other = names.first(where: { !services.contains($0) }) {
            throw SealError(.refused, "\(other) is not a key service, so it has no key versions to follow")
        }
        guard !services.isEmpty else { throw SealError(.refused, "the node has no seal by a key service") }
        for name in names.isEmpty ? services : names {
            seals[name]?.provider.reset()
            rewrap(name, among: seals)
            prove(name, among: .success(seals))
        }
        // A copy of the keyring that was not written would still need the old version.
        try complete()
    }

    func isProofDue(_ definition: SealDefinition?) -> Bool {
        state.withLock { state in definition.flatMap { state.paces[$0] }.map { $0.proofDue <= .now } ?? true }
    }

    func isRewrapDue(_ definition: SealDefinition?) -> Bool {
        guard let definition, definition.kind.isKeyService else { return false }
        return state.withLock { $0.observeRewrap != nil && $0.paces[definition].map { $0.rewrapDue <= .now } ?? true }
    }

    func rewrap(_ name: String, among seals: SealSet) {
        do throws(SealError) {
            while try !attemptRewrap(name, among: seals) {}
            noteRewrap(problem: nil, of: name)
        } catch {
            noteRewrap(problem: error, of: name)
        }
    }

    func noteRewrap(problem: SealError?, of name: String) {
        let (former, observe) = state.withLock { state in
            let former = state.rewraps[name]
            state.rewraps[name] = .init(provedAt: problem == nil ? .now : former?.provedAt, problem: problem)
            state.changePace(of: name) { pace in
                pace.noteRewrap(hasSucceeded: problem == nil, at: .now)
                pace.postpone(by: problem?.retryAfter, at: .now)
            }
            return (former, state.observeRewrap)
        }
        if let problem, problem.description != former?.problem?.description { observe?(name, .failed(problem)) }
    }

    /// Returns false if another change came between. No lock is held while the service is asked.
    private func attemptRewrap(_ name: String, among seals: SealSet) throws(SealError) -> Bool {
        let (file, root, observe) = state.withLock { ($0.file, $0.root, $0.observeRewrap) }
        guard let file, let root, let slot = file.slot(name) else { return true }
        guard let key = seals[name]?.definition.keyService, let stored = KeyServiceWrap(slot), key.kind == slot.kind
        else { throw SealError(.refused, "the seals file does not define this seal as \(slot.kind)") }
        let isSameName = stored.isUnder(key)
        try checkIsSameKey(slot, of: file, root: root, isSameName: isSameName, among: seals)
        let fresh = try seals.slot(name, for: root)
        let version = KeyServiceWrap(fresh)?.ciphertext.version ?? ""
        let isOutdated = !isSameName || version != stored.ciphertext.version
        guard isOutdated || state.withLock({ $0.bindings[slot] }) == .isIgnored else { return true }
        let new = try admit(fresh, for: root, replacing: slot, among: seals)
        guard isOutdated || new.binding == .holds else { return true }
        guard try replace(slot, with: new) else { return false }
        observe?(name, isOutdated ? .replaced(formerVersion: stored.ciphertext.version, version: version) : .bound)
        return true
    }

    /// Neither a mistake in the seals file nor a wrong server behind the right address may move the root key to another
    /// key. A renamed key still opens the slot. A denial under the right name may be that of a destroyed version.
    private func checkIsSameKey(
        _ slot: KeyringFile.Slot, of file: KeyringFile, root: SharedSecret, isSameName: Bool, among seals: SealSet
    ) throws(SealError) {
        do throws(SealError) {
            if try seals.unwrap(slot, of: file)?.bytes.constantTimeEquals(root.bytes) == true { return }
        } catch {
            if error.code == .unavailable { throw error }
            if error.code == .denied, isSameName { return }
        }
        let cause =
            isSameName ? "the service no longer has the key that sealed the node" : SealError.otherKeyInSealsFile
        throw SealError(
            .refused,
            "\(cause); restore the previous one, or, if the change is intended, run `\(settings.command("rotate"))`")
    }
}

extension Keyring.State {
    /// Does nothing for a seal that is no key service.
    mutating func changePace(of name: String, _ change: (inout SealPace) -> Void) {
        guard let definition = seals[name]?.definition, definition.kind.isKeyService else { return }
        change(&paces[definition, default: SealPace(at: .now)])
    }
}

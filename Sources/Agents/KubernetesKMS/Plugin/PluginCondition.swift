/// The key in use and how its last check went. Read and replaced as a whole.
struct PluginCondition: Sendable {
    enum Health: Hashable, Sendable {
        /// Not yet checked.
        case starting
        case good
        /// The check failed, but the key is not known to be unusable.
        case troubled(String)
        /// The key must not be used: it is disabled or missing, or the plugin's right to it is gone.
        case unusable(String)
    }

    private(set) var key: UpstreamKey?
    private(set) var identifier = ""
    private(set) var health = Health.starting
    /// When encrypt and decrypt last succeeded with the key in use.
    private(set) var verifiedAt: ContinuousClock.Instant?
    /// Counts the changes of the key in use, so that a look can tell whether another look overtook it.
    private var changes = 0
    /// Whether a quorum has ever contradicted the key in use. A holder from before a restore may still describe the
    /// lost version, which looks like a rotation, so every later change requires a quorum.
    private var wasContradicted = false
    /// Why the key must not be used, until a look finds that it works.
    private var prohibition: String?

    /// Whether `seen` has the key_id in use.
    func isInUse(_ seen: UpstreamKey) -> Bool { KeyIdentifier.make(seen) == identifier }

    /// Whether `seen` is neither the key in use nor a plain rotation of it. Either the holder that answered lags, or
    /// the federation has lost the version in use. Only a quorum can tell which.
    func isContradicted(by seen: UpstreamKey) -> Bool {
        guard let key, !isInUse(seen) else { return false }
        let isRotation = seen.version > key.version && seen.hasMaterial(of: key)
        return !isRotation
    }

    /// Whether the answer of a single holder is too little to act on `seen`.
    func requiresQuorum(for seen: UpstreamKey) -> Bool {
        isContradicted(by: seen) || (wasContradicted && !isInUse(seen))
    }

    /// Uses `confirmed` in place of the key that it contradicts. This does not wait for a proof, because an API server
    /// prolongs its seed for as long as Status names the former key_id.
    ///
    /// - Parameter start: the condition before the quorum was asked. If the key in use has changed since then, the
    ///   answer may be the older of the two, and nothing happens.
    mutating func replace(with confirmed: UpstreamKey, askedAt start: PluginCondition) {
        guard changes == start.changes else { return }
        use(confirmed)
        wasContradicted = true
        if prohibition == nil { health = .troubled("the key has changed, and has not passed a check since") }
    }

    /// Takes the result of a look that began at `start`: `seen` works, as proved at `proof`, or earlier if that is nil.
    /// Looks may overlap, so one that ends with an outdated key changes nothing.
    mutating func found(_ seen: UpstreamKey, provedAt proof: ContinuousClock.Instant?, askedAt start: PluginCondition) {
        if !isInUse(seen) {
            let isOutdated = changes != start.changes && requiresQuorum(for: seen)
            guard proof != nil, !isOutdated else { return }
            use(seen)
        }
        if let proof { verifiedAt = max(proof, verifiedAt ?? proof) }
        health = .good
        prohibition = nil
    }

    /// Takes a call that was served with `key` for a proof. A key that must not be used stays so until a look finds
    /// otherwise, because the call may have begun before.
    mutating func worked(_ key: UpstreamKey?) {
        guard let key, isInUse(key) else { return }
        switch health {
        case .starting, .unusable: break
        case .good, .troubled:
            health = .good
            verifiedAt = .now
        }
    }

    /// Takes a look that failed. A failure that says nothing about the key does not lift a prohibition: the API server
    /// would write again, for example during a restore that turns out to lack its version.
    mutating func failed(_ error: UpstreamError) {
        switch error.kind {
        case .disabled, .refused, .notFound:
            prohibition = error.message
            health = .unusable(error.message)
        case .unreachable: noteTrouble("the federation cannot be reached: \(error.message)")
        case .deadline: noteTrouble("the federation does not answer: \(error.message)")
        case .unavailable, .invalid, .rejectedCiphertext, .versionRetired:
            noteTrouble("the check of the key failed: \(error.message)")
        }
    }

    private mutating func noteTrouble(_ reason: String) {
        if let prohibition, key != nil {
            health = .unusable("\(reason); before that: \(prohibition)")
        } else {
            health = .troubled(reason)
        }
    }

    private mutating func use(_ new: UpstreamKey) {
        key = new
        identifier = KeyIdentifier.make(new)
        verifiedAt = nil
        changes += 1
    }
}

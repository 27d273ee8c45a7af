/// What the federation says of the plugin's key.
package struct UpstreamKey: Hashable, Sendable {
    /// The federation's id; part of every key_id, so that two federations never give the same one.
    package var cluster: [UInt8]
    package var key: [UInt8]
    /// The version that new data is to be wrapped with.
    package var version: UInt32
    /// Milliseconds since 1970 at which that version became the one to use.
    package var activatedAt: Int64
    package var isEnabled: Bool
    /// When each version that is not destroyed was created, by its number. A key that was restored from a backup gives
    /// the numbers of its lost versions to new material, and only this time tells the two apart.
    package var creationTimes: [UInt32: Int64]
    /// Set if the configured name is an alias.
    var resolvedAlias: ResolvedAlias?

    struct ResolvedAlias: Hashable, Sendable {
        let alias: String
        let keyName: String
    }

    package init(
        cluster: [UInt8], key: [UInt8], version: UInt32, activatedAt: Int64, isEnabled: Bool,
        creationTimes: [UInt32: Int64] = [:]
    ) {
        self.cluster = cluster
        self.key = key
        self.version = version
        self.activatedAt = activatedAt
        self.isEnabled = isEnabled
        self.creationTimes = creationTimes
    }

    /// Whether this key still has the material that `earlier` wrapped new data with.
    func hasMaterial(of earlier: UpstreamKey) -> Bool {
        key == earlier.key && creationTimes[earlier.version] == earlier.creationTimes[earlier.version]
    }
}

/// Why the federation did not do what the plugin asked. `message` holds no secret.
package struct UpstreamError: Error, Hashable, Sendable {
    /// What the plugin does about it, and tells the API server.
    package enum Kind: Hashable, Sendable {
        /// No connection to a node carried the call.
        case unreachable
        /// A node answered, but did not serve the call. A later call may succeed.
        case unavailable
        case refused, disabled, notFound, rejectedCiphertext, deadline, invalid
        /// The pinned version may not encrypt: it was rotated away, or the whole key is disabled. A look at the key
        /// tells.
        case versionRetired
    }

    package var kind: Kind
    package var message: String
    /// The name of the reason, if a node has given one.
    package var reason: String?

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }
}

/// Calls the federation with the plugin's key. `FailoverClient` does so in production, a table in tests.
package protocol KeyUpstream: Sendable {
    /// Why the plugin's own certificate cannot be used now, though connections that were made before may go on; nil
    /// within its term.
    var certificateProblem: String? { get }
    /// The key as it is now. `confirmed` asks for a read that a quorum has confirmed.
    func describe(confirmed: Bool, deadline: ContinuousClock.Instant) async throws(UpstreamError) -> UpstreamKey
    func encrypt(
        _ plaintext: [UInt8], version: UInt32, context: [(key: String, value: String)],
        deadline: ContinuousClock.Instant
    ) async throws(UpstreamError) -> [UInt8]
    func decrypt(_ ciphertext: [UInt8], context: [(key: String, value: String)], deadline: ContinuousClock.Instant)
        async throws(UpstreamError) -> [UInt8]
}

extension KeyUpstream {
    package var certificateProblem: String? { nil }

    /// Encrypts and decrypts with the key. Throws if that does not work.
    func prove(_ key: UpstreamKey, sample: [UInt8], deadline: ContinuousClock.Instant) async throws(UpstreamError) {
        let context = [(key: KMSPlugin.contextKey, value: KeyIdentifier.make(key))]
        let ciphertext = try await encrypt(sample, version: key.version, context: context, deadline: deadline)
        guard try await decrypt(ciphertext, context: context, deadline: deadline) == sample else {
            throw UpstreamError(.unavailable, "the key did not decrypt its own ciphertext")
        }
    }
}

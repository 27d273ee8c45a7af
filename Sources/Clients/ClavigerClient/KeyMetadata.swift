import ClientAPI
public import FoundationEssentials

/// All there is to know of a key but its material.
public struct KeyMetadata: Hashable, Sendable {
    /// What a key or version may be used for.
    public enum State: String, Hashable, Sendable {
        /// Not yet in use: a new version on its way to the holders, or a key that its KMIP client has not activated.
        case pending
        /// Encrypts and decrypts.
        case active
        /// Neither encrypts nor decrypts, until it is enabled.
        case disabled
        /// Decrypts only.
        case deactivated
        /// Decrypts only for a call that allows it.
        case compromised
        /// Below the key's floor.
        case archived
        /// Imported, and past its end date.
        case expired
        case pendingDestruction, destroyed
        /// A state that this client does not know.
        case unknown
    }

    /// One version of a key.
    public struct Version: Hashable, Sendable {
        public let number: UInt32
        public let state: State
        public let created: Date
        public let expires: Date?
        public let destroyAfter: Date?
        public let destroyed: Date?
        /// The number that its ciphertexts and signatures name, if a merge has given the version another one.
        public let madeAs: UInt32?
    }

    /// The key rotates when its primary version reaches one of these; zero is no limit.
    public struct Rotation: Hashable, Sendable {
        public let age: Duration
        public let uses: UInt64
        public let bytes: UInt64
    }

    /// The full name, `placement/tenant/key`.
    public let name: String
    /// `destroyed` or `pendingDestruction` if all versions are. Otherwise `disabled`, or that of the primary version;
    /// where that is destroyed or pending destruction, that of the newest version which is not.
    public let state: State
    /// Grows with each change of the key.
    public let generation: UInt64
    public let algorithm: String
    public let purpose: String
    public let isExportable: Bool
    public let isImported: Bool
    /// Whether KMIP clients can fetch the material in the clear.
    public let isReleasable: Bool
    /// The oldest version that may still be used.
    public let floor: UInt32
    /// Nil where the key has no rule of its own.
    public let rotation: Rotation?
    public let created: Date
    public let tags: [String: String]
    /// The version that encrypts.
    public let primaryVersion: UInt32
    public let versions: [Version]

    init(_ key: Claviger_V1_Key) {
        name = key.name
        state = State(key.state)
        generation = key.generation
        algorithm = key.algorithm
        purpose = key.purpose
        isExportable = key.exportable
        isImported = key.imported
        isReleasable = key.releasable
        floor = key.floor
        let limits = key.rotation
        rotation =
            key.hasRotation
            ? Rotation(age: .milliseconds(limits.ageMilliseconds), uses: limits.uses, bytes: limits.bytes) : nil
        created = Date(milliseconds: key.created)
        tags = key.tags
        primaryVersion = key.primaryVersion
        versions = key.versions.map {
            Version(
                number: $0.number, state: State($0.state), created: Date(milliseconds: $0.created),
                expires: Date(ifSet: $0.expires), destroyAfter: Date(ifSet: $0.destroyAfter),
                destroyed: Date(ifSet: $0.destroyed), madeAs: $0.madeAs == 0 ? nil : $0.madeAs)
        }
    }
}

extension KeyMetadata.State {
    fileprivate init(_ state: Claviger_V1_KeyState) {
        switch state {
        case .pending, .preActive: self = .pending
        case .active: self = .active
        case .disabled: self = .disabled
        case .deactivated: self = .deactivated
        case .pendingDestruction: self = .pendingDestruction
        case .compromised: self = .compromised
        case .archived: self = .archived
        case .expired: self = .expired
        case .destroyed: self = .destroyed
        case .unspecified, .UNRECOGNIZED: self = .unknown
        }
    }
}

extension Date {
    fileprivate init(milliseconds: Int64) { self.init(timeIntervalSince1970: Double(milliseconds) / 1000) }

    fileprivate init?(ifSet milliseconds: Int64) {
        guard milliseconds != 0 else { return nil }
        self.init(milliseconds: milliseconds)
    }
}

/// What a command came to: the same on every replica. A refusal is a committed fact like any other.
///
/// Indirect, because outcomes are kept by the thousand and passed on, and a key has many parts to copy.
package indirect enum CommandOutcome: Hashable, Sendable {
    case created(Key)
    case updated(Key)
    case accepted
    case epoch(Epoch)
    /// Changes to resources were applied. All puts of an entry get one generation; it is zero without a put.
    case resources(generation: UInt64)
    /// The version of a secret that was written, or deleted as the current one.
    case secretVersion(SecretVersion)
    case rejected(Rejection)

    package var isRejection: Bool { if case .rejected = self { true } else { false } }

    /// The error for the caller, or nil.
    package var refusal: KMSError? {
        if case .rejected(let rejection) = self { KMSError(rejection) } else { nil }
    }

    /// The key that was made or changed, or nil.
    package var key: Key? {
        switch self {
        case .created(let key), .updated(let key): key
        case .accepted, .epoch, .resources, .secretVersion, .rejected: nil
        }
    }

    /// The version of a secret that the command has written or deleted, or nil.
    package var secretVersion: SecretVersion? {
        if case .secretVersion(let version) = self { version } else { nil }
    }
}

/// The state that callers see of a key or a version. Every reply, command and report takes it from `Key.status`. The
/// raw values are those of `KeyState` in key_service.proto.
package enum KeyStatus: Int, Hashable, Sendable, CaseIterable {
    case pending = 1
    case active, disabled, pendingDestruction, destroyed, deactivated, compromised, archived, expired, preActive

    /// The name in commands and reports.
    package var text: String {
        switch self {
        case .pending: "pending"
        case .active: "active"
        case .disabled: "disabled"
        case .pendingDestruction: "pending destruction"
        case .destroyed: "destroyed"
        case .deactivated: "deactivated"
        case .compromised: "compromised"
        case .archived: "archived"
        case .expired: "expired"
        case .preActive: "pre-active"
        }
    }
}

extension Key {
    /// The state of the whole key. `now` is in milliseconds since 1970, and is read only for a key that has dates.
    ///
    /// A key is destroyed, or pending destruction, only if all its versions are, and then whether it is disabled or
    /// not. Otherwise the primary version stands for the key, or the newest remaining one if the primary is ending.
    package func status(at now: @autoclosure () -> Int64) -> KeyStatus {
        let primary = primaryVersion.flatMap { $0.state.isEnding ? nil : $0 }
        guard let version = primary ?? versions.last(where: { !$0.state.isEnding }) else {
            return isDestroyed ? .destroyed : .pendingDestruction
        }
        return isEnabled ? status(of: version, at: now()) : .disabled
    }

    /// The state of one version. The floor and the end date show where its own state would let it be used.
    package func status(of version: KeyVersion, at now: @autoclosure () -> Int64) -> KeyStatus {
        let version = object?.dates.isEmpty == false ? version.following(object?.dates, at: now()) : version
        if version.state.permits(.process) {
            if let end = version.expiry?.date, end <= now() { return .expired }
            if version.originalNumber < floor { return .archived }
            if origin?.isLeaseOver(at: now()) == true { return .expired }
        }
        switch version.state {
        case .preActive: return .pending
        case .active: return .active
        case .suspended: return .disabled
        case .deactivated: return .deactivated
        case .compromised: return .compromised
        case .pendingDestruction: return .pendingDestruction
        case .destroyed: return .destroyed
        case .awaitingActivation: return .preActive
        }
    }
}

extension KeyVersion {
    /// The date of a scheduled destruction, or the end date of imported material if that comes first. Nil unless the
    /// version is pending destruction.
    package var scheduledDestruction: Int64? {
        guard case .pendingDestruction(let deadline, _) = state else { return nil }
        return min(deadline, expiry?.date ?? deadline)
    }
}

/// Why a version was added to a key.
package enum RotationCause: Hashable, Sendable {
    /// Somebody asked for it. The age that a rotation policy limits begins anew.
    case request
    /// A node added it by itself, as when a rotation policy has reached a bound.
    case policy
    /// Somebody asked for it, and the next rotation by age stays at its date, as the AWS KMS API promises.
    case requestBesideSchedule

    /// The lowest feature level whose rows can record the cause. Below it, a rotation counts as a `request`.
    package var featureLevel: UInt32 {
        switch self {
        case .request: FeatureLevel.first
        case .policy: FeatureLevel.partialKeyChanges
        case .requestBesideSchedule: FeatureLevel.awsSchedulesAndGrants
        }
    }
}

extension Key {
    /// The date from which a rotation policy counts the key's age. Nil if the primary version was never activated.
    package var rotationAgeStart: Int64? {
        guard let current = primaryVersion, let activation = current.activatedAt else { return nil }
        guard current.cause == .requestBesideSchedule else { return activation }
        let start = versions.last { version in
            let hasProtected = version.number < primary && version.madeAs == nil && version.activatedAt != nil
            return hasProtected && version.cause != .requestBesideSchedule
        }
        return start?.activatedAt ?? activation
    }
}

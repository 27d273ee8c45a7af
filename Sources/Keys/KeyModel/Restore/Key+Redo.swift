import Sovereignty

extension RepeatedChange {
    /// The key that the change is about; nil where it is about a resource, a tenant or a caller.
    package var key: KeyID? {
        switch self {
        case .disableKey(let id), .changeVersion(let id, _, _, _), .revokeGrant(let id, _), .recordExport(let id, _, _):
            id
        case .limitCaching(let id, _): id
        case .deleteResource, .destroySecret, .limitTenantCaching, .revokeName: nil
        }
    }

    /// The resource that the change is about; nil where it is about a key.
    package var resourceID: ResourceID? {
        switch self {
        case .deleteResource(let id, _), .destroySecret(let id, _, _, _): id
        default: nil
        }
    }

    /// Whether the change deletes this resource.
    package func deletes(_ resource: Resource) -> Bool {
        guard case .deleteResource(let id, let generation) = self else { return false }
        return id == resource.id && resource.generation <= generation
    }

    /// The version that the change is about. Nil where it is about the key, or about all of its versions.
    package var version: KeyVersionNumber? {
        switch self {
        case .disableKey, .revokeGrant, .deleteResource, .destroySecret, .limitCaching, .limitTenantCaching,
            .revokeName:
            nil
        case .changeVersion(_, let number, _, _): number
        case .recordExport(_, let number, _): number
        }
    }

    /// The feature level from which all replicas can read the change.
    package var featureLevel: UInt32 {
        if case .revokeName = self { FeatureLevel.revokedNames } else { FeatureLevel.safeRestores }
    }

    /// Whether the change has to be made again after others, although it was made before them too.
    package var dependsOnOrder: Bool {
        if case .limitCaching = self { true } else { false }
    }

    /// Whether the change revokes this grant of its key.
    package func revokes(_ grant: Grant) -> Bool {
        guard case .revokeGrant(_, let id) = self else { return false }
        return NameRules.same(grant.id, id)
    }
}

extension Key {
    /// Makes a change of this key again, as far as the key has its versions. Grants are not part of a key.
    package mutating func redo(_ change: RepeatedChange, tenant: Tenant? = nil, now: Int64) {
        switch change {
        case .disableKey: isEnabled = false
        case .changeVersion(_, let number, let change, let time):
            var places = versions.indices.filter { number == nil || versions[$0].number == number }
            // If no version waited for it, the schedule is lost too, and any version may be meant.
            let waiting = places.filter { versions[$0].mayBeDestroyed(at: time) }
            if change == .destroyed, !waiting.isEmpty { places = waiting }
            for place in places {
                versions[place].redo(change, madeAt: min(max(time, 0), Milliseconds.latest), now: now)
            }
        case .limitCaching(_, let lost): redoCaching(lost, tenant: tenant)
        case .revokeGrant, .deleteResource, .destroySecret, .limitTenantCaching, .revokeName: break
        case .recordExport(_, let number, let export): redo(export, of: number)
        }
    }
}

extension KeyVersion {
    fileprivate func mayBeDestroyed(at time: Int64) -> Bool {
        guard state != .destroyed else { return false }
        return state.isEnding || state == .suspended || expiry.map { $0.date <= time } ?? false
    }

    fileprivate mutating func redo(_ change: RepeatedChange.VersionChange, madeAt time: Int64, now: Int64) {
        guard state != .destroyed else { return }
        switch change {
        case .deactivated:
            // A disabled version must not open again by this.
            guard state != .suspended, let next = state.after(.deactivate) else { return }
            state = next
            deactivatedAt = time
        case .compromised:
            compromisedAt = compromisedAt ?? time
            if state != .suspended { state = state.after(.compromise) ?? state }
        case .scheduledForDestruction, .destroyed:
            if !state.isEnding { state = .suspended }
            if change == .destroyed { returned = VersionReturn(destroyedAt: time, restoredAt: now) }
        }
    }
}

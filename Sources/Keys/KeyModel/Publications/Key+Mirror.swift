/// Makes the versions of a copy follow those of its owner. Apply destroys afterwards what the owner has destroyed.
extension Key {
    /// Whether the owner's key continues this copy. After a restore the owner may lack versions, have other material
    /// under their numbers, or protect now or next with a version that the copy has destroyed.
    func matches(_ published: PublishedKey) -> Bool {
        guard algorithm == published.algorithm, purpose == published.purpose,
            versions.count <= published.versions.count
        else { return false }
        return zip(versions, published.versions).allSatisfy { own, owners in
            let protects = owners.state == .active || owners.state == .preActive
            let hasReturned = own.state == .destroyed && protects && own.expiry == nil
            return own.createdAt == owners.createdAt && !hasReturned
        }
    }

    /// Takes over the owner's versions and states. A destroyed version stays as it is.
    mutating func mirror(
        _ published: PublishedKey, material: [Rewrap.Version], now: Int64, in lifecycle: LifecycleRecord
    ) {
        origin?.terms = published.terms
        primary = published.primary
        floor = published.floor
        follow(published.caching)
        for (place, owners) in published.versions.enumerated() {
            let number = KeyVersionNumber(UInt32(place) + 1)
            if place == versions.count {
                versions.append(
                    KeyVersion(number: number, state: .suspended, wrapped: nil, createdAt: owners.createdAt))
            }
            guard versions[place].state != .destroyed, owners.state != .destroyed else { continue }
            versions[place].wrapped = versions[place].wrapped ?? material.first { $0.number == number }?.wrapped
            versions[place].activatedAt = owners.activatedAt
            versions[place].adopt(owners.state, now: now)
            guard let end = owners.expiresAt, versions[place].expiry == nil else { continue }
            versions[place].expiry = Deadline(date: end, elapsed: lifecycle.elapsed + max(0, end - now))
            versions[place].expiry?.elapsed += Deadline.longestTick
        }
    }

    /// Takes over only what stops a use, from an owner whose publication has ended or whose versions have diverged.
    mutating func restrict(to published: PublishedKey, now: Int64) {
        for place in versions.indices where versions[place].state != .destroyed {
            let state = versions[place].state
            guard place < published.versions.count, published.versions[place].createdAt == versions[place].createdAt
            else {
                // The owner could not open what this version protects.
                if state == .active { versions[place].adopt(.deactivated, now: now) }
                continue
            }
            let owners = published.versions[place].state
            let isStricter = KeyUse.allCases.contains { state.permits($0) && !owners.permits($0) }
            let stopsCompromised = state == .compromised && owners.isEnding
            if isStricter || stopsCompromised, owners != .destroyed { versions[place].adopt(owners, now: now) }
        }
        floor = max(floor, min(published.floor, primary))
        follow((caching.policy ?? .off).limited(to: published.caching))
    }

    private mutating func follow(_ policy: CachePolicy) { caching.adopt(policy.isOff ? nil : policy) }
}

extension KeyVersion {
    /// A version without material shows as disabled. A scheduled destruction never falls due here, because the owner
    /// may cancel it while the link is down.
    fileprivate mutating func adopt(_ owners: KeyState, now: Int64) {
        state = wrapped == nil && !owners.isEnding ? .suspended : owners
        if owners == .deactivated { deactivatedAt = deactivatedAt ?? now }
        if owners == .compromised { compromisedAt = compromisedAt ?? now }
        destruction = owners.isEnding ? destruction ?? Destruction(unusableSince: now) : nil
        destruction?.dueElapsed = Milliseconds.latest
    }
}

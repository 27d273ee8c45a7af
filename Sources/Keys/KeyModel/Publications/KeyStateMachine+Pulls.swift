/// Applies the owner's answer to a subscription and its copy.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ pull: PublicationCommand.ApplyPull, index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        guard pull.isWellFormed else { throw Refusal(.malformedPull) }
        let answer = pull.answer
        guard var subscription = subscription(pull.name, in: &table), subscription.serial == pull.subscription else {
            throw Refusal(.pullOvertaken)
        }
        guard subscription.wipe == nil else {
            if answer.acknowledgesWipe { acknowledgeWipe(of: subscription, now: now, in: &table) }
            return .accepted
        }
        guard answer.position >= subscription.ownerPosition else { throw Refusal(.pullOvertaken) }
        if let id = answer.key?.id, id != subscription.key ?? id { throw Refusal(.pullOvertaken) }
        // A placement is closed while it has no key, and a copy would be deleted with it.
        guard try !placement(of: &table).isClosed else {
            throw Refusal(.placementBeingRemoved, .placement(pull.name.placement))
        }
        guard table.epochStatus().current != nil, table.tenant(pull.name.tenant) != nil else {
            throw Refusal(.keyHierarchyBroken)
        }
        for version in pull.material {
            try check(version.wrapped, of: answer.key?.algorithm ?? .aes256, tenant: pull.name.tenant, in: &table)
        }

        if subscription.isChanged(by: answer) || !pull.material.isEmpty { subscription.changeIndex = index }
        let before = subscription
        subscription.ownerStatus = answer.status
        subscription.ownerPosition = answer.position
        if let published = answer.key {
            try follow(published, of: pull, with: &subscription, index: index, now: now, in: &table)
        }
        if subscription != before || subscription.changeIndex == index { put(subscription, now: now, in: &table) }
        return .accepted
    }

    private static func acknowledgeWipe<Table: KeyTable>(
        of subscription: Subscription, now: Int64, in table: inout Table
    ) {
        guard !subscription.isRemoved else { return table.removeResource(Subscription.id(of: subscription.name)) }
        var subscription = subscription
        subscription.wipe?.isAcknowledged = true
        put(subscription, now: now, in: &table)
    }

    private static func follow<Table: KeyTable>(
        _ published: PublishedKey, of pull: PublicationCommand.ApplyPull, with subscription: inout Subscription,
        index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) {
        let status = pull.answer.status
        // A restored owner may know only an earlier publication, whose revocation says nothing of the later one.
        let isRevoked = status == .revoked && published.revision.publication >= subscription.revision.publication
        guard status != .revoked || isRevoked else { return }
        let present = copy(of: subscription, in: &table)
        subscription.key = published.id
        subscription.revision.generation = published.revision.generation
        if isRevoked { return try wipe(&subscription, for: .revoked, index: index, now: now, in: &table) }

        let isActive = status == .published || status == .withheld
        if isActive, let present, !present.matches(published) { subscription.hasDiverged = true }
        var copy: Key
        if isActive, !subscription.hasDiverged {
            guard let base = present ?? newCopy(of: published, for: subscription, now: now, in: &table) else {
                return try wipe(&subscription, for: .keyExists, index: index, now: now, in: &table)
            }
            copy = base
            copy.mirror(published, material: pull.material, now: now, in: table.lifecycle())
            subscription.revision = published.revision
            if pull.answer.grantsLease { copy.origin?.renewLease(from: pull.sentAt) }
        } else {
            guard let present else { return }
            copy = present
            copy.restrict(to: published, now: now)
            if isActive { copy.floor = min(published.floor, copy.primary) }
        }
        // An approved publication lifts a disabling or a floor of a diverged copy too. Nothing else may open its data.
        let isStopped = !published.isEnabled || status == .withheld
        if isActive || isStopped { subscription.isDisabledByOwner = isStopped }
        copy.isEnabled = !subscription.isDisabledHere && !subscription.isDisabledByOwner
        try store(copy, following: published, now: now, in: &table)
        let isDestroyedByOwner = published.versions.allSatisfy { $0.state == .destroyed }
        guard isDestroyedByOwner, table.key(copy.id)?.isDestroyed == true else { return }
        try wipe(&subscription, for: .destroyed, index: index, now: now, in: &table)
    }

    /// A copy without material, or nil if another key has the ID. The row of an earlier subscription's copy is used
    /// again. None of its receipts is kept, because a refused entry may have brought the version since.
    private static func newCopy<Table: KeyTable>(
        of published: PublishedKey, for subscription: Subscription, now: Int64, in table: inout Table
    ) -> Key? {
        guard table.key(named: subscription.name) == nil else { return nil }
        let wiped = table.key(published.id)
        if let wiped {
            let isFormerCopy = wiped.origin?.cluster == subscription.cluster && wiped.tenant == subscription.name.tenant
            guard isFormerCopy, wiped.isDestroyed, wiped.isDeleted else { return nil }
        }
        var copy = Key(
            id: published.id, name: subscription.name, algorithm: published.algorithm,
            createdAt: wiped?.createdAt ?? now, generation: wiped?.generation ?? 0, versions: [])
        copy.specification.purpose = published.purpose
        copy.caching.note(age: wiped?.caching.longestAge ?? 0)
        copy.origin = KeyOrigin(
            partner: subscription.partner, cluster: subscription.cluster, source: subscription.source,
            terms: published.terms)
        for (old, new) in zip(wiped?.versions ?? [], published.versions) {
            var version = KeyVersion(number: old.number, state: .suspended, wrapped: nil, createdAt: new.createdAt)
            if old.createdAt == new.createdAt, new.state != .destroyed {
                version.returned = VersionReturn(destroyedAt: old.destruction?.destroyedAt ?? 0, restoredAt: now)
            }
            copy.versions.append(version)
        }
        return copy
    }

    /// Destroys the versions that the owner has destroyed. A longer lease alone is no new generation of the copy.
    private static func store<Table: KeyTable>(
        _ copy: Key, following published: PublishedKey, now: Int64, in table: inout Table
    ) throws(Refusal) {
        var copy = copy
        let doomed = zip(copy.versions, published.versions).filter { own, owners in
            own.state != .destroyed && owners.state == .destroyed && own.createdAt == owners.createdAt
        }
        var before = table.key(copy.id)
        before?.origin?.lease = copy.origin?.lease
        before?.origin?.hasLapsed = copy.origin?.hasLapsed ?? false
        if !doomed.isEmpty {
            _ = try destroy(doomed.map(\.0.number), of: copy, now: now, in: &table)
        } else if before != copy {
            _ = try update(&copy, in: &table)
        } else {
            table.put(copy)
        }
    }
}

extension PublicationCommand.ApplyPull {
    /// Material comes only with a lease, whose end is what wipes it if the owner is never heard again.
    fileprivate var isWellFormed: Bool {
        let numbers = material.map(\.number)
        let isListed = numbers.areAscendingVersions && numbers.last?.rawValue ?? 0 <= answer.key?.versions.count ?? 0
        return answer.isWellFormed && isListed && (material.isEmpty || answer.grantsLease)
            && Milliseconds.isDate(sentAt.date) && Milliseconds.isDate(sentAt.elapsed)
    }
}

extension Subscription {
    /// Whether the answer says anything about the key that the subscription has not applied.
    package func isChanged(by answer: PullAnswer) -> Bool {
        guard answer.status == ownerStatus, answer.position.generation == ownerPosition.generation else { return true }
        guard let next = answer.key?.revision, answer.status != .revoked else {
            return answer.key.map { $0.revision.publication >= revision.publication } ?? false
        }
        let followsPublication = !hasDiverged && (answer.status == .published || answer.status == .withheld)
        return followsPublication ? next != revision : next.generation != revision.generation
    }
}

extension KeyOrigin {
    /// The owner has committed the lease after `start`, so the copy stops no later than the owner counts on.
    fileprivate mutating func renewLease(from start: Deadline) {
        lease = Deadline(
            date: start.date + terms.leaseLength, elapsed: start.elapsed + terms.leaseLength + Deadline.longestTick)
        hasLapsed = false
    }
}

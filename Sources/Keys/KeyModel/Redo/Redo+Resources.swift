/// What the resources of a kind mean for access, and so for a redo.
package enum ResourceRole: Sendable {
    /// Its name is the digest of a secret or a random ID, and it lets its bearer in until it is deleted.
    case bearer
    /// Nobody misses it, as the steps of a lease, which the leader and `claviger-database` take again by themselves.
    case bookkeeping
    /// A new one only permits, but new terms may allow less than the former ones.
    case permission
    /// Even a new one may forbid.
    case restriction
    /// It keeps a caller out, and its name says all that a redo needs.
    case revocation
    /// It decides nothing about access.
    case label
    /// It is a user's data, or leads to them. No deletion by a redo touches it.
    case data

    /// A kind without an answer counts as a restriction. A test checks that every shipped kind has one.
    package static let byKind: [String: ResourceRole] = [
        "secret-id": .bearer, "counted-secret-id": .bearer, "user-token": .bearer, "token": .bearer,
        "token-tenant": .bearer, "wrapped-answer": .bearer, "lease": .bearer,
        "pending-lease": .bookkeeping, "ended-lease": .bookkeeping, "lease-renewal": .bookkeeping,
        "alias": .permission, "credential": .permission, "access-key": .permission, "login-method": .permission,
        "login-role": .permission, "login-keys": .permission, "kmip-binding": .permission, "kmip-caller": .permission,
        "partner": .permission, "database": .permission, "subscription": .permission,
        "key-policy": .restriction, "kv-config": .restriction, "kv-rule": .restriction, "cluster-records": .restriction,
        // Programs find a key by its label, so a lost change would lead them to a key that was retired.
        "pair-attributes": .restriction,
        "revoked-name": .revocation, "lifted-name": .bookkeeping,
        "description": .label, "mount": .label, "partner-index": .label, "kv-schedule": .label,
        "key-certificate": .label, "issuer-certificate": .label,
        "kv-secret": .data, "kv-value": .data, "kv-metadata": .data, "kv-receipt": .data, "object-id": .data,
    ]

    init(of kind: ResourceKindNumber) { self = Self.byNumber[kind] ?? .restriction }

    private static let byNumber = Dictionary(
        uniqueKeysWithValues: ResourceKind.shipped.compactMap { kind in byKind[kind.name].map { (kind.number, $0) } })
}

extension WrittenChange {
    func redo(_ changes: [ResourceChange]) -> Redo {
        var redo = Redo.routine
        for change in changes {
            switch change {
            case .put(let resource, let former): redo.add(put(resource, over: former))
            case .delete(let id, let generation) where generation != 0: redo.add(deletion(of: id, at: generation))
            case .delete, .require, .putPart: break
            }
        }
        return redo
    }

    private func put(_ resource: Resource, over former: UInt64) -> Redo {
        let id = resource.id
        switch ResourceRole(of: id.kind) {
        case .bearer: return Self.isMissed(id.kind) ? .harmless : .routine
        case .bookkeeping: return .routine
        case .label, .data: return .harmless
        case .restriction: return .narrowing
        case .revocation:
            guard let entry = Revocation(stored: resource) else { return .narrowing }
            return Redo(steps: [RedoStep(.revokeName(entry.subject, at: entry.revokedAt))])
        case .permission:
            var redo = Redo(narrows: former != 0)
            // The former terms of a KMIP caller may have allowed more, and without any it is refused.
            if former != 0, id.kind == .kmipCaller { redo.steps = [RedoStep(.deleteResource(id, generation: former))] }
            return redo
        }
    }

    private func deletion(of id: ResourceID, at generation: UInt64) -> Redo {
        switch ResourceRole(of: id.kind) {
        case .bookkeeping: return .routine
        case .data: return .narrowing
        // No redo lets a caller in again. It only leaves out the lost revocations that this write has ended.
        case .revocation:
            var redo = Redo.harmless
            redo.liftedName = Revocation.isName(id.name) ? id.name : nil
            return redo
        // The leader ends a lease again for the same cause.
        case .bearer where id.kind == .activeLease && header.principal.hasPrefix("node/"): return .routine
        // A renewal since the loss must not save a token that was revoked.
        case .bearer: return Redo(steps: [RedoStep(.deleteResource(id, generation: .max))])
        case .permission, .restriction, .label:
            return Redo(steps: [RedoStep(.deleteResource(id, generation: generation))])
        }
    }

    /// Whether a person has issued the bearer, and keeps it for long.
    private static func isMissed(_ kind: ResourceKindNumber) -> Bool {
        kind != .activeLease && ResourceCatalog.shipped.kind(kind)?.has(.backedUp) == true
    }
}

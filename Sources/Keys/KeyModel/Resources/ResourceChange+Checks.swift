/// The checks of resources that need no rows.
extension ResourceChange {
    /// Throws unless the list can be one log entry of a group at this feature level. A service calls it before it
    /// proposes, because older programs halt at an entry that they cannot read.
    package static func validate(
        _ changes: [ResourceChange], kinds catalog: ResourceCatalog, atLevel level: UInt32
    ) throws(Refusal) {
        let size = changes.reduce(0) { $0 + $1.size }
        var changed: Set<ResourceID> = []
        for change in changes.prefix(ResourceLimits.changesInEntry) {
            let kind = try catalog.kind(change.id.kind, atLevel: level)
            guard change.id.isWellFormed else {
                throw Refusal(.malformedResourceName, .count(ResourceLimits.nameBytes))
            }
            if case .putPart(let part) = change {
                try part.validate(as: kind)
                continue
            }
            guard changed.insert(change.id).inserted else {
                throw Refusal(.resourceChangedTwice, .name(kind.name), .name(change.id.path))
            }
            if case .put(let resource, _) = change { try resource.validate(as: kind) }
        }
        guard (1...ResourceLimits.changesInEntry).contains(changes.count), size <= ResourceLimits.entryBytes else {
            throw Refusal(.resourceEntrySize, .count(ResourceLimits.changesInEntry), .count(ResourceLimits.entryBytes))
        }
    }
}

extension Resource {
    func validate(as kind: ResourceKind) throws(Refusal) {
        let longestBody = kind.has(.inMemory) ? ResourceLimits.bodyBytes : ResourceLimits.shortBodyBytes
        guard body.count <= longestBody else {
            throw Refusal(.resourceBodyTooLarge, .name(kind.name), .count(longestBody))
        }
        try storedBody?.validate(for: id, as: kind)
        let hasKeyOfTenant = id.tenant != nil && tenantKey != nil
        let hasSoundExpiry = (0..<Milliseconds.latest).contains(expiresAt ?? 0)
        guard dataKey == nil || hasKeyOfTenant, hasSoundExpiry else {
            throw Refusal(.malformedResource, .name(kind.name), .name(id.path))
        }
    }
}

extension ResourcePart {
    fileprivate func validate(as kind: ResourceKind) throws(Refusal) {
        try body.validate(for: id, as: kind)
        guard number < body.partCount, bytes.count == body.range(ofPart: number).count else {
            throw Refusal(.malformedResource, .name(kind.name), .name(id.path))
        }
    }
}

extension StoredBody {
    fileprivate func validate(for id: ResourceID, as kind: ResourceKind) throws(Refusal) {
        guard size <= ResourceLimits.storedBodyBytes else {
            throw Refusal(.resourceBodyTooLarge, .name(kind.name), .count(ResourceLimits.storedBodyBytes))
        }
        guard isWellFormed, !kind.has(.inMemory) else {
            throw Refusal(.malformedResource, .name(kind.name), .name(id.path))
        }
    }
}

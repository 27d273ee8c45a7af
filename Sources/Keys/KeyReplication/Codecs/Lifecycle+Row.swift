import FoundationEssentials
package import KeyModel
import SwiftProtobuf

extension LifecycleRecord: StoredRow {
    package init(_ proto: ProtoLifecycleRow) throws(CodecError) {
        self.init()
        settings.epochPeriod = proto.epochPeriod
        settings.backupRetention = try time(proto.backupRetention)
        if proto.hasAuditRetention { settings.auditRetention = try time(proto.auditRetention) }
        auditReleasedBefore = try time(proto.auditReleasedBefore)
        elapsed = try time(proto.elapsed)
        outgoingEpoch = EpochNumber(proto.outgoingEpoch)
        outgoingTenantKeys = EpochNumber(proto.outgoingTenantKeys)
        recoveredAt = try time(proto.recoveredAt)
        settings.formerStaleness = try time(proto.formerStaleness)
        formerHolders = try proto.formerHolders.map { row throws(CodecError) in
            FormerHolder(try Wipe(row.wipe), oldestEpoch: EpochNumber(row.oldestEpoch))
        }
    }

    package var proto: ProtoLifecycleRow {
        .with {
            $0.epochPeriod = settings.epochPeriod
            $0.backupRetention = settings.backupRetention
            $0.elapsed = elapsed
            $0.outgoingEpoch = outgoingEpoch.rawValue
            $0.outgoingTenantKeys = outgoingTenantKeys.rawValue
            if let retention = settings.auditRetention { $0.auditRetention = retention }
            $0.auditReleasedBefore = auditReleasedBefore
            $0.recoveredAt = recoveredAt
            $0.formerStaleness = settings.formerStaleness
            $0.formerHolders = formerHolders.map { former in
                .with {
                    $0.wipe = former.wipe.proto
                    $0.oldestEpoch = former.oldestEpoch.rawValue
                }
            }
        }
    }
}

extension KeyUsage: StoredRow {
    package init(_ proto: ProtoUsageRow) throws(CodecError) {
        self.init(
            key: try required(KeyID(proto.key), "a key's id"),
            callers: proto.callers.map {
                Caller(
                    version: .init($0.version), principal: $0.principal, region: $0.region, lastUsed: $0.lastUsed,
                    lastReleased: $0.lastReleased)
            }, totals: proto.totals.map { Total(version: .init($0.version), uses: $0.uses, bytes: $0.bytes) })
    }

    package var proto: ProtoUsageRow {
        var row = ProtoUsageRow()
        row.key = Data(key.bytes)
        row.callers = callers.map { caller in
            .with {
                $0.version = caller.version.rawValue
                $0.principal = caller.principal
                $0.region = caller.region
                $0.lastUsed = caller.lastUsed
                $0.lastReleased = caller.lastReleased
            }
        }
        row.totals = totals.map { total in
            .with {
                $0.version = total.version.rawValue
                $0.uses = total.uses
                $0.bytes = total.bytes
            }
        }
        return row
    }
}

extension AuditAnchor: StoredRow {
    package init(_ proto: ProtoAuditAnchorRow) {
        self.init(
            replica: proto.replica, publicKeys: [UInt8](proto.publicKeys), previous: [UInt8](proto.previous),
            statement: [UInt8](proto.statement), signature: [UInt8](proto.signature))
    }

    package var proto: ProtoAuditAnchorRow {
        .with {
            $0.replica = replica
            $0.publicKeys = Data(publicKeys)
            $0.previous = Data(previous)
            $0.statement = Data(statement)
            $0.signature = Data(signature)
        }
    }
}

extension Wipe {
    init(_ proto: ProtoWipeRow) throws(CodecError) {
        self.init(replica: proto.replica, node: proto.node, region: proto.region)
        if proto.hasConfirmedAt { confirmedAt = try time(proto.confirmedAt) }
        attestedBy = proto.attestedBy
    }

    var proto: ProtoWipeRow {
        .with {
            $0.replica = replica
            $0.node = node
            $0.region = region
            $0.attestedBy = attestedBy
            if let confirmedAt { $0.confirmedAt = confirmedAt }
        }
    }
}

extension Destruction {
    init(_ proto: ProtoDestructionRow) throws(CodecError) {
        self.init(unusableSince: proto.unusableSince)
        dueElapsed = proto.dueElapsed
        wasActive = proto.wasActive
        overriddenClusters = proto.overriddenClusters
        lastEpoch = EpochNumber(proto.lastEpoch)
        if proto.hasDestroyedAt { destroyedAt = try time(proto.destroyedAt) }
        backupRetention = try time(proto.backupRetention)
        caches = CacheExposure(longestAge: try time(proto.cacheAge), staleness: try time(proto.cacheStaleness))
    }

    var proto: ProtoDestructionRow {
        .with {
            $0.unusableSince = unusableSince
            $0.dueElapsed = dueElapsed
            $0.wasActive = wasActive
            $0.overriddenClusters = overriddenClusters
            $0.lastEpoch = lastEpoch.rawValue
            $0.backupRetention = backupRetention
            if let destroyedAt { $0.destroyedAt = destroyedAt }
            if let caches {
                $0.cacheAge = caches.longestAge
                $0.cacheStaleness = caches.staleness
            }
        }
    }
}

extension RotationPolicy {
    init(_ proto: ProtoRotationRow) { self.init(age: proto.age, uses: proto.uses, bytes: proto.bytes) }
    var proto: ProtoRotationRow {
        .with {
            $0.age = age
            $0.uses = uses
            $0.bytes = bytes
        }
    }
}

extension KeySpecification {
    mutating func read(_ proto: ProtoSpecificationRow) throws(CodecError) {
        purpose = try required(KeyPurpose(rawValue: proto.purpose), "a key's purpose")
        isExportable = proto.exportable
        isImported = proto.imported
        isReleasable = proto.releasable
    }

    /// Nil where the algorithm says it all, as in the rows of every feature level.
    var proto: ProtoSpecificationRow? {
        guard self != KeySpecification(algorithm) else { return nil }
        return .with {
            $0.purpose = purpose.rawValue
            $0.exportable = isExportable
            $0.imported = isImported
            $0.releasable = isReleasable
        }
    }
}

/// A time that others are added to.
func time(_ value: Int64) throws(CodecError) -> Int64 {
    try required((0...Milliseconds.latest).contains(value) ? value : nil, "a time")
}

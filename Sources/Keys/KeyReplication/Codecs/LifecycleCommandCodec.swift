import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension LifecycleCommand {
    init(_ row: ProtoLifecycleCommandRow) throws(CodecError) {
        let key = { () throws(CodecError) in try legal(row.name, KeyName.init(parsing:)) }
        let changes: [StateChange] = [
            .deactivate, .compromise, .scheduleDestruction(wait: row.wait, evenIfUsed: row.evenIfUsed),
            .cancelDestruction, .destroy(evenIfUsed: row.evenIfUsed),
        ]
        switch row.kind {
        case 1...5:
            let version = row.hasVersion ? KeyVersionNumber(row.version) : nil
            self = .changeState(try key(), version: version, changes[Int(row.kind) - 1])
        case 6: self = .setFloor(try key(), KeyVersionNumber(row.version))
        case 7: self = .setRotation(try key(), row.hasRotation ? RotationPolicy(row.rotation) : nil)
        case 8: self = .setTenantRotation(try legal(row.name, TenantName.init(_:)), RotationPolicy(row.rotation))
        case 9:
            self = .configure(
                epochPeriod: row.hasEpochPeriod ? row.epochPeriod : nil,
                backupRetention: row.hasBackupRetention ? row.backupRetention : nil,
                auditRetention: row.hasAuditRetention ? row.auditRetention : nil)
        case 10: self = .requestTurnover(tenantKeys: row.tenantKeys)
        case 11: self = .attestWipe(replica: row.replica, by: row.name)
        case 12: self = .cancelAndDisable(try key())
        case 13: self = .setCaching(try key(), row.hasCache ? CachePolicy(row.cache) : nil)
        case 14: self = .setTenantCaching(try legal(row.name, TenantName.init(_:)), CachePolicy(row.cache))
        default: throw CodecError("a lifecycle command is of a kind that is not known here")
        }
    }

    var proto: ProtoLifecycleCommandRow {
        var row = ProtoLifecycleCommandRow()
        switch self {
        case .changeState(let name, let version, let change):
            row.name = name.description
            if let version { row.version = version.rawValue }
            switch change {
            case .deactivate: row.kind = 1
            case .compromise: row.kind = 2
            case .scheduleDestruction(let wait, let even):
                row.kind = 3
                row.wait = wait
                row.evenIfUsed = even
            case .cancelDestruction: row.kind = 4
            case .destroy(let even):
                row.kind = 5
                row.evenIfUsed = even
            }
        case .setFloor(let name, let floor):
            row.kind = 6
            row.name = name.description
            row.version = floor.rawValue
        case .setRotation(let name, let policy):
            row.kind = 7
            row.name = name.description
            if let policy { row.rotation = policy.proto }
        case .setTenantRotation(let name, let policy):
            row.kind = 8
            row.name = name.rawValue
            row.rotation = policy.proto
        case .configure(let period, let retention, let audit):
            row.kind = 9
            if let period { row.epochPeriod = period }
            if let retention { row.backupRetention = retention }
            if let audit { row.auditRetention = audit }
        case .requestTurnover(let tenantKeys):
            row.kind = 10
            row.tenantKeys = tenantKeys
        case .attestWipe(let replica, let principal):
            row.kind = 11
            row.replica = replica
            row.name = principal
        case .cancelAndDisable(let name):
            row.kind = 12
            row.name = name.description
        case .setCaching(let name, let policy):
            row.kind = 13
            row.name = name.description
            if let policy { row.cache = policy.proto }
        case .setTenantCaching(let name, let policy):
            row.kind = 14
            row.name = name.rawValue
            row.cache = policy.proto
        }
        return row
    }
}

extension MaintenanceCommand {
    init(_ row: ProtoMaintenanceCommandRow) throws(CodecError) {
        switch row.kind {
        case 1: self = .tick(row.elapsed)
        case 2: self = .destroyDue(try legal(row.key, KeyName.init(parsing:)))
        case 3: self = .rewrap(try row.rewraps.map(Rewrap.init(_:)))
        case 4: self = .confirmRewrap(EpochNumber(row.epoch), replica: row.replica)
        case 5: self = .confirmWipe(EpochNumber(row.epoch), replica: row.replica)
        case 6: self = .confirmDeparture(replica: row.replica)
        case 7: self = .recordUsage(try row.usage.map(KeyUsage.init(_:)))
        case 8: self = .anchorAudit(AuditAnchor(row.anchor))
        case 9: self = .expireResources(try row.resources.map(ResourceID.init(_:)))
        case 10: self = .endLeases(try required(KeyID(hexadecimal: row.key), "a key's id"))
        default: throw CodecError("a maintenance command is of a kind that is not known here")
        }
    }

    var proto: ProtoMaintenanceCommandRow {
        var row = ProtoMaintenanceCommandRow()
        switch self {
        case .tick(let elapsed):
            row.kind = 1
            row.elapsed = elapsed
        case .destroyDue(let name):
            row.kind = 2
            row.key = name.description
        case .rewrap(let items):
            row.kind = 3
            row.rewraps = items.map(\.proto)
        case .confirmRewrap(let epoch, let replica):
            row.kind = 4
            row.epoch = epoch.rawValue
            row.replica = replica
        case .confirmWipe(let epoch, let replica):
            row.kind = 5
            row.epoch = epoch.rawValue
            row.replica = replica
        case .confirmDeparture(let replica):
            row.kind = 6
            row.replica = replica
        case .anchorAudit(let anchor):
            row.kind = 8
            row.anchor = anchor.proto
        case .recordUsage(let reports):
            row.kind = 7
            row.usage = reports.map(\.proto)
        case .expireResources(let ids):
            row.kind = 9
            row.resources = ids.map(\.proto)
        case .endLeases(let id):
            row.kind = 10
            row.key = id.description
        }
        return row
    }
}

extension Rewrap {
    fileprivate init(_ proto: ProtoRewrapRow) throws(CodecError) {
        switch proto.item {
        case .tenantKey(let row): self = .tenantKey(try KeyCommand.PutTenantKey(row))
        case .versions(let row):
            let versions = try row.versions.map(Version.init(_:))
            self = .versions(try required(KeyID(row.key), "a key's id"), versions)
        case .dataKey(let row):
            self = .dataKey(
                try ResourceID(row.resource), from: try WrappedKeyMaterial(row.from), to: try WrappedKeyMaterial(row.to)
            )
        case .drop(let row):
            self = .dropTenantKey(try legal(row.tenant, TenantName.init(_:)), TenantKeyNumber(row.number))
        case nil: throw CodecError("a rewrap is of a kind that is not known here")
        }
    }

    fileprivate var proto: ProtoRewrapRow {
        var row = ProtoRewrapRow()
        switch self {
        case .tenantKey(let command): row.tenantKey = command.proto
        case .versions(let id, let versions):
            row.versions.key = Data(id.bytes)
            row.versions.versions = versions.map(\.proto)
        case .dataKey(let id, let old, let new):
            row.dataKey.resource = id.proto
            row.dataKey.from = old.proto
            row.dataKey.to = new.proto
        case .dropTenantKey(let name, let number):
            row.drop = .with {
                $0.tenant = name.rawValue
                $0.number = number.rawValue
            }
        }
        return row
    }
}

import FoundationEssentials
package import KeyModel
import SwiftProtobuf

extension BackupCommand {
    init(_ row: ProtoBackupCommandRow) throws(CodecError) {
        switch row.kind {
        case 1: self = .setCustodians(row.custodians.map(Custodian.init), required: row.threshold)
        case 2: self = .setDestination(row.name, jurisdictions: row.words)
        case 3: self = .issueShares(row.epochs.map { EpochNumber($0) }, custodians: row.words, locations: row.locations)
        case 4: self = .completeBackup(issuedAt: row.issuedAt, interval: row.interval)
        case 5: self = .confirmWipe(checkValue: [UInt8](row.checkValue), custodian: row.name)
        case 6: self = .beginRestore(backup: row.name)
        case 7: self = .restore(try row.items.map(BackupItem.init(_:)))
        case 8: self = .finishRestore
        case 9: self = .restoration(try RestoreStep(row.step))
        case 10: self = .recordBackup(NewestBackup(row.backup), issuedAt: row.issuedAt, interval: row.interval)
        case 11:
            self = .reportShares(present: row.present.map { [UInt8]($0) }, missing: row.missing.map { [UInt8]($0) })
        default: throw CodecError("a backup command is of a kind that is not known here")
        }
    }

    var proto: ProtoBackupCommandRow {
        var row = ProtoBackupCommandRow()
        switch self {
        case .setCustodians(let custodians, let required):
            (row.kind, row.custodians, row.threshold) = (1, custodians.map(\.proto), required)
        case .setDestination(let location, let jurisdictions):
            (row.kind, row.name, row.words) = (2, location, jurisdictions)
        case .issueShares(let epochs, let custodians, let locations):
            (row.kind, row.epochs, row.words, row.locations) = (3, epochs.map(\.rawValue), custodians, locations)
        case .completeBackup(let time, let interval): (row.kind, row.issuedAt, row.interval) = (4, time, interval)
        case .confirmWipe(let value, let custodian): (row.kind, row.checkValue, row.name) = (5, Data(value), custodian)
        case .beginRestore(let backup): (row.kind, row.name) = (6, backup)
        case .restore(let items): (row.kind, row.items) = (7, items.map(\.proto))
        case .finishRestore: row.kind = 8
        case .restoration(let step):
            row.kind = 9
            row.step = step.proto
        case .recordBackup(let backup, let time, let interval):
            row.kind = 10
            row.backup = backup.proto
            row.issuedAt = time
            row.interval = interval
        case .reportShares(let present, let missing):
            row.kind = 11
            row.present = present.map { Data($0) }
            row.missing = missing.map { Data($0) }
        }
        return row
    }
}

extension BackupItem: StoredRow {
    package init(_ proto: ProtoBackupItemRow) throws(CodecError) {
        switch try required(proto.item, "the kind of a backup's item") {
        case .lifecycle(let row):
            let record = try LifecycleRecord(row)
            self = .lifecycle(record.settings, elapsed: record.elapsed)
        case .formerHolder(let row): self = .formerHolder(FormerHolder(try Wipe(row), oldestEpoch: EpochNumber(0)))
        case .settings(let row): self = .settings(try BackupSettings(row))
        case .escrow(let row): self = .escrow(try EpochEscrow(row))
        case .tenant(let row): self = .tenant(try Tenant(row))
        case .key(let row): self = .key(try Key(row))
        case .usage(let row): self = .usage(try KeyUsage(row))
        case .grant(let row): self = .grant(try required(KeyID(proto.keyID), "a key's id"), try Grant(row))
        case .limit(let row): self = .limit(try RateLimit(row))
        case .policy(let row): self = .policy(try Policy(row))
        case .approvers(let row): self = .approvers(ApproverSet(row))
        case .resourcePart(let row): self = .resourcePart(try ResourcePart(row))
        case .resource(let row): self = .resource(try Resource(row))
        }
    }

    package var proto: ProtoBackupItemRow {
        var row = ProtoBackupItemRow()
        switch self {
        case .lifecycle(let settings, let elapsed):
            var record = LifecycleRecord()
            (record.settings, record.elapsed) = (settings, elapsed)
            row.lifecycle = record.proto
        case .formerHolder(let former): row.formerHolder = former.wipe.proto
        case .settings(let settings): row.settings = settings.proto
        case .escrow(let escrow): row.escrow = escrow.proto
        case .tenant(let tenant): row.tenant = tenant.proto
        case .key(let key): row.key = key.proto
        case .usage(let usage): row.usage = usage.proto
        case .grant(let key, let grant): (row.keyID, row.grant) = (Data(key.bytes), grant.proto)
        case .limit(let limit): row.limit = limit.proto
        case .policy(let policy): row.policy = policy.proto
        case .approvers(let approvers): row.approvers = approvers.proto
        case .resourcePart(let part): row.resourcePart = part.proto
        case .resource(let resource): row.resource = resource.proto
        }
        return row
    }
}

extension Custodian {
    fileprivate init(_ proto: ProtoCustodianRow) {
        self.init(principal: proto.principal, publicKey: [UInt8](proto.publicKey))
    }

    fileprivate var proto: ProtoCustodianRow { .with { ($0.principal, $0.publicKey) = (principal, Data(publicKey)) } }
}

extension BackupSettings: StoredRow {
    package init(_ proto: ProtoBackupSettingsRow) throws(CodecError) {
        self.init()
        (custodians, self.required) = (proto.custodians.map(Custodian.init), proto.threshold)
        destinations = proto.destinations.map {
            BackupDestination(
                location: $0.location, jurisdictions: $0.jurisdictions, signedBy: $0.signedBy, signedAt: $0.signedAt)
        }
        (interval, lastBackupAt) = (try time(proto.interval), try time(proto.lastBackupAt))
        if proto.hasNewest { newest = NewestBackup(proto.newest) }
    }

    package var proto: ProtoBackupSettingsRow {
        var row = ProtoBackupSettingsRow()
        (row.custodians, row.threshold) = (custodians.map(\.proto), self.required)
        row.destinations = destinations.map { place in
            .with {
                ($0.location, $0.jurisdictions) = (place.location, place.jurisdictions)
                ($0.signedBy, $0.signedAt) = (place.signedBy, place.signedAt)
            }
        }
        (row.interval, row.lastBackupAt) = (interval, lastBackupAt)
        if let newest { row.newest = newest.proto }
        return row
    }
}

extension EpochEscrow: StoredRow {
    package init(_ proto: ProtoEscrowRow) throws(CodecError) {
        self.init(checkValue: [UInt8](proto.checkValue), epoch: EpochNumber(proto.epoch))
        (isRestored, isClosed, locations) = (proto.restored, proto.closed, proto.locations)
        (lastBackupAt, wipeAfter) = (try time(proto.lastBackupAt), try time(proto.wipeAfter))
        shares = try proto.shares.map { row throws(CodecError) in
            var share = ShareWipe(custodian: row.custodian)
            if row.hasConfirmedAt { share.confirmedAt = try time(row.confirmedAt) }
            share.attestedBy = row.attestedBy
            share.checkedAt = try time(row.checkedAt)
            share.isMissing = row.missing
            return share
        }
    }

    package var proto: ProtoEscrowRow {
        var row = ProtoEscrowRow()
        (row.checkValue, row.epoch, row.restored, row.closed) = (Data(checkValue), epoch.rawValue, isRestored, isClosed)
        (row.lastBackupAt, row.wipeAfter, row.locations) = (lastBackupAt, wipeAfter, locations)
        row.shares = shares.map { share in
            .with {
                ($0.custodian, $0.attestedBy) = (share.custodian, share.attestedBy)
                if let confirmedAt = share.confirmedAt { $0.confirmedAt = confirmedAt }
                $0.checkedAt = share.checkedAt
                $0.missing = share.isMissing
            }
        }
        return row
    }
}

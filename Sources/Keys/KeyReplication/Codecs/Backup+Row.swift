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
        case 12: self = .history(try HistoryCommand(row.history))
        case 13: self = .merge(try MergeStep(row.merge), of: try SourceName(stored: row.name))
        default: throw CodecError("a backup command is of a kind that is not known here")
        }
    }

    var proto: ProtoBackupCommandRow {
        var row = ProtoBackupCommandRow()
        switch self {
        case .setCustodians(let custodians, let required):
            row.kind = 1
            row.custodians = custodians.map(\.proto)
            row.threshold = required
        case .setDestination(let location, let jurisdictions):
            row.kind = 2
            row.name = location
            row.words = jurisdictions
        case .issueShares(let epochs, let custodians, let locations):
            row.kind = 3
            row.epochs = epochs.map(\.rawValue)
            row.words = custodians
            row.locations = locations
        case .completeBackup(let time, let interval):
            row.kind = 4
            row.issuedAt = time
            row.interval = interval
        case .confirmWipe(let value, let custodian):
            row.kind = 5
            row.checkValue = Data(value)
            row.name = custodian
        case .beginRestore(let backup):
            row.kind = 6
            row.name = backup
        case .restore(let items):
            row.kind = 7
            row.items = items.map(\.proto)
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
        case .history(let command):
            row.kind = 12
            row.history = command.proto
        case .merge(let step, let source):
            row.kind = 13
            row.name = source.description
            row.merge = step.proto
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
        case .branch(let row): self = .branch(try Branch(row))
        case .write(let row): self = .write(try LostWrite(row))
        case .trail(let row): self = .trail(try Trail(row))
        }
    }

    package var proto: ProtoBackupItemRow {
        var row = ProtoBackupItemRow()
        switch self {
        case .lifecycle(let settings, let elapsed):
            var record = LifecycleRecord()
            record.settings = settings
            record.elapsed = elapsed
            row.lifecycle = record.proto
        case .formerHolder(let former): row.formerHolder = former.wipe.proto
        case .settings(let settings): row.settings = settings.proto
        case .escrow(let escrow): row.escrow = escrow.proto
        case .tenant(let tenant): row.tenant = tenant.proto
        case .key(let key): row.key = key.proto
        case .usage(let usage): row.usage = usage.proto
        case .grant(let key, let grant):
            row.keyID = Data(key.bytes)
            row.grant = grant.proto
        case .limit(let limit): row.limit = limit.proto
        case .policy(let policy): row.policy = policy.proto
        case .approvers(let approvers): row.approvers = approvers.proto
        case .resourcePart(let part): row.resourcePart = part.proto
        case .resource(let resource): row.resource = resource.proto
        case .branch(let branch): row.branch = branch.proto
        case .write(let write): row.write = write.proto
        case .trail(let trail): row.trail = trail.proto
        }
        return row
    }
}

extension Custodian {
    fileprivate init(_ proto: ProtoCustodianRow) {
        self.init(principal: proto.principal, publicKey: [UInt8](proto.publicKey))
    }

    fileprivate var proto: ProtoCustodianRow {
        .with {
            $0.principal = principal
            $0.publicKey = Data(publicKey)
        }
    }
}

extension BackupSettings: StoredRow {
    package init(_ proto: ProtoBackupSettingsRow) throws(CodecError) {
        self.init()
        custodians = proto.custodians.map(Custodian.init)
        self.required = proto.threshold
        destinations = proto.destinations.map {
            BackupDestination(
                location: $0.location, jurisdictions: $0.jurisdictions, signedBy: $0.signedBy, signedAt: $0.signedAt)
        }
        interval = try time(proto.interval)
        lastBackupAt = try time(proto.lastBackupAt)
        if proto.hasNewest { newest = NewestBackup(proto.newest) }
    }

    package var proto: ProtoBackupSettingsRow {
        var row = ProtoBackupSettingsRow()
        row.custodians = custodians.map(\.proto)
        row.threshold = self.required
        row.destinations = destinations.map { place in
            .with {
                $0.location = place.location
                $0.jurisdictions = place.jurisdictions
                $0.signedBy = place.signedBy
                $0.signedAt = place.signedAt
            }
        }
        row.interval = interval
        row.lastBackupAt = lastBackupAt
        if let newest { row.newest = newest.proto }
        return row
    }
}

extension EpochEscrow: StoredRow {
    package init(_ proto: ProtoEscrowRow) throws(CodecError) {
        self.init(checkValue: [UInt8](proto.checkValue), epoch: EpochNumber(proto.epoch))
        isRestored = proto.restored
        isClosed = proto.closed
        locations = proto.locations
        lastBackupAt = try time(proto.lastBackupAt)
        wipeAfter = try time(proto.wipeAfter)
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
        row.checkValue = Data(checkValue)
        row.epoch = epoch.rawValue
        row.restored = isRestored
        row.closed = isClosed
        row.lastBackupAt = lastBackupAt
        row.wipeAfter = wipeAfter
        row.locations = locations
        row.shares = shares.map { share in
            .with {
                $0.custodian = share.custodian
                $0.attestedBy = share.attestedBy
                if let confirmedAt = share.confirmedAt { $0.confirmedAt = confirmedAt }
                $0.checkedAt = share.checkedAt
                $0.missing = share.isMissing
            }
        }
        return row
    }
}

import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension HistoryPosition {
    init(_ proto: ProtoHistoryPositionRow) {
        self.init(generation: proto.generation, term: proto.term, index: proto.index)
    }

    var proto: ProtoHistoryPositionRow {
        var row = ProtoHistoryPositionRow()
        row.generation = generation
        row.term = term
        row.index = index
        return row
    }
}

extension Restoration.Origin {
    init(_ proto: ProtoOriginRow) {
        self.init(
            backup: proto.backup, group: proto.group, position: HistoryPosition(proto.position), time: proto.time)
    }

    var proto: ProtoOriginRow {
        var row = ProtoOriginRow()
        row.backup = backup
        row.group = group
        row.position = position.proto
        row.time = time
        return row
    }
}

extension Restoration {
    init(_ proto: ProtoRestorationRow) throws(CodecError) {
        let stage = try required(Stage(rawValue: proto.stage), "the stage of a restore")
        self.init(stage, origin: Origin(proto.origin), attempt: proto.attempt)
        entries = proto.entries
        holds = proto.holds
        redoes = proto.redoes
        hasNewKeys = proto.newKeys
        formerApprovers = ApproverSet(proto.formerApprovers)
        if proto.hasSurvivorEnd { survivorEnd = try TrailPlace(proto.survivorEnd) }
        awaitsSources = proto.awaitsSources
        successor = proto.successor
    }

    var proto: ProtoRestorationRow {
        var row = ProtoRestorationRow()
        row.stage = stage.rawValue
        row.origin = origin.proto
        row.attempt = attempt
        row.entries = entries
        row.holds = holds
        row.redoes = redoes
        row.newKeys = hasNewKeys
        row.formerApprovers = formerApprovers.proto
        if let survivorEnd { row.survivorEnd = survivorEnd.proto }
        row.awaitsSources = awaitsSources
        row.successor = successor
        return row
    }
}

extension PartialRestore {
    init(_ proto: ProtoPartialRestoreRow) throws(CodecError) {
        let key = proto.key.isEmpty ? nil : try legal(proto.key, KeyName.init(parsing:))
        self.init(backup: proto.backup, tenant: try legal(proto.tenant, TenantName.init(_:)), key: key)
        requester = proto.requester
        grantedAt = try time(proto.grantedAt)
    }

    var proto: ProtoPartialRestoreRow {
        var row = ProtoPartialRestoreRow()
        row.backup = backup
        row.tenant = tenant.rawValue
        row.key = key?.description ?? ""
        row.requester = requester
        row.grantedAt = grantedAt
        return row
    }
}

extension RepeatedChange {
    init(_ proto: ProtoRepeatedChangeRow) throws(CodecError) {
        if proto.kind == 5 {
            self = .deleteResource(try ResourceID(proto.resource), generation: proto.generation)
            return
        }
        if proto.kind == 20 {
            guard Revocation.isName(proto.subject), Milliseconds.isDate(proto.at) else {
                throw CodecError("a repeated revocation is malformed")
            }
            self = .revokeName(proto.subject, at: proto.at)
            return
        }
        let lost = CachePolicy(proto.cache)
        guard lost.isWellFormed else { throw CodecError("a cache policy is out of range") }
        if proto.kind == 8 {
            self = .limitTenantCaching(try legal(proto.tenant, TenantName.init(_:)), lost)
            return
        }
        let key = try required(KeyID(proto.key), "a key's id")
        switch proto.kind {
        case 1: self = .disableKey(key)
        case 2:
            let change = try required(VersionChange(rawValue: proto.change), "the change of a version")
            self = .changeVersion(key, proto.hasVersion ? KeyVersionNumber(proto.version) : nil, change, at: proto.at)
        case 3: self = .revokeGrant(key, id: proto.grant)
        case 6:
            let versions = proto.hasSecretVersions ? try VersionSet(stored: proto.secretVersions) : nil
            guard proto.writtenFrom <= proto.writtenUntil else { throw CodecError("a period ends before it begins") }
            let period = proto.writtenFrom...proto.writtenUntil
            self = .destroySecret(try ResourceID(proto.resource), key, versions, writtenIn: period)
        case 4: self = .recordExport(key, KeyVersionNumber(proto.version), KeyExport(proto.export))
        case 7: self = .limitCaching(key, proto.hasCache ? lost : nil)
        default: throw CodecError("a repeated change is of a kind that is not known here")
        }
    }

    var proto: ProtoRepeatedChangeRow {
        var row = ProtoRepeatedChangeRow()
        switch self {
        case .disableKey(let key):
            row.kind = 1
            row.key = Data(key.bytes)
        case .changeVersion(let key, let number, let change, let time):
            row.kind = 2
            row.key = Data(key.bytes)
            if let number { row.version = number.rawValue }
            row.change = change.rawValue
            row.at = time
        case .revokeGrant(let key, let id):
            row.kind = 3
            row.key = Data(key.bytes)
            row.grant = id
        case .recordExport(let key, let number, let export):
            row.kind = 4
            row.key = Data(key.bytes)
            row.version = number.rawValue
            row.export = export.proto
        case .destroySecret(let id, let secret, let versions, let period):
            row.kind = 6
            row.resource = id.proto
            row.key = Data(secret.bytes)
            if let versions { row.secretVersions = versions.text }
            row.writtenFrom = period.lowerBound
            row.writtenUntil = period.upperBound
        case .deleteResource(let id, let generation):
            row.kind = 5
            row.resource = id.proto
            row.generation = generation
        case .limitCaching(let key, let policy):
            row.kind = 7
            row.key = Data(key.bytes)
            if let policy { row.cache = policy.proto }
        case .limitTenantCaching(let tenant, let policy):
            row.kind = 8
            row.tenant = tenant.rawValue
            row.cache = policy.proto
        case .revokeName(let name, let time):
            row.kind = 20
            row.subject = name
            row.at = time
        }
        return row
    }
}

extension RestoreStep {
    init(_ row: ProtoRestoreStepRow) throws(CodecError) {
        let opening = Restoration.Opening(redoes: row.redoes, holds: row.holds)
        switch row.kind {
        case 1: self = .begin(Restoration.Origin(row.origin), generation: row.generation, after: row.attempt, opening)
        case 2: self = .load(try row.items.map(BackupItem.init(_:)), attempt: row.attempt)
        case 3: self = .finish(opening, attempt: row.attempt)
        case 4:
            var closing = opening
            closing.mayLackRevocations = row.mayLackRevocations
            self = .close(Restoration.Origin(row.origin), closing, lost: try row.lost.map(Wipe.init(_:)))
        case 5: self = .redo(try row.changes.map(RepeatedChange.init(_:)), attempt: row.attempt)
        case 6: self = .finishRedo(attempt: row.attempt)
        case 7: self = .open(attempt: row.attempt)
        case 8:
            let replacement = Restoration.Replacement(backup: row.backup, position: HistoryPosition(row.replacement))
            self = .abandon(attempt: row.attempt, replacement: row.hasReplacement ? replacement : nil)
        case 9: self = .discard
        case 10: self = .beginPartial(try PartialRestore(row.partial))
        case 11: self = .add(try Key(row.key), grants: try row.grants.map(Grant.init(_:)), backup: row.backup)
        case 12: self = .finishPartial(backup: row.backup)
        case 13: self = .addResources(try row.resources.map(ResourceChange.init(_:)), backup: row.backup)
        default: throw CodecError("a step of a restore is of a kind that is not known here")
        }
    }

    var proto: ProtoRestoreStepRow {
        var row = ProtoRestoreStepRow()
        row.kind = kind
        switch self {
        case .begin(let origin, let generation, let attempt, let opening):
            row.redoes = opening.redoes
            row.holds = opening.holds
            row.origin = origin.proto
            row.generation = generation
            row.attempt = attempt
        case .load(let items, let attempt):
            row.items = items.map(\.proto)
            row.attempt = attempt
        case .finish(let opening, let attempt):
            row.redoes = opening.redoes
            row.holds = opening.holds
            row.attempt = attempt
        case .close(let origin, let opening, let lost):
            row.lost = lost.map(\.proto)
            row.origin = origin.proto
            row.redoes = opening.redoes
            row.holds = opening.holds
            row.mayLackRevocations = opening.mayLackRevocations
        case .redo(let changes, let attempt):
            row.changes = changes.map(\.proto)
            row.attempt = attempt
        case .finishRedo(attempt: let seen), .open(attempt: let seen): row.attempt = seen
        case .abandon(let attempt, let replacement):
            row.attempt = attempt
            row.backup = replacement?.backup ?? ""
            if let replacement { row.replacement = replacement.position.proto }
        case .discard: break
        case .beginPartial(let partial): row.partial = partial.proto
        case .add(let key, let grants, let backup):
            row.key = key.proto
            row.grants = grants.map(\.proto)
            row.backup = backup
        case .addResources(let changes, let backup):
            row.resources = changes.map(\.proto)
            row.backup = backup
        case .finishPartial(let backup): row.backup = backup
        }
        return row
    }

    private var kind: UInt32 {
        switch self {
        case .begin: 1
        case .load: 2
        case .finish: 3
        case .close: 4
        case .redo: 5
        case .finishRedo: 6
        case .open: 7
        case .abandon: 8
        case .discard: 9
        case .beginPartial: 10
        case .add: 11
        case .finishPartial: 12
        case .addResources: 13
        }
    }
}

extension NewestBackup {
    init(_ proto: ProtoNewestBackupRow) {
        self.init(position: HistoryPosition(proto.position), epochKeys: proto.epochKeys.map { [UInt8]($0) })
    }

    var proto: ProtoNewestBackupRow {
        var row = ProtoNewestBackupRow()
        row.position = position.proto
        row.epochKeys = epochKeys.map { Data($0) }
        return row
    }
}

extension GroupClaim {
    init(_ proto: ProtoDirectoryCommandRow.ClaimGroup) throws(CodecError) {
        self.init(group: proto.group, replica: proto.replica, lastTerm: proto.lastTerm, highestTerm: proto.highestTerm)
        lost = proto.lost.map { LostReplica(replica: $0.replica, nextStore: [UInt8]($0.nextStore)) }
        revocations = proto.revocations.map(Revocation.init(_:))
        if proto.hasReinstated { reinstated = try DirectoryNode(proto.reinstated) }
    }

    var proto: ProtoDirectoryCommandRow.ClaimGroup {
        var row = ProtoDirectoryCommandRow.ClaimGroup()
        row.group = group
        row.replica = replica
        row.lastTerm = lastTerm
        row.highestTerm = highestTerm
        row.lost = lost.map { one in
            .with {
                $0.replica = one.replica
                $0.nextStore = Data(one.nextStore)
            }
        }
        row.revocations = revocations.map(\.proto)
        if let reinstated { row.reinstated = reinstated.proto }
        return row
    }
}

extension Revocation {
    init(_ proto: ProtoRevocationRow) {
        self.init(subject: proto.subject, reason: proto.reason, revokedAt: proto.revokedAt)
    }

    var proto: ProtoRevocationRow {
        var row = ProtoRevocationRow()
        row.subject = subject
        row.reason = reason
        row.revokedAt = revokedAt
        return row
    }
}

import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension SecretCommand {
    init(_ row: ProtoSecretCommandRow) throws(CodecError) {
        let versions = row.hasVersions ? try VersionSet(stored: row.versions) : nil
        let change: Change
        switch row.kind {
        case 1: change = .update(try Update(row.update))
        case 2: change = .delete(versions)
        case 3: change = .undelete(try required(versions, "the versions of a secret"))
        case 4: change = .destroy(try SecretID(stored: row.id), versions)
        case 5: change = .discardUpload(value: try SecretID(stored: row.id), StoredBody(row.upload))
        default: throw CodecError("a change of a secret is of a kind that is not known here")
        }
        var conditions: [Condition] = []
        for condition in row.conditions {
            conditions.append(Condition(try ResourceID(condition.id), generation: condition.generation))
        }
        self.init(change, at: row.path, in: row.mount, of: try legal(row.tenant, TenantName.init(_:)), if: conditions)
    }

    var proto: ProtoSecretCommandRow {
        var row = ProtoSecretCommandRow()
        row.tenant = tenant.rawValue
        row.mount = mount
        row.path = path
        for condition in conditions {
            var part = ProtoSecretCommandRow.Condition()
            part.id = condition.id.proto
            part.generation = condition.generation
            row.conditions.append(part)
        }
        switch change {
        case .update(let update):
            row.kind = 1
            row.update = update.proto
        case .delete(let versions):
            row.kind = 2
            if let versions { row.versions = versions.text }
        case .undelete(let versions):
            row.kind = 3
            row.versions = versions.text
        case .destroy(let id, let versions):
            row.kind = 4
            row.id = Data(id.bytes)
            if let versions { row.versions = versions.text }
        case .discardUpload(let id, let body):
            row.kind = 5
            row.id = Data(id.bytes)
            row.upload = body.proto
        }
        return row
    }
}

extension SecretCommand.Update {
    fileprivate init(_ row: ProtoSecretUpdateRow) throws(CodecError) {
        self.init(secretID: try SecretID(stored: row.secretID))
        if row.hasVersion { version = try SecretCommand.NewVersion(row.version) }
        if row.hasMaximumVersions { settings.maximumVersions = row.maximumVersions }
        if row.hasRequiresCas { settings.requiresCAS = row.requiresCas }
        if row.hasDeletionDelay { settings.deletionDelay = row.deletionDelay }
        if row.hasMetadata { metadata = SecretMetadata.Change(row.metadata) }
        if row.hasCas { cas = row.cas }
        if row.hasExpectedGeneration { expectedGeneration = row.expectedGeneration }
        if row.hasImported { imported = SecretCommand.Import(row.imported) }
        requiresSecret = row.requiresSecret
        rights = SecretCommand.Rights(rawValue: row.rights)
        guard rights.isSubset(of: .all) else { throw CodecError("a right on a secret is not known here") }
        if !row.renewsAfter.isEmpty { schedule = .renew(after: try SecretID(stored: row.renewsAfter)) }
        guard !row.schedulePlan.isEmpty else { return }
        guard schedule == nil, let plan = SecretSchedule.Plan(bytes: [UInt8](row.schedulePlan)) else {
            throw CodecError("the schedule of a secret cannot be read")
        }
        schedule = .start(plan)
    }

    fileprivate var proto: ProtoSecretUpdateRow {
        var row = ProtoSecretUpdateRow()
        row.secretID = Data(secretID.bytes)
        if let version { row.version = version.proto }
        if let count = settings.maximumVersions { row.maximumVersions = count }
        if let isRequired = settings.requiresCAS { row.requiresCas = isRequired }
        if let delay = settings.deletionDelay { row.deletionDelay = delay }
        if let metadata { row.metadata = metadata.proto }
        if let cas { row.cas = cas }
        if let expectedGeneration { row.expectedGeneration = expectedGeneration }
        if let imported { row.imported = imported.proto }
        row.requiresSecret = requiresSecret
        row.rights = rights.rawValue
        switch schedule {
        case .start(let plan)?: row.schedulePlan = Data(plan.bytes)
        case .renew(let last)?: row.renewsAfter = Data(last.bytes)
        case nil: break
        }
        return row
    }
}

extension SecretCommand.NewVersion {
    fileprivate init(_ row: ProtoSecretUpdateRow.Version) throws(CodecError) {
        self.init(id: try SecretID(stored: row.id), value: nil)
        if !row.basis.isEmpty { basis = try SecretID(stored: row.basis) }
        guard row.hasValue else { return }
        let stored = row.value
        let dataKey = WrappedKeyMaterial(
            bytes: [UInt8](stored.dataKey), wrapping: .tenantKey(TenantKeyNumber(stored.tenantKey)))
        value = SecretCommand.Value(
            dataKey: dataKey, tenantKeyTag: [UInt8](stored.tenantKeyTag), body: StoredBody(stored.body),
            bytes: [UInt8](stored.bytes))
    }

    fileprivate var proto: ProtoSecretUpdateRow.Version {
        var row = ProtoSecretUpdateRow.Version()
        row.id = Data(id.bytes)
        if let basis { row.basis = Data(basis.bytes) }
        guard let value else { return row }
        var stored = ProtoSecretUpdateRow.Value()
        stored.dataKey = Data(value.dataKey.bytes)
        if case .tenantKey(let number) = value.dataKey.wrapping { stored.tenantKey = number.rawValue }
        stored.tenantKeyTag = Data(value.tenantKeyTag)
        stored.body = value.body.proto
        stored.bytes = Data(value.bytes)
        row.value = stored
        return row
    }
}

extension SecretMetadata.Change {
    fileprivate init(_ row: ProtoSecretUpdateRow.Metadata) {
        self.init(
            setting: row.setting.map { SecretMetadata.Entry(name: $0.name, value: $0.value) },
            removing: row.isPatch ? row.removing : nil)
    }

    fileprivate var proto: ProtoSecretUpdateRow.Metadata {
        var row = ProtoSecretUpdateRow.Metadata()
        for entry in setting {
            var part = ProtoSecretUpdateRow.Entry()
            part.name = entry.name
            part.value = entry.value
            row.setting.append(part)
        }
        row.isPatch = removing != nil
        row.removing = removing ?? []
        return row
    }
}

extension SecretCommand.Import {
    fileprivate init(_ row: ProtoSecretUpdateRow.Import) {
        self.init()
        number = row.number
        versionCreatedAt = row.versionCreatedAt
        deletionTime = row.deletionTime
        createdAt = row.createdAt
        updatedAt = row.updatedAt
        origin = [UInt8](row.origin)
    }

    fileprivate var proto: ProtoSecretUpdateRow.Import {
        var row = ProtoSecretUpdateRow.Import()
        row.number = number
        row.versionCreatedAt = versionCreatedAt
        row.deletionTime = deletionTime
        row.createdAt = createdAt
        row.updatedAt = updatedAt
        row.origin = Data(origin)
        return row
    }
}

extension SecretID {
    init(stored bytes: Data) throws(CodecError) { self = try required(SecretID([UInt8](bytes)), "a secret's id") }
}

extension VersionSet {
    init(stored text: String) throws(CodecError) { self = try required(VersionSet(text: text), "a set of versions") }
}

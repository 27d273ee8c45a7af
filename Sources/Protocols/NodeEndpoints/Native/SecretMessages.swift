import ClientAPI
import Compliance
import FoundationEssentials
import KeyModel
import SecretOperations
import StrictJSON

// Converts between the messages of secret_service.proto and the model.

extension SecretVersion {
    /// `now` is in milliseconds since 1970.
    func message(at now: Int64) -> Claviger_V1_SecretVersion {
        var row = Claviger_V1_SecretVersion()
        row.number = number
        row.createdNanos = createdAt
        row.deletionNanos = deletionTime
        row.deleted = isDeleted(at: now)
        row.destroyed = isDestroyed
        row.imported = isImported
        return row
    }
}

extension SecretDescription {
    /// `now` is in milliseconds since 1970.
    func message(at now: Int64) -> Claviger_V1_Secret {
        var row = Claviger_V1_Secret()
        row.name = name.description
        row.generation = generation
        row.currentVersion = secret.currentVersion
        row.versions = secret.versions.map { $0.message(at: now) }
        row.createdNanos = secret.createdAt
        row.updatedNanos = secret.updatedAt
        row.settings = secret.settings.message
        row.customMetadata = metadata.message
        row.origin = Data(secret.origin)
        if let scheduled { row.schedule = scheduled.message(at: now) }
        return row
    }
}

extension SecretRule {
    func message(named name: String) -> Claviger_V1_SecretRule {
        var row = Claviger_V1_SecretRule()
        row.name = name
        row.length = UInt32(clamping: length)
        row.alphabet = alphabet
        row.bits = UInt32(clamping: bits)
        row.builtIn = Self.findBuiltIn(named: name) != nil
        return row
    }
}

extension ScheduledSecret {
    /// `now` is in milliseconds since 1970.
    func message(at now: Int64) -> Claviger_V1_SecretSchedule {
        var row = Claviger_V1_SecretSchedule()
        row.name = name.description
        row.rule = schedule.plan.rule.message(named: schedule.plan.ruleName)
        row.field = schedule.plan.field
        row.period = schedule.plan.period
        row.lastVersion = schedule.lastVersion
        row.lastGenerated = schedule.lastAt
        row.due = schedule.dueAt
        row.overdue = isOverdue(at: now)
        return row
    }
}

extension SecretSettings {
    var message: Claviger_V1_SecretSettings {
        var row = Claviger_V1_SecretSettings()
        row.maxVersions = maximumVersions
        row.casRequired = requiresCAS
        row.deleteVersionAfter = deletionDelay
        return row
    }
}

extension Claviger_V1_SecretSettings {
    var change: SecretSettings.Change {
        SecretSettings.Change(
            maximumVersions: hasMaxVersions ? maxVersions : nil, requiresCAS: hasCasRequired ? casRequired : nil,
            deletionDelay: hasDeleteVersionAfter ? deleteVersionAfter : nil)
    }
}

extension SecretMetadata {
    var message: Claviger_V1_SecretMetadata {
        var row = Claviger_V1_SecretMetadata()
        for entry in entries {
            var part = Claviger_V1_SecretMetadataEntry()
            part.name = entry.name
            part.value = entry.value
            row.entries.append(part)
        }
        return row
    }
}

extension Claviger_V1_SecretMetadata {
    var model: [SecretMetadata.Entry] { entries.map { SecretMetadata.Entry(name: $0.name, value: $0.value) } }
}

extension Claviger_V1_ImportSecretRequest {
    func model() throws(KMSError) -> SecretImport {
        guard value.isEmpty == (!hasVersion || version.destroyed) else {
            throw KMSError(
                .invalidRequest, "an import has a value if, and only if, it has a version that is not destroyed")
        }
        var source = SecretImport()
        if hasVersion { source.version = version.destroyed ? .destroyed : .value(try JSON(secretValue: Array(value))) }
        source.facts.number = version.number
        source.facts.versionCreatedAt = version.createdNanos
        source.facts.deletionTime = version.deletionNanos
        source.facts.createdAt = createdNanos
        source.facts.updatedAt = updatedNanos
        source.facts.origin = Array(origin)
        source.settings = settings.change
        if hasCustomMetadata { source.metadata = customMetadata.model }
        source.expectedVersion = expectedVersion
        if hasExpectedGeneration { source.expectedGeneration = expectedGeneration }
        return source
    }
}

extension SecretReceipt {
    var message: Claviger_V1_SecretReceipt {
        var row = Claviger_V1_SecretReceipt()
        row.name = name.description
        row.secretID = Data(destruction.secret.bytes)
        row.versions = destruction.versions.description
        row.removed = destruction.isRemoval
        row.unusableSince = destruction.destroyedAt
        row.goneFromStoresSince = progress.goneFromStores ?? 0
        row.goneFromBackupsFrom = progress.goneFromBackups ?? 0
        row.holders = progress.holders.map(\.message)
        row.custodians = progress.custodians.map(\.receiptMessage)
        return row
    }
}

extension ShareWipe {
    var receiptMessage: Claviger_V1_Receipt.Custodian {
        var row = Claviger_V1_Receipt.Custodian()
        row.principal = custodian
        row.confirmed = confirmedAt ?? 0
        row.attestedBy = attestedBy
        return row
    }
}

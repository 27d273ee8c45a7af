package import ClientAPI
import TimeFormats

/// One version of a secret, without its value.
package struct SecretVersionRow: Encodable {
    package let name: String
    package let version: UInt64
    package let state: String
    @Nullable package var created: String?
    @Nullable package var deletion: String?
    package let imported: Bool

    package init(_ version: Claviger_V1_SecretVersion, of name: String) {
        self.name = name
        self.version = version.number
        state = version.destroyed ? "destroyed" : version.deleted ? "deleted" : "readable"
        imported = version.imported
        created = Timestamp.text(version.createdNanos / 1_000_000)
        deletion = Timestamp.text(version.deletionNanos / 1_000_000)
    }
}

/// The settings of a secret, or the defaults of a mount.
package struct SecretSettingsRow: Encodable {
    package let maxVersions: UInt32
    package let casRequired: Bool
    @Nullable package var deleteVersionAfter: String?

    package init(_ settings: Claviger_V1_SecretSettings) {
        maxVersions = settings.maxVersions
        casRequired = settings.casRequired
        let delay = settings.deleteVersionAfter
        deleteVersionAfter =
            delay == 0 ? nil : DurationFormat.text(milliseconds: delay, inFirstOf: [.days, .hours, .minutes, .seconds])
    }

    package var text: String {
        """
        max versions          \(maxVersions == 0 ? "not set" : "\(maxVersions)")
        cas required          \(casRequired ? "yes" : "no")
        delete version after  \(deleteVersionAfter ?? "not set")
        """
    }
}

/// The settings and the versions of a secret, without values.
package struct SecretHistoryRow: Encodable {
    package let name: String
    let currentVersion: UInt64
    @Nullable var created: String?
    @Nullable var updated: String?
    package let settings: SecretSettingsRow
    let metadata: [String: String]
    package let versions: [SecretVersionRow]
    @Nullable package var schedule: SecretScheduleRow?

    package init(_ secret: Claviger_V1_Secret) {
        name = secret.name
        currentVersion = secret.currentVersion
        settings = SecretSettingsRow(secret.settings)
        metadata = Dictionary(secret.customMetadata.entries.map { ($0.name, $0.value) }) { first, _ in first }
        versions = secret.versions.map { SecretVersionRow($0, of: secret.name) }
        created = Timestamp.text(secret.createdNanos / 1_000_000)
        updated = Timestamp.text(secret.updatedNanos / 1_000_000)
        schedule = secret.hasSchedule ? SecretScheduleRow(secret.schedule) : nil
    }
}

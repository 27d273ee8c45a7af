import KeyModel
import SecretOperations
import StrictJSON
import TimeFormats

// The objects by which Vault describes secrets.

extension SecretReading {
    /// The metadata of one version, as reads and writes answer it.
    var json: JSON {
        .object(version.members + [("custom_metadata", metadata.json), ("version", .integer(version.number))])
    }
}

extension SecretDescription {
    var json: JSON {
        let versions = secret.versions.map { (key: String($0.number), value: JSON.object($0.members)) }
        // Vault answers zero until it has dropped a version.
        let oldest = secret.versions.first.map { $0.number > 1 ? $0.number : 0 } ?? 0
        let own: [(key: String, value: JSON)] = [
            ("created_time", .time(nanoseconds: secret.createdAt)),
            ("updated_time", .time(nanoseconds: secret.updatedAt)),
            ("current_version", .integer(secret.currentVersion)), ("oldest_version", .integer(oldest)),
            ("custom_metadata", metadata.json), ("versions", .object(versions)),
        ]
        return .object(secret.settings.members + own)
    }
}

extension SecretSettings {
    var members: [(key: String, value: JSON)] {
        [
            ("max_versions", .integer(maximumVersions)), ("cas_required", .bool(requiresCAS)),
            ("delete_version_after", .goDuration(seconds: (deletionDelay + 999) / 1000)),
        ]
    }
}

extension SecretVersion {
    fileprivate var members: [(key: String, value: JSON)] {
        [
            ("created_time", .time(nanoseconds: createdAt)),
            ("deletion_time", deletionTime == 0 ? .string("") : .time(nanoseconds: deletionTime)),
            ("destroyed", .bool(isDestroyed)),
        ]
    }
}

extension SecretMetadata {
    fileprivate var json: JSON {
        entries.isEmpty ? .null : .object(entries.map { (key: $0.name, value: JSON.string($0.value)) })
    }
}

extension JSON {
    fileprivate static func time(nanoseconds: Int64) -> JSON { .string(TimestampFormat.text(nanoseconds: nanoseconds)) }
}

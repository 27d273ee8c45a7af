package import StrictJSON

/// The metadata of a secret of KV version 2. All times are nanoseconds since 1970.
package struct SourceSecret: Sendable {
    struct Version: Sendable {
        let number: UInt32
        let created: Int64
        /// Zero for none. With `delete_version_after` it may lie ahead.
        let deletion: Int64
        let isDestroyed: Bool
    }

    let created: Int64
    let updated: Int64
    /// Zero if the secret has only metadata.
    let currentVersion: UInt32
    /// The kept versions, in ascending order.
    let versions: [Version]
    let settings: KVSettings

    package init(_ fields: JSON) throws(SourceError) {
        guard fields["current_version"] != nil else { throw .malformed("current_version") }
        created = try fields.time("created_time")
        updated = try fields.time("updated_time")
        currentVersion = try fields.count("current_version")
        settings = try KVSettings(fields)
        var versions: [Version] = []
        for (name, version) in fields["versions"]?.members ?? [] {
            guard let number = UInt32(name), number > 0 else { throw .malformed("versions") }
            versions.append(
                Version(
                    number: number, created: try version.time("created_time"),
                    deletion: try version.time("deletion_time"), isDestroyed: try version.flag("destroyed")))
        }
        self.versions = versions.sorted { $0.number < $1.number }
        guard self.versions.last?.number ?? 0 == currentVersion else { throw .malformed("current_version") }
    }
}

/// The settings of a secret, or the defaults of its mount.
struct KVSettings: Sendable {
    var maximumVersions: UInt32 = 0
    var requiresCheckAndSet = false
    /// Milliseconds; zero for never.
    var deleteVersionAfter: Int64 = 0
    var customMetadata: [(name: String, value: String)] = []
}

extension KVSettings {
    init(_ fields: JSON) throws(SourceError) {
        maximumVersions = try fields.count("max_versions")
        requiresCheckAndSet = try fields.flag("cas_required")
        deleteVersionAfter = try fields.duration("delete_version_after")
        for (name, value) in fields["custom_metadata"]?.members ?? [] {
            guard let text = value.text else { throw .malformed("custom_metadata") }
            customMetadata.append((name, text))
        }
    }
}

public import ClientAPI
import FoundationEssentials

/// A secret's name is `placement/tenant/mount/path`, as in `eu/acme/secret/shop/db`. Its value is a JSON object of up
/// to 1 MiB.
extension KeyClient {
    /// Adds a version with these fields. With `cas` the call is refused unless that is the current version, where zero
    /// means that there is none.
    @discardableResult
    public func putSecret(
        _ name: String, _ value: some Encodable, cas: UInt64? = nil
    ) async throws(ClientError) -> SecretVersionInfo {
        try await putSecret(name, json: Self.json(value), cas: cas)
    }

    /// As above for a JSON object in UTF-8.
    @discardableResult
    public func putSecret(
        _ name: String, json: some Sequence<UInt8>, cas: UInt64? = nil
    ) async throws(ClientError) -> SecretVersionInfo {
        SecretVersionInfo(try await client.putSecret(name, value: Array(json), cas: cas, timeout: limit))
    }

    /// Adds a version that differs from the current one in these fields. Nil removes a field.
    @discardableResult
    public func patchSecret(
        _ name: String, _ fields: [String: String?], cas: UInt64? = nil
    ) async throws(ClientError) -> SecretVersionInfo {
        SecretVersionInfo(
            try await client.putSecret(name, value: Self.json(fields), cas: cas, isPatch: true, timeout: limit))
    }

    /// Reads a version, by default the current one. Throws `invalidKeyState` if it is deleted or destroyed.
    public func secret(_ name: String, version: UInt64? = nil) async throws(ClientError) -> SecretValue {
        let answer = try await client.getSecret(name, version: version ?? 0, timeout: limit)
        return SecretValue(
            json: try answer.readableValue(of: name), version: SecretVersionInfo(answer.version),
            metadata: answer.customMetadata.pairs)
    }

    /// The settings and the versions of a secret.
    public func secretHistory(_ name: String) async throws(ClientError) -> SecretHistory {
        SecretHistory(try await client.describeSecret(name, timeout: limit))
    }

    /// The names in a mount or a folder, relative to it. The names of folders end with a slash.
    public func listSecrets(in folder: String, recursive: Bool = false) async throws(ClientError) -> [String] {
        try await client.listSecrets(in: folder, recursive: recursive, timeout: limit)
    }

    /// Adds a version with the value of an earlier one. It is refused if another write comes in between.
    @discardableResult
    public func rollBackSecret(_ name: String, to version: UInt64) async throws(ClientError) -> SecretVersionInfo {
        SecretVersionInfo(try await client.rollBackSecret(name, to: version, timeout: limit))
    }

    /// Changes the settings that are given. `metadata` replaces all custom metadata.
    public func configureSecret(
        _ name: String, maxVersions: UInt32? = nil, casRequired: Bool? = nil, deleteVersionAfter: Duration? = nil,
        metadata: [String: String]? = nil
    ) async throws(ClientError) {
        var settings = Claviger_V1_SecretSettings()
        if let maxVersions { settings.maxVersions = maxVersions }
        if let casRequired { settings.casRequired = casRequired }
        if let deleteVersionAfter {
            settings.deleteVersionAfter = Int64(clamping: deleteVersionAfter.attoseconds / 1_000_000_000_000_000)
        }
        try await client.configureSecret(
            name, settings: settings, metadata: metadata.map { Claviger_V1_SecretMetadata($0) }, timeout: limit)
    }

    /// Hides versions, by default the current one. Here and below, a version that does not exist is no error.
    public func deleteSecret(_ name: String, versions: [UInt64]? = nil) async throws(ClientError) {
        guard versions?.isEmpty != true else { return }
        try await client.changeSecret(name, .delete, versions: versions ?? [], timeout: limit)
    }

    /// Makes deleted versions readable again.
    public func undeleteSecret(_ name: String, versions: [UInt64]) async throws(ClientError) {
        try await client.changeSecret(name, .undelete, versions: versions, timeout: limit)
    }

    /// Destroys versions at once and for good.
    public func destroySecret(_ name: String, versions: [UInt64]) async throws(ClientError) {
        try await client.changeSecret(name, .destroy, versions: versions, timeout: limit)
    }

    /// Destroys all versions and the settings. The next write is version 1.
    public func destroyWholeSecret(_ name: String) async throws(ClientError) {
        try await client.changeSecret(name, .remove, timeout: limit)
    }

    /// The receipts of the destructions under this name, oldest first. With `version`, only those that cover it.
    public func secretReceipts(_ name: String, version: UInt64? = nil) async throws(ClientError) -> [SecretReceipt] {
        try await client.secretReceipts(name, version: version ?? 0, timeout: limit).map { SecretReceipt($0) }
    }

    /// The encoder's error may quote the value, so it is not passed on.
    private static func json(_ value: some Encodable) throws(ClientError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let data = try? encoder.encode(value) else {
            throw ClientError(.invalidRequest, "the value of the secret cannot be written as JSON")
        }
        return Array(data)
    }
}

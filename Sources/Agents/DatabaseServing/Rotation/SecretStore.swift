package import ClientAPI

/// One version of a secret.
package struct StoredSecret: Sendable {
    package static let absent = StoredSecret(version: 0, writtenAt: 0, value: nil)

    /// Zero if there is none.
    package let version: UInt64
    /// In milliseconds since 1970.
    package let writtenAt: Int64
    /// A JSON object; nil if the version is absent, deleted or destroyed.
    package let value: [UInt8]?

    package init(version: UInt64, writtenAt: Int64, value: [UInt8]?) {
        self.version = version
        self.writtenAt = writtenAt
        self.value = value
    }
}

/// The secrets of one tenant, by `mount/path`.
package protocol SecretStore: Sendable {
    /// The answer may be stale, but it has everything that was committed before this store's latest write. Version 0
    /// stands for the current one.
    func read(_ path: String, version: UInt64) async throws(ClientError) -> StoredSecret
    /// Returns the new version. It throws `generationConflict` unless `version` is the current one.
    func write(_ value: [UInt8], to path: String, replacing version: UInt64) async throws(ClientError) -> StoredSecret
    /// Lets reads do without the earlier writes, for which they would wait in vain after a restore.
    func forgetWrites()
    /// Whether one of the placement's two regions is known to work alone.
    func isInOneRegion() async -> Bool
}

extension SecretStore {
    func read(_ path: String) async throws(ClientError) -> StoredSecret { try await read(path, version: 0) }
}

public import ClientAPI
public import FoundationEssentials

/// One version of a secret with its value. Printing or dumping it shows no value.
public struct SecretValue: Sendable, CustomStringConvertible, CustomReflectable {
    /// A JSON object in UTF-8.
    public let json: [UInt8]
    public let version: SecretVersionInfo
    /// The custom metadata of the secret.
    public let metadata: [String: String]

    /// The fields as a type of the program, such as `[String: String]`.
    public func decode<Value: Decodable>(as type: Value.Type = Value.self) throws(ClientError) -> Value {
        // The decoder's error may quote the value, so it is not passed on.
        guard let value = try? JSONDecoder().decode(type, from: Data(json)) else {
            throw ClientError(.invalidRequest, "the fields of the secret do not fit the type \(type)")
        }
        return value
    }

    public var description: String { "version \(version.number) of a secret" }
    public var customMirror: Mirror { Mirror(self, children: ["version": version, "metadata": metadata]) }
}

/// One version of a secret, without its value.
public struct SecretVersionInfo: Hashable, Sendable {
    public let number: UInt64
    public let created: Date
    /// When the version was deleted, or is going to be.
    public let deletion: Date?
    public let isDeleted: Bool
    public let isDestroyed: Bool

    init(_ version: Claviger_V1_SecretVersion) {
        number = version.number
        created = Date(nanoseconds: version.createdNanos)
        deletion = version.deletionNanos == 0 ? nil : Date(nanoseconds: version.deletionNanos)
        isDeleted = version.deleted
        isDestroyed = version.destroyed
    }
}

/// The settings and the versions of a secret.
public struct SecretHistory: Hashable, Sendable {
    public let name: String
    /// The kept versions, oldest first. The last one is the current one.
    public let versions: [SecretVersionInfo]
    public let created: Date
    public let updated: Date
    /// Zero where it is not set.
    public let maxVersions: UInt32
    public let casRequired: Bool
    public let deleteVersionAfter: Duration?
    public let metadata: [String: String]
    /// Nil unless the secret gets generated versions by itself.
    public let schedule: SecretScheduleInfo?

    init(_ secret: Claviger_V1_Secret) {
        name = secret.name
        versions = secret.versions.map { SecretVersionInfo($0) }
        created = Date(nanoseconds: secret.createdNanos)
        updated = Date(nanoseconds: secret.updatedNanos)
        maxVersions = secret.settings.maxVersions
        casRequired = secret.settings.casRequired
        let delay = secret.settings.deleteVersionAfter
        deleteVersionAfter = delay == 0 ? nil : .milliseconds(delay)
        metadata = secret.customMetadata.pairs
        schedule = secret.hasSchedule ? SecretScheduleInfo(secret.schedule) : nil
    }
}

/// How far the versions of one destruction are gone. A date is nil while it is open.
public struct SecretReceipt: Hashable, Sendable {
    /// Such as `1-3, 7`.
    public let versions: String
    public let isWholeSecret: Bool
    public let unusableSince: Date
    public let goneFromStoresSince: Date?
    public let goneFromBackupsFrom: Date?

    init(_ receipt: Claviger_V1_SecretReceipt) {
        let date = { (milliseconds: Int64) in Date(timeIntervalSince1970: Double(milliseconds) / 1000) }
        versions = receipt.versions
        isWholeSecret = receipt.removed
        unusableSince = date(receipt.unusableSince)
        goneFromStoresSince = receipt.goneFromStoresSince == 0 ? nil : date(receipt.goneFromStoresSince)
        goneFromBackupsFrom = receipt.goneFromBackupsFrom == 0 ? nil : date(receipt.goneFromBackupsFrom)
    }
}

extension Claviger_V1_SecretMetadata {
    var pairs: [String: String] { Dictionary(entries.map { ($0.name, $0.value) }) { first, _ in first } }
}

extension Date {
    fileprivate init(nanoseconds: Int64) { self.init(timeIntervalSince1970: Double(nanoseconds) / 1e9) }
}

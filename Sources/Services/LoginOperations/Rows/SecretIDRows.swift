import ServiceCore

/// A secret id of an AppRole, without its secret. The name of its row is `METHOD/` and the SHA-256 of the secret.
package struct SecretIDRecord: Sendable {
    let role: String
    /// The generation of the role, so that a later role of the same name does not accept the secret id.
    let roleGeneration: UInt64
    /// Zero for a secret id that does not count its uses.
    var usesLeft: UInt32
    let metadata: [MetadataEntry]

    init(role: String, roleGeneration: UInt64, usesLeft: UInt32, metadata: [MetadataEntry]) {
        self.role = role
        self.roleGeneration = roleGeneration
        self.usesLeft = usesLeft
        self.metadata = metadata
    }

    package init?(body: [UInt8]) {
        guard var reader = RowReader(body), let role = reader.text(), let generation = reader.integer(UInt64.self),
            let usesLeft = reader.integer(UInt32.self), let metadata = reader.metadata(), reader.isAtEnd
        else { return nil }
        self.init(role: role, roleGeneration: generation, usesLeft: usesLeft, metadata: metadata)
    }

    package var body: [UInt8] {
        var writer = RowWriter()
        writer.add(role)
        writer.add(roleGeneration)
        writer.add(usesLeft)
        writer.add(metadata)
        return writer.bytes
    }

    static func name(method: String, digest: String) -> String { "\(method)/\(digest)" }

    static func method(inName name: String) -> String { String(name.prefix { $0 != "/" }) }
}

/// A secret id for any number of logins. Backups contain it, so that applications can log in after a restore.
struct SecretIDRow: ResourceModel {
    static let kindName = "secret-id"

    let record: SecretIDRecord

    init(_ record: SecretIDRecord) { self.record = record }

    init?(body: [UInt8]) {
        guard let record = SecretIDRecord(body: body) else { return nil }
        self.record = record
    }

    var body: [UInt8] { record.body }
}

/// A secret id that counts its uses. Backups lack it, because a restore would bring spent uses back.
struct CountedSecretIDRow: ResourceModel {
    static let kindName = "counted-secret-id"

    let record: SecretIDRecord

    init(_ record: SecretIDRecord) { self.record = record }

    init?(body: [UInt8]) {
        guard let record = SecretIDRecord(body: body) else { return nil }
        self.record = record
    }

    var body: [UInt8] { record.body }
}

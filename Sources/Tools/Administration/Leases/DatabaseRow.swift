package import ClientAPI
import TimeFormats

/// A registered database as commands show it.
package struct DatabaseRow: Encodable {
    struct Role: Encodable {
        let name: String
        let ttlSeconds: UInt32
        let maxTTLSeconds: UInt32

        fileprivate var text: String {
            "\(name) (\(Self.duration(ttlSeconds)), at most \(Self.duration(maxTTLSeconds)))"
        }

        private static func duration(_ seconds: UInt32) -> String {
            DurationFormat.text(milliseconds: Int64(seconds) * 1000, inFirstOf: [.hours, .minutes, .seconds])
        }
    }

    let name: String
    let engine: String
    let roles: [Role]
    let accountPrefix: String
    let serverMark: String
    let registeredBy: String
    @Nullable var registeredAt: String?

    package init(_ database: Claviger_V1_Database) {
        name = database.name
        switch database.engine {
        case .postgresql: engine = "postgresql"
        case .mariadb: engine = "mariadb"
        case .unspecified, .UNRECOGNIZED: engine = "unknown"
        }
        roles = database.roles.map { Role(name: $0.name, ttlSeconds: $0.ttlSeconds, maxTTLSeconds: $0.maxTtlSeconds) }
        accountPrefix = database.accountPrefix
        serverMark = database.serverMark
        registeredBy = database.registeredBy
        registeredAt = Timestamp.text(database.registeredAt)
    }

    package static let columns: [Column<DatabaseRow>] = [
        Column("database") { $0.name }, Column("engine") { $0.engine }, Column("account prefix") { $0.accountPrefix },
        Column("server mark") { $0.serverMark },
        Column("roles") { $0.roles.map(\.text).joined(separator: ", ").unlessEmpty ?? "-" },
    ]
}

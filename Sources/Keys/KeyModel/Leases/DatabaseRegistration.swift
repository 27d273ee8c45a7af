import Bytes
import Sovereignty

/// What `claviger-database` has told the placement of its database. It has no address and no password.
package struct DatabaseRegistration: Hashable, Sendable {
    /// The raw values are stored.
    package enum Engine: String, Hashable, Sendable {
        case postgresql, mariadb

        /// Whether the database ends an account by itself, so that it must hear of each renewal.
        package var enforcesExpiry: Bool { self == .postgresql }
    }

    /// What callers lease. Times are in seconds.
    package struct Role: Hashable, Sendable {
        package let name: String
        package let ttl: UInt32
        package let maximumTTL: UInt32

        package init(name: String, ttl: UInt32, maximumTTL: UInt32) {
            self.name = name
            self.ttl = ttl
            self.maximumTTL = maximumTTL
        }
    }

    package let engine: Engine
    /// A role of the database server, by which programs know that they have reached the same server.
    package let serverMark: String
    /// By name.
    package let roles: [Role]
    /// Who has made the latest change, and when, in milliseconds since 1970.
    package let registrar: String
    package let registeredAt: Int64

    /// Throws `invalidRequest` with the rule that the mark or a role breaks.
    package init(engine: Engine, serverMark: String, roles: [Role], registrar: String, registeredAt: Int64)
        throws(KMSError)
    {
        guard NameRules.isKeyPart(serverMark) else {
            throw KMSError(.invalidRequest, "the mark of a server has \(DatabasePath.nameRule)")
        }
        guard roles.count <= LeaseLimits.rolesOfDatabase else {
            throw KMSError(.invalidRequest, "a database has at most \(LeaseLimits.rolesOfDatabase) roles")
        }
        let sorted = roles.sorted { NameRules.precedes($0.name, $1.name) }
        for (place, role) in sorted.enumerated() {
            guard NameRules.isKeyPart(role.name) else {
                throw KMSError(.invalidRequest, "the name of a role has \(DatabasePath.nameRule)")
            }
            guard place == 0 || sorted[place - 1].name != role.name else {
                throw KMSError(.invalidRequest, "the role \(role.name) is named twice")
            }
            guard role.ttl >= 1, role.ttl <= role.maximumTTL, role.maximumTTL <= LeaseLimits.longestLife else {
                throw KMSError(
                    .invalidRequest,
                    "the ttl of the role \(role.name) must be from 1 s to its maximum, and the maximum at most 768 h")
            }
        }
        self.engine = engine
        self.serverMark = serverMark
        self.roles = sorted
        self.registrar = registrar
        self.registeredAt = registeredAt
    }

    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([LeaseFields.format]), let word = LeaseFields.text(from: &reader),
            let engine = Engine(rawValue: word), let serverMark = LeaseFields.text(from: &reader),
            let registrar = LeaseFields.text(from: &reader), let registeredAt = LeaseFields.date(from: &reader)
        else { return nil }
        var roles: [Role] = []
        while !reader.isAtEnd {
            guard let name = LeaseFields.text(from: &reader), let ttl = reader.integer(UInt32.self),
                let maximumTTL = reader.integer(UInt32.self)
            else { return nil }
            roles.append(Role(name: name, ttl: ttl, maximumTTL: maximumTTL))
        }
        let read = try? DatabaseRegistration(
            engine: engine, serverMark: serverMark, roles: roles, registrar: registrar, registeredAt: registeredAt)
        guard let read, read.roles == roles else { return nil }
        self = read
    }

    package var body: [UInt8] {
        var bytes = [LeaseFields.format]
        LeaseFields.append(engine.rawValue, to: &bytes)
        LeaseFields.append(serverMark, to: &bytes)
        LeaseFields.append(registrar, to: &bytes)
        bytes.append(bigEndian: registeredAt)
        for role in roles {
            LeaseFields.append(role.name, to: &bytes)
            bytes.append(bigEndian: role.ttl)
            bytes.append(bigEndian: role.maximumTTL)
        }
        return bytes
    }

    /// Nil if the database has no such role.
    package func role(named name: String) -> Role? { roles.first { $0.name == name } }
}

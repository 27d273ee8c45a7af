package import Addressing
package import ClientAPI
import FileFollowing
import Files
package import Logging
import Transport

/// What `claviger-database` reads from its file.
package struct ServingConfiguration: Sendable {
    /// As `placement/tenant`.
    package var tenant: String
    package var mount = "database"
    /// What the federation calls the database.
    package var name: String
    /// Nodes that are asked first. The others are learned from them.
    package var endpoints: [ClientEndpoint]
    /// Nearest first.
    package var regions: [String] = []
    /// The directory of `ca.pem`, `cert.pem` and `key.pem`.
    package var identity: String
    package var trustDomain = "claviger.local"
    package var server: ServerSettings
    package var roles: [LeasedRole] = []
    package var rotations: [RotationRule] = []
    /// Where the metrics and the probes are served; nil for nowhere.
    package var metricsAddress: HostPort?
    package var logLevel = Logger.Level.info

    /// The database's name in calls of the federation.
    package var fullName: String { "\(tenant)/\(mount)/config/\(name)" }
}

/// How the program reaches the database server as its administrator.
package struct ServerSettings: Sendable {
    /// The kinds of servers.
    package enum Engine: String, CaseIterable, Sendable {
        case postgresql, mariadb
    }

    package var engine: Engine
    /// A name, an address, or an absolute path: the directory of PostgreSQL's socket, or MariaDB's socket.
    package var host: String
    package var port: Int
    /// The database of a PostgreSQL server. It is empty for MariaDB.
    package var database = ""
    package var user: String
    /// Nil where the server knows the user of a socket without a password.
    package var passwordFile: String?
    /// The authorities of the server's certificate; nil for no TLS.
    package var authorityFile: String?
    /// The host part of MariaDB's accounts.
    package var accountHost = "%"
    let files = FileMemory(report: FileNews.tell)

    package var isSocket: Bool { host.hasPrefix("/") }

    /// The authorities for a new connection: the file, or the last good content while the file is refused.
    package func readAuthorities() -> AuthorityFile? {
        guard let authorityFile else { return nil }
        let followed = try? files.follow("list of authorities", at: [authorityFile]) { () throws -> [UInt8] in
            _ = try TLSCredentials.authorities(inFile: authorityFile)
            return try TextFile.bytes(of: authorityFile, limit: 4 << 20)
        }
        // If the file was never good, the database's library says what is wrong with it.
        guard let followed, followed.problem != nil else { return AuthorityFile(path: authorityFile) }
        return AuthorityFile(copying: followed.value) ?? AuthorityFile(path: authorityFile)
    }

    /// The password that the file has now, or else the last good one. It is empty without a file.
    package func readPassword() throws(DatabaseError) -> String {
        guard let passwordFile else { return "" }
        return try files.read("password", at: [passwordFile]) { () throws(DatabaseError) in
            try Self.password(in: passwordFile)
        }
    }

    private static func password(in passwordFile: String) throws(DatabaseError) -> String {
        let text: String
        do {
            text = try TextFile.read(passwordFile, limit: 1024, droppingMark: true)
        } catch {
            throw DatabaseError(.disconnected, error.description)
        }
        let lines = text.split(whereSeparator: { $0 == "\n" || $0 == "\r\n" })
        guard lines.count == 1, !text.utf8.contains(0) else {
            throw DatabaseError(.disconnected, "\(passwordFile): must have one line with the password")
        }
        return String(lines[0])
    }
}

/// What clients lease at `MOUNT/creds/NAME`.
package struct LeasedRole: Sendable {
    package var name: String
    /// The database's own roles. The first inherits what an account owns.
    package var memberOf: [String]
    package var ttlSeconds: UInt32
    package var maximumTTLSeconds: UInt32
}

/// Two standing accounts, of which a secret names one.
package struct RotationRule: Sendable {
    /// As `mount/path`.
    package var secret: String
    /// Exactly two.
    package var accounts: [String]
    package var everyMilliseconds: Int64

    /// The secret that holds the rotation's record, and a password from its drawing until its publication.
    package var pendingSecret: String { secret + ".pending" }
}

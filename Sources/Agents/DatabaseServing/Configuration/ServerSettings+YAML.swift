import Addressing
import YAMLGuard

extension ServerSettings {
    /// Reads the field `server`.
    static func read(_ value: YAMLValue) throws(DocumentError) -> ServerSettings {
        let fields = try value.fields(
            "engine", "host", "port", "database", "user", "passwordFile", "authorityFile", "accountHost")
        let engine = try fields.required("engine").word(Engine.self)
        let usualPort = engine == .postgresql ? 5432 : 3306
        var server = ServerSettings(
            engine: engine, host: try host(fields.required("host")),
            port: try fields.optional("port")?.integer(in: 1...65_535) ?? usualPort,
            user: try fields.required("user").sqlName())
        server.passwordFile = try fields.optional("passwordFile")?.absolutePath()
        server.authorityFile = try fields.optional("authorityFile")?.absolutePath()
        switch engine {
        case .postgresql:
            server.database = try fields.required("database").sqlName()
            try refuse("accountHost", in: fields, because: "PostgreSQL decides about hosts in pg_hba.conf")
        case .mariadb:
            server.accountHost = try fields.optional("accountHost")?.sqlName() ?? server.accountHost
            try refuse("database", in: fields, because: "MariaDB's accounts belong to the whole server")
            if server.isSocket { try refuse("port", in: fields, because: "MariaDB's socket has no port") }
        }
        if server.isSocket {
            try refuse("authorityFile", in: fields, because: "a socket has no TLS")
        } else if server.passwordFile == nil {
            throw value.error("'passwordFile' is missing; only a socket can do without it")
        } else if server.authorityFile == nil, !HostKind.isLoopback(server.host) {
            throw value.error("'authorityFile' is missing; only a socket, 127.0.0.1 and ::1 can do without TLS")
        }
        return server
    }

    private static func host(_ value: YAMLValue) throws(DocumentError) -> String {
        let host = try value.text()
        // libpq would take a comma for the start of a second host.
        let isPath = host.hasPrefix("/") && !host.utf8.contains(0) && !host.utf8.contains(UInt8(ascii: ","))
        guard isPath || HostPort.isHost(host) else {
            // The text is not repeated, because the URL of a connection has a password.
            throw value.error(
                "is not a host name, an address, or the absolute path of a socket; the port, the user and the "
                    + "database have fields of their own")
        }
        return host
    }

    private static func refuse(_ name: String, in fields: YAMLFields, because reason: String) throws(DocumentError) {
        if let value = fields.optional(name) { throw value.error("remove this field, because \(reason)") }
    }
}

import DatabaseServing
import Testing
import YAMLGuard

@Suite struct ConfigurationTests {
    private func refusal(_ old: String, _ new: String) -> String {
        do {
            _ = try ServingConfiguration.parse(exampleFile.replacing(old, with: new), source: "file")
            return "accepted"
        } catch {
            return error.description
        }
    }

    @Test("Omitted fields have their defaults") func defaults() throws {
        let configuration = try ServingConfiguration.parse(exampleFile, source: "file")
        #expect(configuration.fullName == "eu/acme/database/config/shop")
        #expect(configuration.server.port == 5432)
        #expect(configuration.roles[0].ttlSeconds == 3600)
        #expect(configuration.roles[0].maximumTTLSeconds == 86_400)
        #expect(configuration.rotations[0].everyMilliseconds == 30 * 86_400_000)
    }

    @Test("A name in the database keeps its quotes and semicolons") func oddName() throws {
        let file = exampleFile.replacing("[write]", with: #"['x"; DROP ''y']"#)
        let configuration = try ServingConfiguration.parse(file, source: "file")
        #expect(configuration.roles[1].memberOf == [#"x"; DROP 'y"#])
    }

    @Test("A socket needs neither a password nor TLS") func socket() {
        let server = "127.0.0.1, database: shop, user: admin, passwordFile: /password"
        #expect(refusal(server, "/run/postgresql, database: shop, user: admin") == "accepted")
    }

    private static let mistakes: [[String]] = [
        ["name: shop", "nmae: shop", "line 2: nmae: unknown field; did you mean 'name'?"],
        ["eu/acme", "\"eu/acme';\"", "line 1: tenant: 'eu/acme';' is not placement/tenant"],
        ["eu/acme", "acme", "tenant: 'acme' is not placement/tenant"],
        ["name: shop", "name: shop\nmount: \"db';\"", "mount: the path of a mount"],
        ["name: reader", "name: \"reader';\"", "line 7: roles[0].name: 'reader';' is not a name"],
        ["name: writer", "name: reader", "roles[1].name: 'reader' is the name of an earlier role"],
        ["[127.0.0.1:7201]", "[]", "at least one host:port"],
        ["/identity", "identity", "not an absolute path"],
        ["postgresql", "postgres", "did you mean 'postgresql'?"],
        ["host: 127.0.0.1", "host: db.example", "'authorityFile' is missing"],
        ["host: 127.0.0.1", "host: \"/run,db.example\"", "server.host: is not a host name"],
        [", passwordFile: /password", "", "'passwordFile' is missing"],
        ["database: shop, ", "", "'database' is missing"],
        ["user: admin", "user: admin, accountHost: x", "server.accountHost: remove this field"],
        ["postgresql", "mariadb", "server.database: remove this field"],
        ["postgresql, host: 127.0.0.1, database: shop", "mariadb, host: 127.0.0.1", "activates only one role"],
        ["[write]", "[]", "must name 1 to 16 roles"],
        ["[write]", "[admin]", "'admin' is the administrator"],
        ["[write]", "[\(String(repeating: "w", count: 64))]", "has 64 bytes; the limit is 63"],
        ["[write]", "[\"a\\0b\"]", "has a control character"],
        ["ttl: 90s", "ttl: 91s", "roles[1].ttl: is longer than maxTTL"],
        ["ttl: 90s", "ttl: 0s", "'0s' is not a duration from 1s to 32d"],
        ["ttl: 90s", "ttl: 90", "'90' is not a duration"],
        ["maxTTL: 1d", "maxTTL: 33d", "'33d' is not a duration from 1s to 32d"],
        ["secret/db", "db", "'db' is not a mount and a path"],
        ["secret/db", "secret/../db", "is not a mount and a path"],
        ["[a, b]", "[a]", "exactly two accounts"],
        ["[a, b]", "[a, a]", "'a' is listed twice"],
        ["[a, b]", "[a, admin]", "'admin' is the administrator"],
        ["[a, b]", "[a, clv_b]", "named like the account of a lease"],
        [
            "30d}", "30d}\n  - {secret: secret/other, accounts: [b, c], every: 1d}",
            "'b' belongs to an earlier rotation",
        ],
        ["30d}", "30d}\n  - {secret: secret/db.pending, accounts: [c, d], every: 1d}", "an earlier rotation writes"],
    ]

    @Test("A mistake is refused with its place and its cause", arguments: mistakes)
    func mistake(change: [String]) {
        let said = refusal(change[0], change[1])
        #expect(said.contains(change[2]), "\(said)")
    }
}

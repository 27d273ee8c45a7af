import KeyModel
import Testing

@Suite("The names of databases, roles and leases") struct LeaseNameTests {
    private typealias Role = DatabaseRegistration.Role

    @Test func `an ID is read from its end, so a mount may have any segments`() throws {
        let id = try #require(LeaseID("teams/creds/db/creds/shop.eu/7f"))
        #expect([id.mount, id.role, id.serial] == ["teams/creds/db", "shop.eu", "7f"])
        #expect(id.path == "teams/creds/db/creds/shop.eu")
        #expect(try DatabasePath(parsing: "a/config/b/config/orders").mount == "a/config/b")
    }

    @Test(arguments: [
        "", "database/creds/shop", "database/creds/shop/", "/database/creds/shop/7f", "database/roles/shop/7f",
        "sys/creds/shop/7f", "database/creds/a';--/7f", "database/creds/Shop/7f", "creds/shop/7f",
    ])
    func `a malformed ID is refused`(text: String) {
        #expect(LeaseID(text) == nil)
    }

    @Test(arguments: ["", "orders", "database/orders", "database/config/", "database/config/a\"b", "/config/orders"])
    func `a malformed path of a database is refused`(text: String) {
        #expect(throws: KMSError(.invalidRequest, "")) { try DatabasePath(parsing: text) }
    }

    @Test func `a registration keeps its roles by name, and refuses those beyond the limits`() throws {
        let longest = LeaseLimits.longestLife
        let good = [Role(name: "b", ttl: longest, maximumTTL: longest), Role(name: "a", ttl: 1, maximumTTL: 1)]
        let registration = try DatabaseRegistration(
            engine: .mariadb, serverMark: "m", roles: good, registrar: "r", registeredAt: 5)
        #expect(registration.roles == [good[1], good[0]])
        #expect(DatabaseRegistration(body: registration.body) == registration)

        let tooMany = (0...LeaseLimits.rolesOfDatabase).map { Role(name: "r\($0)", ttl: 1, maximumTTL: 1) }
        let bad: [[Role]] = [
            [Role(name: "a;b", ttl: 1, maximumTTL: 1)], [Role(name: "a", ttl: 0, maximumTTL: 1)],
            [Role(name: "a", ttl: 2, maximumTTL: 1)], [Role(name: "a", ttl: 1, maximumTTL: longest + 1)],
            [good[0], good[1], good[0]], tooMany,
        ]
        for roles in bad {
            let made = try? DatabaseRegistration(
                engine: .mariadb, serverMark: "m", roles: roles, registrar: "r", registeredAt: 5)
            #expect(made == nil, "\(roles.prefix(3))")
        }
    }
}

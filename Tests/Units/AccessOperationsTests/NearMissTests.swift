import AccessOperations
import KeyModel
import Testing

@Suite("Forbids that miss by their spelling")
struct NearMissTests {
    private static func forbid(
        _ principal: String = "role/web", keys: KeySelector = .any, path: String? = nil
    ) throws -> PolicyStatement {
        PolicyStatement(
            id: "no", effect: .forbid, principals: [try PrincipalPattern(parsing: uri(principal))],
            actions: [.group(path == nil ? .use : .secrets)], keys: keys,
            secrets: try path.map { SecretSelector(path: try PathPattern(parsing: $0)) })
    }

    private static func uri(_ name: String) -> String { "spiffe://d/tenant/acme/\(name)" }

    @Test(arguments: [
        ("role/web", ["role/Web"], 1), ("role/Web", ["role/web", "role/Web", "role/WEB"], 2),
        ("*/web", ["user/Web"], 1),
        ("role/web", ["role/web", "role/webs"], 0), ("role/*", ["role/Web"], 0), ("user/web", ["role/web"], 1),
        ("user/web", ["role/web", "user/web"], 0),
    ])
    func `principals are compared without case and kind`(written: String, existing: [String], count: Int) throws {
        let known = existing.map(Self.uri)
        #expect(NearMisses.warnings(about: try Self.forbid(written), for: known, among: Set(known)).count == count)
    }

    @Test func `keys are compared by mount, name and tags`() throws {
        let name = try KeyName(parsing: "eu/acme/sops-main-1")
        let key = AccessTarget(name, tags: [KeyTag(key: "tier", value: "Gold")], spelling: "Sops/Main")
        let mount = try MountPattern(parsing: "Sops")
        let cases: [(keys: KeySelector, isMissed: Bool)] = [
            (KeySelector(mount: try MountPattern(parsing: "sops")), true),
            (KeySelector(mount: mount, name: try NamePattern(parsing: "main")), true),
            (KeySelector(name: try NamePattern(parsing: "main")), true),
            (KeySelector(tags: [KeyTag(key: "tier", value: "gold")]), true),
            (KeySelector(mount: mount), false),
            (KeySelector(name: try NamePattern(parsing: "other")), false),
            (KeySelector(tenant: try TenantName("bank"), name: try NamePattern(parsing: "main")), false),
        ]
        for (keys, isMissed) in cases {
            let warning = NearMisses.warning(about: try Self.forbid(keys: keys), forKey: key)
            #expect((warning != nil) == isMissed, "\(keys)")
        }
    }

    @Test func `a missed secret is not named`() throws {
        let statement = try Self.forbid(path: "secret/hr/*")
        let warning = try #require(NearMisses.warning(about: statement, forSecret: "secret/HR/layoffs"))
        #expect(!warning.contains("layoffs"))
        #expect(NearMisses.warning(about: statement, forSecret: "secret/hr/layoffs") == nil)
        #expect(NearMisses.warning(about: statement, forSecret: "secret/shop/db") == nil)
    }
}

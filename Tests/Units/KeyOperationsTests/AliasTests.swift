import Audit
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("Aliases under races and lag")
    struct AliasTests {
        private let alias = "eu/acme/current"

        @discardableResult
        private static func set(_ alias: String, to key: String, at node: FederationNode) async throws
            -> Written<AliasDescription>
        {
            try await node.aliases.setAlias(alias, to: key, expected: nil, idempotencyKey: [], in: node.context())
        }

        @Test func `of a key and an alias that race for one name, exactly one gets it`() async throws {
            try await Federation.runAtHighestLevel { federation in
                _ = try await federation.makeKey()
                for round in 0..<12 {
                    let name = "eu/acme/name-\(round)"
                    let creator = federation.holders[round % 3]
                    let setter = federation.holders[(round + round / 3) % 3]
                    async let keyRefusal = refusal {
                        try await Task.sleep(for: .milliseconds(round))
                        return try await creator.createKey(name)
                    }
                    let aliasRefusal = await refusal { try await Self.set(name, to: Federation.keyName, at: setter) }
                    let codes = [await keyRefusal?.code, aliasRefusal?.code].compactMap(\.self)
                    #expect(codes == [.alreadyExists], "\(name)")
                }
            }
        }

        @Test func `a holder that has not heard of an alias asks a quorum before it refuses`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let key = try await federation.makeKey()
                let leader = try #require(federation.leader)
                let laggard = federation.followers[0]
                await federation.slow(laggard, by: .milliseconds(100))
                try await Self.set(alias, to: Federation.keyName, at: leader)
                #expect(try await laggard.encrypt([1], under: alias).keyID == key.id.bytes)
            }
        }

        @Test func `a change through an alias never reaches the key that it pointed to before`() async throws {
            try await Federation.runAtHighestLevel { federation in
                _ = try await federation.makeKey()
                let next = try await federation.makeKey("eu/acme/next")
                let leader = try #require(federation.leader)
                let laggard = federation.followers[0]
                try await federation.follow(Self.set(alias, to: Federation.keyName, at: leader).token)
                await federation.slow(laggard, by: .milliseconds(100))
                try await Self.set(alias, to: "eu/acme/next", at: leader)
                #expect(try await laggard.setEnabled(false, key: alias).value.id == next.id)
            }
        }

        @Test func `a record with too many notes for its entry still names the alias`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                _ = try await federation.makeKey()
                try await Self.set(alias, to: Federation.keyName, at: node)
                let tags = (0..<12).map { KeyTag(key: "tag-\($0)", value: String(repeating: "v", count: 120)) }
                _ = try await node.keys.setTags(tags, key: alias, idempotencyKey: [], in: node.context())
                let records = try node.records().filter { $0.action == "tagKey" }
                let effects = records.filter { $0.keyName == "orders" }.map(\.effectText)
                let namesAlias = effects.contains { $0.hasPrefix("through alias current; ") }
                #expect(namesAlias, "\(effects)")
            }
        }

        @Test func `pages of a list have each alias once`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                _ = try await federation.makeKey()
                _ = try await federation.makeKey("eu/bank/vault")
                let names = ["eu/acme/a", "eu/acme/b", "eu/acme/c", "eu/bank/a"]
                for name in names {
                    try await Self.set(name, to: name == names[3] ? "eu/bank/vault" : Federation.keyName, at: node)
                }
                var pages: [[String]] = []
                var token: String?
                repeat {
                    let page = try await node.aliases.listAliases(
                        prefix: "eu", key: "", after: token, limit: 2, in: node.context())
                    pages.append(page.aliases.map(\.name.description))
                    token = page.next
                } while token != nil
                #expect(pages == [Array(names[..<2]), Array(names[2...])])
            }
        }
    }
}

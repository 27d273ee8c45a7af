import Audit
import FederationOperations
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("Keys in batches")
    struct BatchCreationTests {
        private func requests(_ names: [String]) -> [KeyRequest] {
            names.map { KeyRequest($0, as: KeySpecification(.aes256), tags: [], idempotencyKey: Array($0.utf8)) }
        }

        @Test("A follower makes keys of new tenants over several slices, and each holder has one row for each")
        func manyKeys() async throws {
            try await Federation.run(carriesRecords: true) { federation in
                _ = try await federation.nodes[0].directoryController.propose(
                    .raiseFeatureLevel(FeatureLevel.keyLifecycle))
                try await eventually("the level is in force") {
                    federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.keyLifecycle }
                }
                try await federation.allow()
                let serving = try #require(federation.followers.first)
                let names = (0..<260).map { "eu/t\($0 % 7)/k\($0)" }
                let made = try await serving.keys.createKeys(requests(names), in: serving.context(within: .seconds(90)))
                    .map { try $0.get() }
                #expect(made.map(\.value.name.description) == names)
                let sealed = try await serving.encrypt([7], under: names[259])
                for node in federation.holders {
                    let rows = { try node.records().filter { $0.action == "createKey" } }
                    try await eventually("\(node.name) has the rows") { try rows().count >= names.count }
                    #expect(try Set(rows().map(\.keyID)) == Set(made.map(\.value.id.bytes)) && rows().count == 260)
                    #expect(try await node.decrypt(sealed.ciphertext).plaintext == [7])
                }
            }
        }

        @Test("A node that is cut off confirms nothing, and the batch can be repeated at another one")
        func repeated() async throws {
            try await Federation.runWithKey { federation in
                let (cut, other) = (try #require(federation.leader), try #require(federation.followers.first))
                let batch = requests(["eu/acme/a", "eu/acme/b"])
                await federation.isolate(cut)
                for result in await cut.keys.createKeys(batch, in: cut.context(within: .milliseconds(500))) {
                    let code = await refusal { try result.get() }?.code
                    #expect(code == .outcomeUnknown || code == .noLeader)
                }
                let made = try await other.keys.createKeys(batch, in: other.context()).map { try $0.get().value }
                await federation.reconnect(cut)
                #expect(try await cut.keys.createKeys(batch, in: cut.context()).map { try $0.get().value } == made)
            }
        }

        @Test("More items without idempotency keys than a group has records leave another write's record alone")
        func keepsRecords() async throws {
            try await Federation.runWithKey { federation in
                let node = try #require(federation.leader)
                let first = requests(["eu/acme/first"])
                let made = try await node.keys.createKeys(first, in: node.context())[0].get().value
                let many = (0...KeyStateMachine.maximumIdempotencyRecords).map {
                    KeyRequest("eu/acme/k\($0)", as: KeySpecification(.aes256), tags: [], idempotencyKey: [])
                }
                for result in await node.keys.createKeys(many, in: node.context(within: .seconds(120))) {
                    _ = try result.get()
                }
                #expect(try await node.keys.createKeys(first, in: node.context())[0].get().value == made)
            }
        }

        @Test("A node outside the placement writes down no name")
        func outsider() async throws {
            try await Federation.runWithKey { federation in
                let node = federation.outsider
                let results = await node.keys.createKeys(requests(["eu/acme/a"]), in: node.context())
                #expect(await refusal { try results[0].get() }?.code == .sovereigntyViolation)
                let rows = try node.records().filter { $0.action == "createKey" }
                #expect(rows.map { [$0.placement, $0.tenant, $0.keyName] } == [["eu", "", ""]])
            }
        }
    }
}

import Audit
import EpochOperations
import FederationOperations
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

extension OnFederation {
    @Suite("Resources as services use them")
    struct ResourceTableTests {
        private let acme: TenantName

        init() throws { acme = try TenantName("acme") }

        private func expectSecret(with dataKey: [UInt8], at node: FederationNode) async throws {
            let secret = try await node.readSampleSecret()
            #expect(secret.isWhole)
            #expect(secret.dataKey == dataKey)
        }

        @Test func `below its feature level no resource reaches the log`() async throws {
            try await Federation.runWithKey { federation in
                let node = try #require(federation.leader)
                try await federation.allow([.group(.admin)])
                let before = node.runtime?.view.position
                #expect(await refusal { try await node.putSampleSecret() }?.code == .invalidKeyState)
                #expect(node.runtime?.view.position == before)
            }
        }

        @Test func `writers at all holders lose no update`() async throws {
            try await Federation.runAtHighestLevel { federation in
                try await withThrowingTaskGroup(of: Void.self) { [acme] group in
                    for node in federation.holders {
                        group.addTask {
                            for _ in 0..<5 {
                                try await node.writeResources { transaction in
                                    let present = try transaction.read(SampleToken.self, tenant: acme, name: "n")
                                    let next = SampleToken(number: (present?.value.number ?? 0) + 1)
                                    try transaction.put(next, tenant: acme, name: "n")
                                }
                            }
                        }
                    }
                    try await group.waitForAll()
                }
                let node = federation.nodes[0]
                try await node.core.quorumRead(of: #require(node.runtime), in: node.context())
                #expect(try node.resources.read(SampleToken.self, tenant: acme, name: "n")?.value.number == 15)
            }
        }

        @Test func `a decision is made again when a resource that it only read has changed`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                var decisions = 0
                try await node.writeResources { transaction in
                    let read = try transaction.read(SampleToken.self, tenant: nil, name: "read")
                    try transaction.put(SampleToken(number: read?.value.number ?? 0), tenant: nil, name: "copy")
                    decisions += 1
                    guard decisions == 1 else { return }
                    try await node.writeResources { try $0.put(SampleToken(number: 7), tenant: nil, name: "read") }
                }
                #expect(decisions == 2)
                #expect(try node.resources.list(SampleToken.self, tenant: nil, limit: 9).map(\.value.number) == [7, 7])
            }
        }

        @Test func `a retry gets the first answer although its decision now fails`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                func create(idempotencyKey: [UInt8]) async throws -> UInt64 {
                    try await node.writeResources(idempotencyKey: idempotencyKey) { transaction in
                        guard try transaction.read(SampleToken.self, tenant: acme, name: "t") == nil else {
                            throw KMSError(.alreadyExists, "it exists")
                        }
                        try transaction.put(SampleToken(number: 1), tenant: acme, name: "t")
                    }.value
                }
                let first = try await create(idempotencyKey: [1])
                #expect(try await create(idempotencyKey: [1]) == first)
                #expect(await refusal { try await create(idempotencyKey: [2]) }?.code == .alreadyExists)
            }
        }

        @Test func `a stored body and a data key outlast a put that keeps them, and a turnover`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                for holder in federation.holders { holder.controlLifecycles() }
                let dataKey = try await node.putSampleSecret()
                try await node.writeResources { try $0.put(SampleSecret(number: 2), tenant: acme, name: "s") }
                _ = try await node.turnover.requestTurnover(
                    of: "eu", tenantKeys: true, idempotencyKey: [], in: node.context())
                try await eventually("epoch 2 is the only one") {
                    federation.holders.allSatisfy { $0.epochs.list().map(\.id.epoch) == [2] }
                }
                #expect(node.runtime?.view.tenant(acme)?.keys.map(\.number.rawValue) == [2])
                for holder in federation.holders { try await expectSecret(with: dataKey, at: holder) }
                let effects = try federation.holders[1].records().map(\.effectText)
                #expect(effects.contains { $0.hasPrefix("resource change: ; put 1001 acme/s, body with SHA-256 ") })
            }
        }

        @Test func `an expired resource is absent at once, and the leader deletes it later`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                let end = node.core.wallClock() + Milliseconds.minute
                try await node.writeResources {
                    try $0.put(SampleToken(number: 1), tenant: nil, name: "a", expiresAt: end)
                    try $0.put(SampleToken(number: 2), tenant: nil, name: "b")
                }
                for each in federation.holders { each.clocks.wall.store(2 * Milliseconds.minute, ordering: .relaxed) }
                #expect(try node.resources.read(SampleToken.self, tenant: nil, name: "a") == nil)
                #expect(try node.resources.listAll(SampleToken.self, limit: 1).map(\.id.name) == ["b"])
                let kind = try node.resources.id(of: SampleToken.self, tenant: nil, name: "a").kind
                #expect(node.runtime?.view.resourceCount(of: kind) == 2)
                for each in federation.holders {
                    each.clocks.step.store(5 * Milliseconds.minute, ordering: .relaxed)
                    each.controlLifecycles(resync: .milliseconds(100))
                }
                try await eventually("it is deleted") { node.runtime?.view.resourceCount(of: kind) == 1 }
            }
        }

        @Test func `a placement with a secret and no key is not removed`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let dataKey = try await federation.nodes[0].putSampleSecret()
                let outsider = federation.outsider
                let group = try #require(outsider.core.directory.state.group(2))
                let report = await GroupReport.ask(about: group, closing: true, from: outsider.core)
                #expect(report?.hasResources == true && report?.hasKeys == false)
                try await outsider.directoryController.propose(.removePlacement(federation.eu, group: 2))
                for node in federation.holders {
                    try await eventually("the order has come") { node.core.directory.state.group(2)?.replicas == [] }
                    #expect(await refusal { try await node.placementController.reconcile() }?.code == .invalidKeyState)
                    try await expectSecret(with: dataKey, at: node)
                }
            }
        }
    }
}

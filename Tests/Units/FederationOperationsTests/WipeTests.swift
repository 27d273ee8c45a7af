import Audit
import FederationOperations
import KeyModel
import KeyOperations
import KeyReplication
import Raft
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("Wiping a replica")
    struct WipeTests {
        private func upgrade(_ federation: Federation) async throws {
            try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.reconfiguration))
        }

        @Test("Who leaves is wiped, records it, sends callers on, and can come back")
        func leavesAndReturns() async throws {
            try await Federation.runWithKey { federation in
                try await upgrade(federation)
                let leaver = try #require(federation.leader)
                let ciphertext = try await leaver.encrypt([7]).ciphertext
                try await federation.move(to: federation.followers)
                try await eventually("the wipe is confirmed") {
                    leaver.core.directory.state.group(2)?.departure(of: leaver.replica.node)?.state == .wiped
                }
                #expect(!leaver.hasEpochKey && leaver.runtime == nil)
                #expect(try leaver.records().contains { $0.placement == "eu" && $0.principal == "node/\(leaver.name)" })
                #expect(await refusal { try await leaver.decrypt(ciphertext) }?.code == .stale)
                try await federation.move(to: federation.holders)
                try await federation.untilReady()
                #expect(await refusal { try await leaver.decrypt(ciphertext) } == nil)
            }
        }

        @Test("The directory's word alone destroys no key")
        func foreignOrder() async throws {
            try await Federation.runWithKey { federation in
                try await upgrade(federation)
                try await federation.outsider.directoryController.propose(.removePlacement(federation.eu, group: 2))
                for node in federation.holders {
                    try await eventually("the order has come") { node.core.directory.state.group(2)?.replicas == [] }
                    #expect(await refusal { try await node.placementController.reconcile() }?.code == .invalidKeyState)
                    #expect(node.hasEpochKey)
                    #expect(await refusal { try await node.encrypt([7]) } == nil)
                }
            }
        }
    }
}

import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import Testing

extension OnFederation {
    @Suite("What operators are served while a restore is unfinished")
    struct UnfinishedRestoreTests {
        private static let origin = Restoration.Origin(
            backup: "x", group: 2, position: HistoryPosition(generation: 0, term: 1, index: 1), time: 1)

        private func take(_ step: RestoreStep, at node: FederationNode) async throws {
            let runtime = try #require(node.runtime)
            try await node.core.proposer.proposeOnce(.backup(.restoration(step)), at: runtime)
        }

        private func admission(of action: Action, at node: FederationNode) async -> KMSError? {
            await refusal {
                try await node.core.serve(action, in: node.context(Federation.operatorID)) { call in
                    _ = try await node.core.admitToPlacement("eu", call: &call)
                }
            }
        }

        private func list(at node: FederationNode) async -> KMSError? {
            let context = node.context(Federation.operatorID)
            return await refusal { try await node.keys.listKeys(prefix: "eu/", after: nil, limit: 10, in: context) }
        }

        private func expectClosed(_ node: FederationNode) async {
            let listed = await list(at: node)
            #expect(listed?.code == .stale)
            for action in [Action.createReport, .describeKey, .manageCredentials, .getPolicy, .describeBackups] {
                let error = await admission(of: action, at: node)
                #expect(error?.code == .stale, "\(action.rawValue)")
            }
            for action in [Action.restoreBackup, .recoverPlacement, .listApprovals, .readAudit] {
                let error = await admission(of: action, at: node)
                #expect(error?.message == nil, "\(action.rawValue)")
            }
        }

        @Test func `rows that are incomplete or lack their redo answer nothing, and held ones do`() async throws {
            try await Federation.runAtHighestLevel { federation in
                let node = federation.nodes[0]
                try await take(.begin(Self.origin, generation: 0, after: 0), at: node)
                await expectClosed(node)

                let attempt = try #require(node.runtime?.view.placement?.restoration?.attempt)
                try await take(.finish(Restoration.Opening(redoes: true, holds: true), attempt: attempt), at: node)
                await expectClosed(node)

                try await take(.finishRedo(attempt: attempt), at: node)
                let listed = await list(at: node)
                #expect(listed?.message == nil)
            }
        }
    }
}

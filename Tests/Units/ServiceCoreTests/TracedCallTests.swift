import Audit
import Cluster
import FederationOperations
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import ServiceHarness
import TestSupport
import Testing
import TraceContext

extension OnFederation {
    @Suite("Traces in the records of calls")
    struct TracedCallTests {
        private func raise(_ federation: Federation, to level: UInt32) async throws {
            _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(level))
            try await eventually("the level is in force") {
                federation.holders.allSatisfy {
                    $0.runtime?.view.featureLevel == level && $0.core.directory.featureLevel == level
                }
            }
        }

        private func creation(of key: String, at node: FederationNode) async throws -> AuditRecord? {
            var found: AuditRecord?
            try await eventually("\(node.name) has the record") {
                found = try node.records().first { $0.action == "createKey" && $0.keyName == key }
                return found != nil
            }
            return found
        }

        @Test("Every holder records the trace of a change from feature level 5 on, and none before")
        func featureLevel() async throws {
            try await Federation.run(carriesRecords: true) { federation in
                let serving = federation.nodes[0]
                var context = serving.context()
                context.traceParent = TraceParent(TraceParent.example)
                try await raise(federation, to: FeatureLevel.keyLifecycle)
                try await federation.allow()
                _ = try await serving.createKey("eu/acme/before", in: context)
                try await raise(federation, to: FeatureLevel.traces)
                context.deadline = .now + .seconds(20)
                _ = try await serving.createKey("eu/acme/after", in: context)
                for node in federation.holders {
                    let before = try await creation(of: "before", at: node)
                    let after = try await creation(of: "after", at: node)
                    #expect(before?.traceParent == nil && before?.door == "test")
                    #expect(after?.traceParent?.text == TraceParent.example && after?.door == "test")
                }
            }
        }
    }
}

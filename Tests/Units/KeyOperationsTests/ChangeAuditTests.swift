import Audit
import KeyModel
import KeyOperations
import KeyReplication
import TestSupport
import Testing

extension Operations {
    @Suite("Records that travel in log entries")
    struct ChangeAuditTests {
        private func rows(_ action: String, at node: FederationNode) throws -> [AuditRecord] {
            try node.records().filter { $0.action == action }
        }

        @Test("Each holder writes one row for a change, and one whose audit disk failed takes it from the log")
        func everyHolderWrites() async throws {
            try await Federation.run(carriesRecords: true) { federation in
                let (serving, broken) = (federation.nodes[0], federation.nodes[1])
                _ = try await serving.directoryController.propose(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
                try await eventually("the level is in force") {
                    federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.keyLifecycle }
                }
                try await federation.allow()
                broken.auditBreaks.set(true)
                let made = try await serving.createKey()
                #expect(await refusal { try await serving.createKey() }?.code == .alreadyExists)
                try await eventually("the broken log has refused") { broken.audit.statistics.isFailing }
                #expect(try rows("createKey", at: broken).isEmpty)
                #expect(await refusal { try await broken.createKey("eu/acme/other") }?.code == .auditUnavailable)
                broken.auditBreaks.set(false)
                for node in federation.holders {
                    try await eventually("\(node.name) has both rows") { try rows("createKey", at: node).count >= 2 }
                    let found = try rows("createKey", at: node)
                    #expect(found.map(\.outcome) == [.done, AuditOutcome(.alreadyExists)])
                    #expect(found.allSatisfy { $0.node == serving.name && $0.principal == Federation.workload })
                    #expect(found.first?.change?.index == made.token.index && found.first?.keyID == made.value.id.bytes)
                }
                #expect(try rows("createKey", at: federation.outsider).isEmpty)
            }
        }
    }
}

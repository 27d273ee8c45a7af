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

extension OnFederation {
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

        @Test("More changes than a commit takes get one row each, in their order") func burst() async throws {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                _ = try await node.directoryController.propose(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
                try await eventually("the level is in force") {
                    node.runtime?.view.featureLevel == FeatureLevel.keyLifecycle
                }
                let group = try #require(node.runtime).group
                let changes = [try await change("a", in: group, at: node), try await change("b", in: group, at: node)]
                var configuration = AuditConfiguration(directory: node.auditDirectory + "2", node: "n", region: "r")
                configuration.reserve = 0
                let log = try AuditLog(configuration)
                defer { log.close() }
                let auditor = ChangeAuditor(audit: log, configuration: configuration)
                let observer = auditor.observer(of: group, placement: "eu")
                let start = changes[1].position.index
                observer.didLoad(at: start, featureLevel: 0)
                let running = Task { await auditor.run(on: node.cluster) }
                defer { running.cancel() }
                try await eventually("the log's own entries are noted") { observer.compactionLimit == start }
                let batches = (0..<50).map { Array(repeating: changes[$0 % 2], count: 70 + $0) }
                for (batch, index) in zip(batches, (start.rawValue + 1)...) {
                    observer.didApply(batch, through: LogIndex(index), featureLevel: 0)
                }
                try await eventually("all are noted") { observer.compactionLimit.rawValue == start.rawValue + 50 }
                let found = try AuditReader.tail(directory: configuration.directory, limit: 6000).map(\.record.action)
                #expect(found == (changes + batches.joined()).map { $0.position.index == start ? "b" : "a" })
                running.cancel()
                await running.value
            }
        }

        @Test("A repeated write that is read back from the log has the outcome of the first") func repeated()
            async throws
        {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                _ = try await node.directoryController.propose(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
                try await eventually("the level is in force") {
                    node.runtime?.view.featureLevel == FeatureLevel.keyLifecycle
                }
                let group = try #require(node.runtime).group
                let request = Idempotency(key: [1], requestDigest: [1])
                let first = try #require(try await change("a", as: request, in: group, at: node).outcome)
                #expect(try await change("a", as: request, in: group, at: node).outcome == first)
                let other = try await change("a", as: Idempotency(key: [1], requestDigest: [2]), in: group, at: node)
                #expect(other.outcome == .rejected(.coded(Refusal(.idempotencyKeyReused))))
            }
        }

        /// An entry with a record of this action, as the log has it.
        private func change(
            _ action: String, as request: Idempotency? = nil, in group: GroupID, at node: FederationNode
        ) async throws -> AppliedChange {
            var header = CommandHeader(proposedAt: 1, principal: "p", idempotency: request)
            header.auditRecord = AuditRecordCodec.encode(
                AuditRecord(time: 1, action: action, decision: .allow, outcome: .done, node: "n", region: "r"),
                sequence: 0)
            let anchor = AuditAnchor(replica: 0, publicKeys: [], previous: [], statement: [], signature: [])
            let payload = KeyCommandCodec.encode(KeyCommand(.maintenance(.anchorAudit(anchor)), header: header))
            let index = try await node.cluster.propose(payload, to: group, timeout: .seconds(20)).position.index
            let found = await node.cluster.inspect(group) {
                try? AppliedChange.read(of: group, from: index, to: index, in: $0)
            }
            return try #require(found?.changes.first)
        }
    }
}

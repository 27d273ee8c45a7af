import AccessOperations
import Audit
import AuditOperations
import Cluster
import Compliance
import ComplianceOperations
import FederationOperations
import Identity
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import SQLite
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

/// A node's audit service, as an operator uses it.
private struct Anchoring {
    let node: FederationNode
    let key: HybridSigningKey
    let service: AuditService

    init(_ node: FederationNode) throws {
        let seed = UInt8(node.replica.node)
        self.node = node
        key = try HybridSigningKey(seed: SecretBytes(count: 32) { $0.copyBytes(from: repeatElement(seed, count: 32)) })
        service = AuditService(core: node.core, directory: node.auditDirectory, key: key)
    }

    var archive: AuditArchive { AuditArchive(directory: node.auditDirectory) }
    var context: RequestContext { node.context(Federation.operatorID) }

    @discardableResult
    func head() async throws -> HeadStatement {
        let found = try await service.heads(of: "eu", fresh: true, in: context).map(\.anchor)
        let anchor = try #require(found.first { $0.replica == node.replica.rawValue })
        return try #require(HeadStatement(text: String(decoding: anchor.statement, as: UTF8.self)))
    }

    func write(_ action: String, effect: AuditEffect = .empty) async throws {
        var record = AuditRecord(time: 1, action: action, decision: .allow, outcome: .done, node: node.name, region: "")
        (record.placement, record.effect) = ("eu", effect)
        _ = try await node.audit.append([record])
    }

    func closeFile() async throws {
        let open = try archive.firstOfOpenFile()
        node.audit.closeFile(beginningWith: open)
        try await eventually("the file is closed") {
            try await write("encrypt")
            return try archive.firstOfOpenFile() > open
        }
    }

    /// Why the placement refuses a statement in an envelope that names `previous`.
    func propose(_ head: HeadStatement, previous: [UInt8]) async throws -> KMSError.Code? {
        let anchor = AuditAnchor(
            replica: node.replica.rawValue, publicKeys: key.publicKeys, previous: previous,
            statement: Array(head.text.utf8), signature: [1])
        let command = KeyCommand(
            .maintenance(.anchorAudit(anchor)), header: CommandHeader(proposedAt: 1, principal: "n"))
        let result = try await node.cluster.propose(
            KeyCommandCodec.encode(command), to: try #require(node.runtime).group, timeout: .seconds(20))
        return try #require(result.outcome as? CommandOutcome).refusal?.code
    }
}

@Suite("Heads in the log of a placement", .serialized, .timeLimit(.minutes(5)))
struct AuditAnchoringTests {
    private func upgraded(_ body: (Federation) async throws -> Void) async throws {
        try await Federation.run { federation in
            try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
            try await eventually("the level is in force") {
                federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.keyLifecycle }
            }
            try await body(federation)
        }
    }

    @Test("A statement must continue the one before, whatever its envelope says") func continuity() async throws {
        try await upgraded { federation in
            let holder = try Anchoring(federation.nodes[0])
            let next = try await holder.head().successor
            var forged = [HeadStatement](repeating: next, count: 7)
            (forged[0].number, forged[0].previous, forged[0].after) = (1, [], 0)
            (forged[1].after, forged[2].previous, forged[3].number) = (0, [], 1)
            (forged[4].end, forged[5].node, forged[6].replica) = (next.start, "node-2", .max)
            for head in forged {
                #expect(try await holder.propose(head, previous: next.previous) == .invalidRequest, "\(head.text)")
            }
            #expect(try await holder.propose(next, previous: next.previous) == nil)
        }
    }

    @Test("No head is signed over a record that was changed or removed on disk") func damaged() async throws {
        try await upgraded { federation in
            let damages = [
                ("UPDATE record SET record = zeroblob(9)", "does not continue the chain"),
                ("DELETE FROM record", "is missing"),
            ]
            for (node, (sql, words)) in zip(federation.holders, damages) {
                let holder = try Anchoring(node)
                try await holder.head()
                try await holder.write("encrypt")
                let sequence = node.audit.statistics.sequence
                let path = node.auditDirectory + "/audit-00000000000000000001.sqlite"
                try SQLiteConnection(path: path, access: .readWrite).execute("\(sql) WHERE seq = \(sequence)")
                let error = await #expect(throws: KMSError.self) { try await holder.head() }
                #expect(error?.message.hasSuffix("record \(sequence) \(words)") == true, "\(error as Any)")
                #expect(holder.service.headFault == "record \(sequence) \(words)")
            }
        }
    }

    @Test("The key of a former holder verifies no report") func formerHolder() async throws {
        try await upgraded { federation in
            let holders = try federation.holders.map(Anchoring.init)
            for holder in holders { try await holder.head() }
            let reports = ReportService(core: holders[0].node.core, signingKey: holders[0].key)
            func nodes() async throws -> [String] {
                try await reports.publicKeys(of: "eu", in: holders[0].context).keys.map(\.node).sorted()
            }
            #expect(try await nodes() == ["node-1", "node-2", "node-3"])
            try await federation.move(to: Array(federation.holders.prefix(2)))
            try await eventually("the third has left") { holders[0].node.runtime?.view.holders.count == 2 }
            #expect(try await nodes() == ["node-1", "node-2"])
        }
    }

    @Test("A placement without anchors goes on from the last head in a pruned log") func restored() async throws {
        try await upgraded { federation in
            let holder = try Anchoring(federation.nodes[0])
            try await holder.closeFile()
            let file = try holder.archive.oldest()
            var start = AuditPosition(file.start)
            for row in try holder.archive.rows(after: 0, through: try #require(file.last), limit: 1000) {
                start.head = AuditHead(sequence: row.sequence, hash: row.hash)
                if row.subject?.placement == "eu" { start.add(row.bytes) }
            }
            let saved = HeadStatement(placement: "eu", node: "node-1", replica: 1, log: file.log, start: start)
            try await holder.write(HeadStatement.action, effect: .node(.head(saved)))
            try holder.archive.remove(file)
            #expect(try await holder.head().start == start && start.count > 0)
        }
    }

    @Test("At feature level 4 approvers keep a file for 30 days from callers and from the schedule")
    func minimumRetention() async throws {
        try await upgraded { federation in
            let holder = try Anchoring(federation.nodes[0])
            let approver = Approver(principal: "spiffe://claviger.local/bob", publicKey: ApproverKey().publicKey)
            _ = try await holder.node.approvals.setApprovers(
                [approver], required: 1, placement: "eu", idempotencyKey: [], in: holder.context)
            // A call's record closes the file, and gives it today's date.
            holder.node.audit.closeFile(beginningWith: 1)
            try await eventually("the file is closed") {
                try await holder.head()
                return try holder.archive.firstOfOpenFile() > 1
            }
            let file = try holder.archive.oldest()
            let error = await #expect(throws: KMSError.self) {
                try await holder.service.prune(before: .max, in: holder.context)
            }
            #expect(error?.message.contains("claviger federation upgrade") == true, "\(error as Any)")
            let lie = try await holder.service.prune(before: .max, olderThan: .max, in: holder.context)
            #expect(lie.removed == nil && lie.keeper?.minimum == 30 * Milliseconds.day)

            let service = holder.service
            let schedule = AuditService.Schedule(
                headInterval: .milliseconds(10), fileAge: 400 * Milliseconds.day, retention: Milliseconds.day)
            holder.node.clocks.wall.store(29 * Milliseconds.day, ordering: .relaxed)
            let running = Task { await service.run(schedule) { _ in } }
            defer { running.cancel() }
            // The second head is of a later pass than the first, which has therefore ended.
            for _ in 0..<2 {
                let before = holder.node.runtime?.view.auditAnchors
                try await holder.write("encrypt")
                try await eventually("there is a new head") { holder.node.runtime?.view.auditAnchors != before }
            }
            #expect(try holder.archive.oldest() == file)
            holder.node.clocks.wall.store(31 * Milliseconds.day, ordering: .relaxed)
            try await eventually("the file is pruned") { try holder.archive.oldest() != file }
            running.cancel()
            await running.value
        }
    }

    @Test("Pruning goes on after a file was moved away, also where the next has no head") func moved() async throws {
        try await upgraded { federation in
            let holder = try Anchoring(federation.nodes[0])
            for _ in 0..<2 { try await holder.closeFile() }
            try await holder.head()
            try await holder.closeFile()
            try holder.archive.remove(try holder.archive.oldest())
            for _ in 0..<2 {
                #expect(try await holder.service.prune(before: .max, in: holder.context).removed != nil)
            }
            #expect(try await holder.head().start.head == holder.archive.oldest().start)
        }
    }
}

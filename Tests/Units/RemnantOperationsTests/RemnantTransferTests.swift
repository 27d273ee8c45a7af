import Backup
import Cluster
import FederationOperations
import KeyCrypto
import KeyModel
import KeyReplication
import Peering
import Raft
import RemnantOperations
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

@Suite("Remnants between nodes", .serialized, .timeLimit(.minutes(5)))
struct RemnantTransfers {
    /// Has the first node write a remnant of its running replica.
    private func keep(in federation: Federation) async throws -> SourceName {
        let node = federation.nodes[0]
        _ = try await node.directoryController.propose(.raiseFeatureLevel(FeatureLevel.markedHistories))
        try await eventually("the placement has marks") {
            federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.markedHistories }
        }
        try await node.remnants.keep(GroupID(2), of: federation.eu)
        return SourceName(remnant: try #require(try node.remnants.reports().first).name.id, at: node.name)
    }

    private func keyNames(in reader: RemnantReader) async throws -> [String] {
        var names: [String] = []
        for number in reader.manifest.chunks.indices {
            for case (.key(let key), _) in try BackupChunks.decode(await reader.plaintext(ofChunk: number)) {
                names.append(key.name.description)
            }
        }
        return names
    }

    @Test func `every holder reads the same rows and keys, and the placement has the remnant on record`()
        async throws
    {
        try await Federation.runWithKey { federation in
            let name = try await keep(in: federation)
            for holder in federation.holders {
                let reader = try await holder.remnants.open(name, of: federation.eu)
                #expect(try await keyNames(in: reader) == [Federation.keyName])
                #expect(reader.epochKeys[1]?.revealed() == holder.epochs.get(placement: "eu", epoch: 1)?.revealed())
                #expect(reader.source.end != nil)
                #expect(holder.runtime?.view.hasRecorded(reader.source, ofNode: 1) == true)
            }
            let absent = SourceName(remnant: "1", at: federation.nodes[0].name)
            for holder in federation.holders.prefix(2) {
                let error = await refusal { try await holder.remnants.open(absent, of: federation.eu) }
                #expect(error?.message.contains("has no remnant") == true)
            }
        }
    }

    @Test(arguments: [SovereigntyLock.send, .receive])
    func `either lock alone keeps a remnant from a holder outside`(lock: SovereigntyLock) async throws {
        try await Federation.run(opening: SovereigntyLock.allBut(lock)) { federation in
            let name = try await keep(in: federation)
            try await federation.move(to: federation.nodes)
            let outsider = federation.outsider
            try await eventually("the directory has the outsider as a holder") {
                [federation.nodes[0], outsider].allSatisfy {
                    $0.core.directory.state.group(2)?.holders.contains(outsider.replica.rawValue) == true
                }
            }
            let error = await refusal { try await outsider.remnants.open(name, of: federation.eu) }
            #expect(error?.message.contains("region us-east may not have the remnants") == true)
        }
    }

    @Test func `a node that is no holder reads none`() async throws {
        try await Federation.run(opening: Set(SovereigntyLock.allCases)) { federation in
            let name = try await keep(in: federation)
            var question = PeerBodyWriter(federation.eu, numbers: [0, 0])
            question.field(name.id.utf8)
            let error = await #expect(throws: PeeringError.self) {
                try await federation.outsider.network.call(
                    .remnantRead, on: federation.nodes[0].replica, body: question.bytes, timeout: .seconds(20))
            }
            #expect(error?.description.contains("only a holder") == true)
        }
    }

    @Test func `a remnant that the placement contains is erased, and leaves the record`() async throws {
        try await Federation.runWithKey { federation in
            let (node, name) = (federation.nodes[0], try await keep(in: federation))
            let view = try #require(node.runtime?.view)
            try #require(view.ledger.source(name) != nil)

            let reviewing = Task { await node.remnants.run() }
            defer { reviewing.cancel() }

            try await eventually("the record is gone") { view.ledger.sources.isEmpty }
            #expect(try node.remnants.reports().isEmpty)
            #expect(view.lifecycle.formerHolders.map { $0.wipe.confirmedAt != nil } == [true])
        }
    }
}

import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

@Suite("What is kept of a replica of the directory")
struct DirectoryWholeLogTests {
    @Test func `entries that the replica has stored and not applied count, and survive the file's format`() throws {
        let (store, id) = (InMemoryStore(), GroupID(1))
        let storeID = [UInt8](repeating: 1, count: 16)
        try store.initialize(StoreIdentity(cluster: [1], node: 1, incarnation: 1, store: storeID))
        try store.createGroup(id, membership: Membership(voters: [ReplicaID(node: 1)]), at: .zero, label: [])
        #expect(try DirectoryRemnant(of: ReplicaState(of: id, in: store)) == nil)

        let region = Region(name: "eu-west", cloud: "aws", jurisdictions: ["EU"])
        let node = DirectoryNode(
            name: "a", number: 1, incarnation: 1, region: region.name, storeID: storeID, sealingKey: [1],
            peerEndpoint: "127.0.0.1:1", apiEndpoint: "127.0.0.1:2")
        let bodies: [DirectoryCommand.Body] = [
            .bootstrap(cluster: storeID, regions: [region], nodes: [node], operators: ["spiffe://d/ann"]),
            .raiseFeatureLevel(FeatureLevel.markedHistories), .revoke(subject: "spiffe://d/x", reason: "", after: ""),
            .deletePolicy(name: "watch"),
        ]
        let entries = bodies.enumerated().map { place, body in
            var entry = LogEntry(term: Term(1), index: LogIndex(UInt64(place + 1)))
            let command = DirectoryCommand(body, header: CommandHeader(proposedAt: 5, principal: "spiffe://d/ann"))
            let envelope = ProposalEnvelope(kind: .command, replica: ReplicaID(node: 1), session: 1, sequence: 1)
            entry.payload = envelope.encoded(body: DirectoryCommandCodec.encode(command))
            return entry
        }
        try store.append([
            GroupAppend(group: id, hardState: HardState(term: Term(1), commit: LogIndex(0)), entries: entries)
        ])

        let remnant = try #require(try DirectoryRemnant(of: ReplicaState(of: id, in: store)))
        #expect(remnant.revocations.map(\.subject) == ["spiffe://d/x"])
        #expect(remnant.writes.map(\.place) == [remnant.trail.end])
        #expect(try DirectoryRemnant(bytes: remnant.bytes) == remnant)
    }
}

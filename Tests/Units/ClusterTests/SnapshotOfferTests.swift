import Cluster
import Raft
import Storage
import Testing

@Suite("The members in the offer of a snapshot")
struct SnapshotOfferTests {
    private static let (one, two) = (ReplicaID(1), ReplicaID(2))
    private static let regions = [RegionVoters("a", voters: [one]), RegionVoters("b", voters: [two])]

    private func offer(regions: [RegionVoters]) -> SnapshotOffer {
        var members = Membership(voters: [Self.one, Self.two])
        members.regions = regions
        let metadata = SnapshotMetadata(position: LogPosition(term: Term(3), index: LogIndex(9)), membership: members)
        let descriptor = SnapshotDescriptor(
            metadata: metadata, identifier: [UInt8](repeating: 1, count: 16), totalBytes: 0, totalRows: 0,
            checksum: [UInt8](repeating: 2, count: 32))
        return SnapshotOffer(group: GroupID(2), from: Self.one, to: Self.two, term: Term(3), descriptor: descriptor)
    }

    @Test func `regions follow the released bytes, whose last one announces them`() throws {
        let plain = try offer(regions: []).encoded()
        let divided = try offer(regions: Self.regions).encoded()
        let tail: [UInt8] = [2, 2, 1, 97, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 1, 98, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0]
        #expect(plain.count == 162 && plain.last == 0)
        #expect(divided == Array(plain.dropLast()) + tail)
        #expect(try SnapshotOffer(decoding: divided) == offer(regions: Self.regions))
    }

    @Test func `regions that do not fit the voters are neither sent nor read`() throws {
        let lopsided = offer(regions: [Self.regions[0]])
        #expect(throws: ClusterError.self) { try lopsided.encoded() }
        let whole = try offer(regions: Self.regions).encoded()
        var stranger = whole
        stranger[whole.count - 2] = 3
        let malformed: [[UInt8]] = [stranger, whole + [0], Array(whole.dropLast())]
        for bytes in malformed { #expect(throws: ClusterError.self) { try SnapshotOffer(decoding: bytes) } }
    }
}

import InMemoryTables
import KeyModel
import Raft
import Testing

@Suite("The directory's part in restores and recoveries")
struct GroupClaimTests {
    private var directory = DirectoryTests()

    init() { _ = directory.apply(.raiseFeatureLevel(FeatureLevel.safeRestores)) }

    private static func replica(_ node: UInt16, _ incarnation: UInt16 = 1) -> UInt64 {
        ReplicaID(node: node, incarnation: incarnation).rawValue
    }

    private static func claim(by node: UInt16, of group: UInt64 = 2, lastTerm: UInt64 = 0, lost: [UInt16] = [])
        -> GroupClaim
    {
        var claim = GroupClaim(group: group, replica: replica(node), lastTerm: lastTerm, highestTerm: lastTerm)
        claim.lost = lost.map { .init(replica: replica($0), nextStore: [UInt8](repeating: 9, count: 16)) }
        return claim
    }

    private static func revocation(_ name: String) -> Revocation {
        Revocation(subject: "spiffe://d/\(name)", reason: "", revokedAt: 1)
    }

    @Test("Of two nodes that want to found a group the first may, as often as it asks")
    mutating func secondFounder() {
        #expect(directory.apply(.claimGroup(Self.claim(by: 1))).refusal == nil)
        let before = directory.table
        #expect(directory.apply(.claimGroup(Self.claim(by: 2))).refusal?.code == .generationConflict)
        #expect(directory.table == before)
        #expect(directory.apply(.claimGroup(Self.claim(by: 1))).refusal == nil)
    }

    @Test("A founder that lost its disk blocks nobody, and the next one begins in a later term")
    mutating func lostFounder() throws {
        _ = directory.apply(.claimGroup(Self.claim(by: 1)))
        let first = try #require(directory.table.group(2)?.founder)
        _ = directory.apply(.renewNode(DirectoryTests.node(1, incarnation: 2, store: 2)))
        #expect(directory.apply(.claimGroup(Self.claim(by: 2))).refusal == nil)
        #expect(try #require(directory.table.group(2)?.founder).term > first.term)
    }

    @Test("A replica that has the founder's history may recover the group later")
    mutating func laterRecovery() throws {
        _ = directory.apply(.claimGroup(Self.claim(by: 1)))
        let term = try #require(directory.table.group(2)?.founder).term
        #expect(directory.apply(.claimGroup(Self.claim(by: 2, lastTerm: term - 1))).refusal != nil)
        #expect(directory.apply(.claimGroup(Self.claim(by: 2, lastTerm: term))).refusal == nil)
    }

    @Test("A second claim of the same survivor keeps nobody from recovering its history later")
    mutating func repeatedClaim() throws {
        _ = directory.apply(.claimGroup(Self.claim(by: 1, lastTerm: 4)))
        let term = try #require(directory.table.group(2)?.founder).term
        #expect(directory.apply(.claimGroup(Self.claim(by: 1, lastTerm: 4))).refusal == nil)
        #expect(directory.apply(.claimGroup(Self.claim(by: 2, lastTerm: term + 1000))).refusal == nil)
    }

    @Test(
        "A founder that claims again from its own history, or with an empty log, begins in a later term",
        arguments: [true, false])
    mutating func laterClaimOfFounder(isEmpty: Bool) throws {
        _ = directory.apply(.claimGroup(Self.claim(by: 1)))
        let term = try #require(directory.table.group(2)?.founder).term
        _ = directory.apply(.claimGroup(Self.claim(by: 1, lastTerm: isEmpty ? 0 : term)))
        #expect(directory.table.group(2)?.founder?.term == term + Term.historyGap)
    }

    @Test("Two survivors cannot fence each other")
    mutating func mutualFence() {
        #expect(directory.apply(.claimGroup(Self.claim(by: 1, lastTerm: 4, lost: [2, 3]))).refusal == nil)
        #expect(directory.apply(.claimGroup(Self.claim(by: 2, lastTerm: 4, lost: [1, 3]))).refusal != nil)
        #expect(directory.table.group(2)?.replicas == [Self.replica(1), Self.replica(2, 2), Self.replica(3, 2)])
        #expect(directory.table.node(1)?.incarnation == 1)
        #expect(directory.table.node(2)?.hasJoined == false)
    }

    @Test("The first entry of a recovered directory fences and revokes, and only a fenced claimant changes the lineage")
    mutating func directoryClaim() throws {
        let lineage = try #require(directory.table.cluster()).lineage
        var claim = Self.claim(by: 3, of: GroupClaim.directory, lost: [1, 2])
        claim.revocations = [Self.revocation("thief")]
        #expect(directory.apply(.claimGroup(claim)) == .accepted)
        #expect(directory.table.group(2)?.replicas == [Self.replica(1, 2), Self.replica(2, 2), Self.replica(3)])
        #expect(directory.table.cluster()?.revocations == claim.revocations)
        #expect(lineage != 0 && directory.table.cluster()?.lineage == lineage)
        claim.reinstated = DirectoryTests.node(3)
        _ = directory.apply(.claimGroup(claim))
        #expect(directory.table.cluster()?.lineage != lineage)
        #expect(directory.table.cluster()?.firstLineage == lineage)
        #expect(directory.table.group(2)?.version == directory.table.cluster()?.lineage)
    }

    @Test("A recovered directory numbers its groups and their terms from its date")
    mutating func numbersAfterRecovery() throws {
        let date: Int64 = 1_800_000_000_000
        var record = try #require(directory.table.cluster())
        record.clock = date
        directory.table.setCluster(record)
        var claim = Self.claim(by: 3, of: GroupClaim.directory, lost: [1, 2])
        _ = directory.apply(.claimGroup(claim))
        _ = directory.apply(.claimGroup(Self.claim(by: 3, lastTerm: 4)))
        #expect(directory.table.cluster()?.nextGroup == UInt64(date))
        #expect(directory.table.group(2)?.founder?.term == 1_800_000_002_000_000)

        claim.reinstated = DirectoryTests.node(3)
        _ = directory.apply(.claimGroup(claim))
        _ = directory.apply(.claimGroup(Self.claim(by: 3, lastTerm: 4)))
        #expect(directory.table.group(2)?.founder?.term == 3_600_000_002_001_000)
        #expect(directory.table.cluster()?.recoveries == [UInt64(date), UInt64(date) + 1])
    }

    @Test("A restore adds revocations, removes none, and never gives up a store that a node has")
    mutating func revocations() {
        _ = directory.apply(.revoke(subject: "spiffe://d/late", reason: "", after: ""))
        let stores = [1, 8].map { [UInt8](repeating: $0, count: 16) }
        for _ in 0..<2 {
            let restore = DirectoryCommand.Body.restoreFederation(
                revocations: [Self.revocation("early")], lostStores: stores)
            #expect(directory.apply(restore) == .accepted)
        }
        #expect(directory.table.cluster()?.revocations.map(\.subject) == ["spiffe://d/late", "spiffe://d/early"])
        #expect(directory.table.cluster()?.lostStores == [stores[1]])
    }

    @Test("An older directory takes no claim")
    func olderLevel() {
        var older = DirectoryTests()
        _ = older.apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
        #expect(older.apply(.claimGroup(Self.claim(by: 1))).refusal?.code == .invalidKeyState)
    }
}

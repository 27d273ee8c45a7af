import Cluster
import Raft
import Synchronization
import Testing
import Wire

@Suite("What a node makes of its peers' disks")
struct PeerDiskRegistryTests {
    private static func hello(_ incarnation: UInt16, disk: UInt8, lineage: UInt64 = 0, name: String = "n7")
        -> PeerHello
    {
        var hello = PeerHello(
            cluster: [1], replica: ReplicaID(node: 7, incarnation: incarnation),
            store: Array(repeating: disk, count: 16),
            node: name, region: "eu-west")
        hello.lineage = DirectoryLineage(first: lineage, present: lineage)
        return hello
    }

    private final class Directory: Sendable {
        let entry = Mutex<PeerDiskRegistry.Entry?>(nil)
        func name(_ incarnation: UInt16, disk: UInt8) {
            entry.withLock {
                $0 = PeerDiskRegistry.Entry(
                    offer: RejoinOffer(incarnation: incarnation, store: Array(repeating: disk, count: 16)),
                    isTaken: true
                )
            }
        }
    }

    private let directory = Directory()
    private let disks = PeerDiskRegistry(facts: [])

    init() {
        disks.consult { [directory] _ in directory.entry.withLock { $0 } }
    }

    @Test("Another disk under a known incarnation is turned away, and an older incarnation is fenced")
    func replaced() {
        directory.name(1, disk: 1)
        #expect(disks.judge(Self.hello(1, disk: 1)) == (nil, true))
        #expect(disks.judge(Self.hello(1, disk: 1)) == (nil, false))
        #expect(disks.judge(Self.hello(1, disk: 2)).refusal?.isForOtherDisk == true)
        directory.name(2, disk: 2)
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, true))
        #expect(disks.judge(Self.hello(1, disk: 1)).refusal?.isForOtherDisk == false)
    }

    @Test("Only the disk that was given up is fenced, not the new one of a federation that was set up anew")
    func fencesOneDisk() {
        directory.name(1, disk: 1)
        _ = disks.judge(Self.hello(1, disk: 1))
        directory.name(2, disk: 2)
        #expect(disks.judge(Self.hello(1, disk: 1)).refusal?.isFence == true)
        #expect(disks.judge(Self.hello(1, disk: 3)).refusal?.isFence == false)
    }

    @Test("A removed node and a disk from before a restore are fenced, in words that read back")
    func formerMembers() throws {
        var knowledge = PeerDiskRegistry.Directory { _ in nil }
        knowledge.isSuperseded = { $0.first == 4 }
        knowledge.removedNode = { $0 == "n7" ? 7 : nil }
        disks.consult(knowledge)
        for refusal in [disks.judge(Self.hello(3, disk: 4)).refusal, disks.judge(formerNode: Self.hello(1, disk: 1))] {
            let refusal = try #require(refusal)
            #expect(refusal.isFence && DiskRefusal(refusal.text) == refusal)
        }
        #expect(disks.judge(formerNode: Self.hello(1, disk: 1, name: "n8")) == nil)
        #expect(disks.judge(Self.hello(1, disk: 1)).refusal == nil)
    }

    private func consult(lineage: UInt64, recoveries: [UInt64] = []) {
        var knowledge = PeerDiskRegistry.Directory { [directory] _ in directory.entry.withLock { $0 } }
        knowledge.isSuperseded = { $0.first == 4 }
        knowledge.removedNode = { _ in 7 }
        knowledge.lineage = { (lineage, lineage, recoveries) }
        disks.consult(knowledge)
    }

    @Test("A disk of another lineage is neither let in nor fenced", arguments: [1, 2, 3] as [UInt16])
    func otherSetup(incarnation: UInt16) throws {
        consult(lineage: 10)
        directory.name(2, disk: 2)
        let hello = Self.hello(incarnation, disk: 9, lineage: 20)
        for refusal in [disks.judge(hello).refusal, disks.judge(formerNode: hello)] {
            let refusal = try #require(refusal)
            #expect(refusal.cause == .otherSetup && !refusal.isFence && DiskRefusal(refusal.text) == refusal)
        }
    }

    @Test("A store that was met, is named or is listed by a backup is judged whatever its lineage")
    func knownStores() {
        consult(lineage: 10)
        directory.name(1, disk: 1)
        #expect(disks.judge(Self.hello(1, disk: 1, lineage: 20)).refusal == nil)
        directory.name(2, disk: 2)
        #expect(disks.judge(Self.hello(1, disk: 1, lineage: 20)).refusal?.isFence == true)
        #expect(disks.judge(Self.hello(1, disk: 4, lineage: 20)).refusal?.cause == .superseded)
    }

    @Test("What an empty disk saw of another lineage counts against nobody, also after a restart")
    func sightingOfOtherLineage() throws {
        let earlier = Self.hello(2, disk: 9, lineage: 20)
        #expect(disks.judge(earlier) == (nil, true))
        let fact = try #require(disks.fact(of: earlier.replica))
        let restarted = PeerDiskRegistry(facts: [(PeerDiskRegistry.key(earlier.replica), fact)])
        #expect(restarted.judge(Self.hello(1, disk: 8, lineage: 20)).refusal?.isFence == true)
        #expect(restarted.judge(Self.hello(1, disk: 1, lineage: 10)) == (nil, true))
        consult(lineage: 10)
        #expect(disks.judge(earlier).refusal?.cause == .otherSetup)
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, true))
    }

    @Test("A history that was given up does not fence the node from which the federation goes on")
    func laterLineage() {
        consult(lineage: 10)
        directory.name(2, disk: 2)
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, true))
        var reinstated = Self.hello(1, disk: 1, lineage: 10)
        #expect(disks.judge(reinstated).refusal?.isFence == true)
        reinstated.lineage = DirectoryLineage(first: 10, present: 11)
        #expect(disks.judge(reinstated).refusal == nil)
        #expect(disks.judge(formerNode: reinstated) == nil)
    }

    @Test("A disk of a history that was given up is fenced, whatever its incarnation", arguments: 1...3, [2, 9])
    func earlierLineage(incarnation: Int, disk: UInt8) throws {
        var knowledge = PeerDiskRegistry.Directory { [directory] _ in directory.entry.withLock { $0 } }
        knowledge.lineage = { (10, 11, [11]) }
        disks.consult(knowledge)
        directory.name(2, disk: 2)
        let refusal = try #require(disks.judge(Self.hello(UInt16(incarnation), disk: disk, lineage: 10)).refusal)
        #expect(refusal.cause == .abandoned && refusal.isFence && DiskRefusal(refusal.text) == refusal)
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, true))
    }

    @Test("What one empty disk saw of another does not fence the node from which the federation goes on")
    func sightingWithoutLineage() {
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, true))
        consult(lineage: 10)
        var reinstated = Self.hello(1, disk: 1, lineage: 10)
        #expect(disks.judge(reinstated).refusal?.isFence == true)
        reinstated.lineage = DirectoryLineage(first: 10, present: 11)
        #expect(disks.judge(reinstated).refusal == nil)
    }

    private func judge(_ incarnation: UInt16, disk: UInt8, recovery: UInt64) -> DiskRefusal.Cause? {
        var hello = Self.hello(incarnation, disk: disk)
        hello.lineage = DirectoryLineage(first: 10, present: 10, recovery: recovery)
        return disks.judge(hello).refusal?.cause
    }

    @Test("A node that lags behind a recovery is let in, and one that went through a forgotten recovery is fenced")
    func forgottenRecovery() {
        consult(lineage: 10, recoveries: [20, 40])
        directory.name(1, disk: 1)
        #expect([0, 20, 30, 40, 50].map { judge(1, disk: 1, recovery: $0) } == [nil, nil, .abandoned, nil, nil])
    }

    @Test("A disk whose rejoin was forgotten is fenced, and the next one may have its incarnation")
    func forgottenRejoin() {
        consult(lineage: 10)
        directory.name(2, disk: 9)
        #expect(judge(2, disk: 9, recovery: 0) == nil)
        consult(lineage: 10, recoveries: [20])
        directory.name(2, disk: 2)
        #expect(judge(1, disk: 1, recovery: 0) == .fenced(incarnation: 1, newest: 2))
        #expect(judge(3, disk: 8, recovery: 0) == .abandoned)
        #expect(judge(2, disk: 2, recovery: 20) == nil)
        #expect(judge(2, disk: 9, recovery: 0) == .abandoned)
        directory.name(3, disk: 9)
        #expect(judge(2, disk: 9, recovery: 0) == .abandoned)
    }

    @Test("The fences of one recovery do not apply to the survivor of a later one")
    func laterRecovery() {
        consult(lineage: 10, recoveries: [20])
        directory.name(2, disk: 2)
        #expect(judge(1, disk: 1, recovery: 0) == .fenced(incarnation: 1, newest: 2))
        #expect(judge(1, disk: 1, recovery: 30) == nil)
    }

    @Test("A node that starts knows its lineage before its directory does")
    func storedLineage() throws {
        #expect(disks.takeUnstoredLineage() == nil)
        consult(lineage: 10)
        let value = try #require(disks.takeUnstoredLineage())
        #expect(disks.takeUnstoredLineage() == nil)
        let restarted = PeerDiskRegistry(facts: [(PeerDiskRegistry.lineageKey, value)])
        #expect(restarted.judge(Self.hello(1, disk: 1, lineage: 20)).refusal?.cause == .otherSetup)
    }

    @Test("A disk that the directory does not name is turned away though nobody here met the other one")
    func unnamed() {
        directory.name(1, disk: 1)
        #expect(disks.judge(Self.hello(1, disk: 2)).refusal?.isForOtherDisk == true)
    }

    @Test("A disk that came before the directory was known is turned away as soon as that names another")
    func beforeTheDirectory() {
        #expect(disks.judge(Self.hello(1, disk: 2)) == (nil, true))
        directory.name(1, disk: 1)
        #expect(disks.judge(Self.hello(1, disk: 2)).refusal?.isForOtherDisk == true)
        // The first disk has not seen what the second may have acknowledged.
        #expect(disks.judge(Self.hello(1, disk: 1)).refusal?.isForOtherDisk == true)
    }

    @Test("An incarnation that the directory here does not know yet is let in, with one disk, and fences nobody")
    func early() {
        directory.name(1, disk: 1)
        #expect(disks.judge(Self.hello(1, disk: 1)) == (nil, true))
        // It may be the one who leads the directory: nobody else could tell this node of it.
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, false))
        #expect(disks.judge(Self.hello(2, disk: 3)).refusal?.isForOtherDisk == true)
        #expect(disks.judge(Self.hello(1, disk: 1)) == (nil, false))
        directory.name(2, disk: 2)
        #expect(disks.judge(Self.hello(2, disk: 2)) == (nil, true))
        #expect(disks.judge(Self.hello(1, disk: 1)).refusal?.isForOtherDisk == false)
    }

    /// What nodes of version 0.1 send, word for word.
    private static let sent: [(text: String, refusal: DiskRefusal)] = [
        (
            "fenced: incarnation 1 of eu-west was replaced by 3",
            DiskRefusal(.fenced(incarnation: 1, newest: 3), of: "eu-west")
        ),
        (
            "fenced: incarnation 1 of eu-west was replaced by 2 seat=2:0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a0a",
            DiskRefusal(
                .fenced(incarnation: 1, newest: 2), of: "eu-west",
                offer: RejoinOffer(incarnation: 2, store: Array(repeating: 10, count: 16)))
        ),
        (
            "replaced-disk: eu-west was seen with another disk; it may have lost acknowledged state and must rejoin",
            DiskRefusal(.replaced, of: "eu-west")
        ),
        (
            "replaced-disk: eu-west was seen with another disk; it may have lost acknowledged state and must rejoin"
                + " seat=2:ffffffffffffffffffffffffffffffff",
            DiskRefusal(
                .replaced, of: "eu-west", offer: RejoinOffer(incarnation: 2, store: Array(repeating: 255, count: 16)))
        ),
        (
            "replaced-disk: eu-west came with another disk before the directory here knows its seat",
            DiskRefusal(.doubtful, of: "eu-west")
        ),
    ]

    @Test("A refusal is sent and read as the text that every version knows")
    func text() {
        for (text, refusal) in Self.sent {
            #expect(refusal.text == text)
            #expect(DiskRefusal(text) == refusal, "\(text)")
        }
    }

    @Test("A confirmed offer is read as confirmed, and nothing is confirmed without an offer")
    func confirmedOffer() {
        let offer = RejoinOffer(incarnation: 2, store: Array(repeating: 10, count: 16))
        var refusal = DiskRefusal(.replaced, of: "eu-west", offer: offer)
        refusal.isConfirmed = true
        #expect(DiskRefusal(refusal.text) == refusal)
        #expect(DiskRefusal(DiskRefusal(.replaced, of: "eu-west").text + " confirmed") == nil)
    }

    @Test(
        "No other text is taken for one, whatever words it has",
        arguments: [
            "", "seat=2:ffffffffffffffffffffffffffffffff", "no longer in the address book",
            "the certificate names replaced-disk: eu-west", "fenced: by a firewall",
            "fenced: incarnation 1 of eu-west was replaced by 3 seat=0:ffffffffffffffffffffffffffffffff",
            "fenced: incarnation 1 of eu-west was replaced by 3 seat=2:ff",
            "fenced: incarnation 1 of a b was replaced by 3",
            "replaced-disk: eu-west was seen", "replaced-disk: eu-west was seen with another disk",
        ])
    func otherText(text: String) {
        #expect(DiskRefusal(text) == nil)
    }
}

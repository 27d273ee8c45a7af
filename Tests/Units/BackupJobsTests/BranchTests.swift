import Backup
import BackupJobs
import ClientAPI
import KeyModel
import RecoveryPlanning
import Testing

/// The history branches after entry 10 of mark 1. The placement goes on under mark 5, and the other side under 2 and 3.
enum Fork {
    static let common = Saved(day: 5, chunks: ["common"], marks: [(1, 10)])
    static let lostEarly = Saved(day: 10, term: 2, chunks: ["early"], marks: [(1, 10), (2, 20)])
    static let lost = Saved(day: 20, term: 3, chunks: ["lost"], marks: [(1, 10), (2, 25), (3, 30)])
    static let present = Saved(day: 90, term: 1001, chunks: ["present"], marks: [(1, 10), (5, 40)])
    static let all = [common, lostEarly, lost, present]

    /// That of the placement, after an operator has dealt with `lost` in this way.
    static func history(_ state: MergeSource.State? = nil, of backup: Saved = lost) -> KnownHistory {
        var history = KnownHistory(trail: present.manifest.trail ?? Trail())
        guard let state else { return history }
        var source = MergeSource(SourceName(backup: backup.id), digest: [], end: backup.manifest.trail?.end)
        source.state = state
        history.ledger.sources = [source]
        for mark in backup.manifest.trail?.marks ?? [] where state == .merged {
            var branch = Branch(mark: mark.id)
            branch.mergedThrough = mark.last
            history.ledger.branches.append(branch)
        }
        return history
    }
}

@Suite("Backups of other branches")
struct BranchTests {
    private let catalog = BackupCatalog(Fork.all.map(\.summary))

    @Test("The last backup of a branch is the source, and a discarded one stands for none before it")
    func sources() {
        let sources = { BackupBranches(catalog, beside: Fork.history($0)).sources }
        #expect(sources(nil) == [Fork.lost.id])
        #expect(sources(.partlyMerged) == [Fork.lost.id])
        #expect(sources(.merged) == [])
        #expect(sources(.discarded) == [Fork.lostEarly.id])
        #expect(BackupBranches(catalog, beside: KnownHistory()).sources == [])
    }

    @Test func aSourceIsNotedOnce() async throws {
        let site = try await Site(Fork.all)
        let fresh = RecordingLedger(Fork.history())
        _ = try await site.archive.compare(catalog, with: fresh, notes: false)
        #expect(fresh.noted == [])
        _ = try await site.archive.compare(catalog, with: fresh)
        #expect(fresh.noted == [Fork.lost.id])
        let informed = RecordingLedger(Fork.history(.waiting))
        _ = try await site.archive.compare(catalog, with: informed)
        #expect(informed.noted == [])
    }

    @Test("A backup is an obstacle until it is merged or discarded", arguments: [true, false])
    func obstacles(isMarked: Bool) {
        var ahead = Saved(day: 20, term: 2000, marks: isMarked ? [(1, 10), (3, 30)] : [])
        let last = ahead
        ahead.day = 19
        let present = BackupCatalog([last.summary] + (isMarked ? [] : [ahead.summary]))
        let obstacle = { (state: MergeSource.State?) in
            let branches = BackupBranches(present, beside: Fork.history(state, of: last))
            return BackupObstacle(to: Fork.present.summary, in: branches.undecided(in: present))
        }
        for state in [nil, .waiting, .partlyMerged] as [MergeSource.State?] {
            #expect(obstacle(state) == .isBehind(last.summary))
        }
        #expect(obstacle(.merged) == nil)
        #expect(obstacle(.discarded) == nil)
    }

    @Test("Ancestors and descendants are of no other branch, also where a catalog has dropped their earlier marks")
    func besideABackup() async throws {
        let between = Saved(day: 15, term: 3, marks: [(1, 10), (2, 25), (3, 27)])
        let unmarked = Saved(day: 1)
        let read = try await Site(Fork.all + [between, unmarked]).catalog()
        let others = { (backup: Saved) in read.branches(beside: backup.summary).backups.map(\.id) }
        #expect(read.backups.first { $0.id == between.id }?.trail?.marks.count == 1)
        #expect(others(Fork.present) == [Fork.lostEarly.id, between.id, Fork.lost.id])
        #expect(read.branches(beside: Fork.present.summary).heads == [Fork.lost.id])
        #expect(others(Fork.lostEarly) == [Fork.present.id])
        #expect(others(Fork.common) == [])
        #expect(others(unmarked) == [])
    }
}

@Suite("Backups of a copy")
struct CopyTests {
    private let original = Saved(day: 1, marks: [(1, 10)])
    private let copy = Saved(day: 2, generation: 1, marks: [(1, 10), (2, 5)], copy: 7)
    private let otherCopy = Saved(day: 3, generation: 2, marks: [(1, 10), (3, 5)], copy: 8)

    @Test("Only the copy itself chooses them, or a caller who names one")
    func choice() async throws {
        let site = try await Site([original, copy, otherCopy])
        let chosen = { (copy: UInt64?) in
            try await site.archive.choose(.newest, for: BackupOwner(cluster: "07", copy: copy)).manifest.id
        }
        #expect(try await chosen(nil) == original.id)
        #expect(try await chosen(7) == copy.id)
        #expect(try await chosen(9) == original.id)
        #expect(try await site.archive.choose(.newest).manifest.id == original.id)
        #expect(try await site.archive.choose(.named(original.id)).later == [])
        #expect(try await site.archive.choose(.named(copy.id)).manifest.copy == 7)
    }

    @Test func aLocationWithNothingElseCanBeVerifiedButNotRestoredUnasked() async throws {
        let site = try await Site([copy])
        #expect(try await site.archive.choose(.newest).manifest.id == copy.id)
        let text = await failure { try await site.archive.choose(.newest, for: BackupOwner(cluster: "07")) }
        #expect(text.contains("no backup"))
    }

    @Test func aPlanSeesThemOnlyInTheCopy() async throws {
        let site = try await Site([original, copy, otherCopy, Saved(day: 4, cluster: "08")])
        var federation = Claviger_V1_DescribeFederationResponse()
        federation.clusterID = "07"
        let places = try await site.archive.places(for: federation)
        #expect(places.map(\.id) == [original.id])
        #expect(places.map(\.featureLevel) == [FeatureLevel.markedHistories])
        federation.copyMark = 7
        let inCopy = try await site.archive.places(for: federation)
        #expect(inCopy.map(\.id) == [original.id, copy.id])
    }

    @Test func theMarkNeedsFormat3() async throws {
        let unmarked = Saved(day: 1, copy: 7)
        #expect(try await Site([unmarked]).catalog().damaged.count == 1)
    }
}

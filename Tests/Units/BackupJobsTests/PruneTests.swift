import Backup
import BackupJobs
import ClientAPI
import KeyModel
import ObjectStorage
import Testing

@Suite("Which backups a prune removes")
struct PruneDecisionTests {
    /// The nodes' clock says day 100, and the retention is 30 days.
    @Test(
        "The earlier of the two clocks counts",
        arguments: [(100, [60, 70]), (500, [60, 70]), (99, [60]), (90, [60]), (89, [])] as [(Int64, [Int64])])
    func clocks(localDay: Int64, expiredDays: [Int64]) {
        let backups = [60, 70, 71, 80].map { Saved(day: $0).summary }
        let expired = retention().expired(
            in: BackupCatalog(backups), keeping: backups[3], localNow: date(ofDay: localDay))
        #expect(expired.map(\.time) == expiredDays.map(date(ofDay:)))
    }

    @Test func backupsOfAnotherFederationAreNotOwn() {
        let all = BackupCatalog([Saved(day: 1).summary, Saved(day: 2, cluster: "08").summary])
        #expect(retention().ownBackups(in: all, .unknown).backups.map(\.id) == [Saved(day: 1).id])
    }

    @Test func backupsOfTheRunningPlacementFollowThoseFromBeforeItsRestore() {
        let former = Saved(day: 1, index: 900, term: 9, generation: nil, epoch: 5)
        let restored = Saved(day: 2, index: 4, generation: nil)
        let own = retention().ownBackups(in: BackupCatalog([former.summary, restored.summary]), .unknown)
        #expect(own.backups.map(\.id) == [former.id, restored.id])
    }

    @Test(
        "A notice holds up backups for an hour, and stays beyond that while files are locked",
        arguments: [
            (["a"], 0, false, true, false), (["a"], 3_600_000, false, true, false),
            (["a"], 3_600_001, false, false, true), (["a"], 3_600_001, true, false, false),
            (["a"], -9_000_000, false, true, false), (["b"], 0, false, false, false), ([], 0, true, false, true),
        ] as [(Set<String>, Int64, Bool, Bool, Bool)])
    func notices(names: Set<String>, age: Int64, isLocked: Bool, threatens: Bool, isSpent: Bool) {
        let notice = PruneNotice(path: "", writtenAt: date(ofDay: 1), names: names)
        let now = date(ofDay: 1) + age
        #expect(notice.threatens(["a", "c"], at: now) == threatens)
        #expect(notice.isSpent(at: now, areFilesLocked: isLocked) == isSpent)
    }

    @Test(
        "A lock is told from a missing right by the server's words, and never by the object's name",
        arguments: [
            ("a", "AccessDenied: Access Denied because object protected by object lock", "AccessDenied", true),
            ("a", "InvalidRequest: Object is WORM protected", "InvalidRequest", true),
            ("a", "AccessDenied: Access Denied", "AccessDenied", false),
            ("s3://long-retention/a", "AccessDenied: Access Denied", "AccessDenied", false),
            ("/worm/a", "cannot be removed: Permission denied", nil, false),
        ] as [(String, String, String?, Bool)])
    func locks(place: String, problem: String, code: String?, isLock: Bool) {
        #expect(ObjectStoreError(place, problem, code: code).isLock == isLock)
    }
}

@Suite("A prune of a directory")
struct PrunerTests {
    private let old = Saved(day: 10, chunks: ["common", "old"])
    private let recent = Saved(day: 90, chunks: ["common", "recent"])
    private let lock = ObjectStoreError("bucket", "InvalidRequest: Object is WORM protected", code: "InvalidRequest")

    @discardableResult
    private func prune(
        _ site: Site, keeping kept: Set<String> = [], refusal: ObjectStoreError? = nil, isDryRun: Bool = false,
        shares: ObjectLocation? = nil, ledger: RecordingLedger = RecordingLedger(),
        askNodes: @escaping () async throws -> Claviger_V1_BackupRetention = { retention() }
    ) async throws -> BackupPruner.Outcome {
        let store = StubbornStore(base: site.store, kept: kept, refusal: refusal)
        var pruner = BackupPruner(
            BackupArchive(store: store, location: site.location, placement: "eu"),
            shares: ShareCheck(at: shares, isSkipped: shares == nil), ledger: ledger, isDryRun: isDryRun,
            askNodes: askNodes)
        return try await pruner.run()
    }

    @Test func removesExpiredBackupsAndOnlyTheChunksThatNoOtherHas() async throws {
        let site = try await Site([old, recent])
        try await site.add(chunk: "orphan")
        try await site.store.put([1], as: "eu/chunks/notes.txt")
        try await site.store.put([1], as: Site.path(ofChunk: "old").replacing("eu/", with: "us/"))
        let outcome = try await prune(site)
        #expect(outcome.removed == [old.id])
        #expect([outcome.kept, outcome.chunksRemoved, outcome.bytesRemoved] == [1, 2, 9])
        let kept = [Site.path(of: recent), "eu/chunks/notes.txt"] + recent.chunks.map(Site.path(ofChunk:))
        #expect(try await site.names() == kept.sorted())
        #expect(try await site.names(below: "us/").count == 1)
    }

    @Test func sparesTheLastBackupOfABranchUntilItIsMerged() async throws {
        let site = try await Site(Fork.all)
        let ledger = RecordingLedger(Fork.history())
        #expect(try await prune(site, isDryRun: true, ledger: ledger).spared == [Fork.lost.id])
        #expect(ledger.noted == [])
        #expect(try await prune(site, ledger: ledger).removed == [Fork.common.id, Fork.lostEarly.id])
        #expect(ledger.noted == [Fork.lost.id])
        #expect(try await site.chunks() == ["lost", "present"])
        #expect(try await prune(site, ledger: RecordingLedger(Fork.history(.merged))).removed == [Fork.lost.id])
    }

    @Test func aDiscardedBackupGoesAndTheOneBeforeItStays() async throws {
        let outcome = try await prune(Site(Fork.all), ledger: RecordingLedger(Fork.history(.discarded)))
        #expect(outcome.removed == [Fork.common.id, Fork.lost.id])
    }

    @Test func aBackupOfAnotherBranchIsNeverTheOneThatReplacesOlderOnes() async throws {
        let site = try await Site([Fork.common, Fork.lost])
        let outcome = try await prune(site, ledger: RecordingLedger(Fork.history(.discarded)))
        #expect(outcome.newest == Fork.common.id)
        #expect(!outcome.removed.contains(Fork.common.id))
    }

    @Test(arguments: [true, false])
    func aCopyAndItsOriginalPruneOnlyTheirOwnBackups(isCopy: Bool) async throws {
        let oldCopy = Saved(day: 11, generation: 1, chunks: ["old copy"], marks: [(1, 11)], copy: 7)
        let recentCopy = Saved(day: 91, generation: 1, chunks: ["recent copy"], marks: [(1, 12)], copy: 7)
        let site = try await Site([old, recent, oldCopy, recentCopy])
        var terms = retention()
        terms.copyMark = isCopy ? 7 : 0
        let outcome = try await prune(site, askNodes: { terms })
        #expect(outcome.removed == [isCopy ? oldCopy.id : old.id])
        #expect(try await site.chunks() == ["common", isCopy ? "old" : "old copy", "recent", "recent copy"])
    }

    @Test func aDryRunCountsTheSameAndWritesNothing() async throws {
        let site = try await Site([old, recent])
        let before = try await site.names()
        let dry = try await prune(site, isDryRun: true)
        #expect(try await site.names() == before)
        let real = try await prune(site)
        #expect(dry.removed == real.removed)
        #expect([dry.kept, dry.chunksRemoved, dry.bytesRemoved] == [real.kept, real.chunksRemoved, real.bytesRemoved])
    }

    @Test(arguments: [true, false])
    func anExpiredBackupStaysIfTheNewerOneHasLostAChunk(isMissing: Bool) async throws {
        let oldest = Saved(day: 5, chunks: ["oldest"])
        let site = try await Site([oldest, old, recent])
        let path = Site.path(ofChunk: "recent")
        if isMissing { try await site.store.remove(path) } else { try await site.damage(path) }
        let outcome = try await prune(site)
        #expect(outcome.newest == old.id)
        #expect(outcome.removed == [oldest.id])
    }

    @Test func aPlacementThatWaitsForItsRestorePrunesNothing() async throws {
        let site = try await Site([old, recent])
        let before = try await site.names()
        let text = await failure { try await prune(site, askNodes: { retention(epochs: []) }) }
        #expect(text.contains("no intact backup"))
        #expect(try await site.names() == before)
    }

    @Test func nothingIsPrunedUntilTheNewestBackupHasEnoughShares() async throws {
        let site = try await Site([old, recent])
        let shares = try await Site()
        try await shares.add(share(ofEpoch: 1))
        // A second copy of one share is no second custodian.
        try await shares.add(share(ofEpoch: 1, holder: "bob"))
        let text = await failure { try await prune(site, shares: shares.location) }
        #expect(text.contains("cannot be opened"))
        try await shares.add(share(ofEpoch: 1, custodian: "bob"))
        #expect(try await prune(site, shares: shares.location).removed == [old.id])
    }

    @Test func aDamagedManifestStopsThePruneUnlessANoticeNamesIt() async throws {
        let site = try await Site([old, recent])
        try await site.damage(Site.path(of: old))
        let text = await failure { try await prune(site) }
        #expect(text.contains("the chunks of this backup are unknown"))
        #expect(try await site.chunks() == ["common", "old", "recent"])

        try await site.store.put(Array("\(old.id)\n".utf8), as: "eu/pruning/\(date(ofDay: 99))-1")
        let outcome = try await prune(site)
        #expect(outcome.removed == [old.id])
        #expect(outcome.kept == 1)
        #expect(try await site.chunks() == ["common", "recent"])
        #expect(try await site.names(below: "eu/pruning/").isEmpty)
    }

    @Test func besideAnotherFederationOnlyTheChunksOfRemovedBackupsGo() async throws {
        let foreign = Saved(day: 1, cluster: "08", chunks: ["foreign"])
        let site = try await Site([foreign, old, recent])
        try await site.add(chunk: "unknown")
        #expect(try await prune(site).removed == [old.id])
        #expect(try await site.chunks() == ["common", "foreign", "recent", "unknown"])
    }

    /// A prune asks the nodes at its start, before its chunks, and once more after it has announced them.
    @Test(arguments: 1...3)
    func chunksStayOnceABackupHasBegun(beforeQuestion first: Int) async throws {
        let site = try await Site([old, recent])
        var questions = 0
        let outcome = try await prune(site) {
            questions += 1
            return retention(isBackupUnfinished: questions >= first)
        }
        #expect(outcome.removed == [old.id])
        #expect(outcome.chunksDeferred == 1)
        #expect(try await site.chunks() == ["common", "old", "recent"])
        #expect(try await site.names(below: "eu/pruning/").isEmpty)
    }

    @Test(arguments: 1...3)
    func aBackupThatFinishesMeanwhileKeepsItsChunks(beforeQuestion number: Int) async throws {
        let site = try await Site([old, recent])
        var questions = 0
        try await prune(site) {
            questions += 1
            if questions == number { try await site.add(Saved(day: 100, chunks: ["old"])) }
            return retention()
        }
        #expect(questions >= number)
        #expect(try await site.chunks() == ["common", "old", "recent"])
    }

    @Test(arguments: [true, false])
    func aLockedManifestKeepsItsChunks(isShared: Bool) async throws {
        let site = try await Site([old, recent] + (isShared ? [Saved(day: 1, cluster: "08")] : []))
        let outcome = try await prune(site, keeping: [Site.path(of: old)], refusal: lock)
        #expect(outcome.removed.isEmpty)
        #expect([outcome.locked, outcome.kept] == [1, 2])
        #expect(try await site.chunks() == ["common", "old", "recent"])
    }

    @Test func aRemovalThatFailsLeavesEveryListedBackupWholeAndItsNoticeForTheNextPrune() async throws {
        let site = try await Site([old, recent])
        let timeout = ObjectStoreError("bucket", "did not answer")
        let text = await failure { try await prune(site, keeping: [Site.path(of: old)], refusal: timeout) }
        #expect(text == timeout.description)
        #expect(try await site.chunks() == ["common", "old", "recent"])

        try await site.damage(Site.path(of: old))
        #expect(try await prune(site).removed == [old.id])
    }
}

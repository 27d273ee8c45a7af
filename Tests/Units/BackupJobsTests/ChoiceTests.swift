import Backup
import BackupJobs
import ObjectStorage
import Testing

@Suite("Which backup a restore chooses")
struct ChoiceTests {
    private static let backups = [Saved(day: 1), Saved(day: 2), Saved(day: 3)]

    @Test(
        arguments: [
            (.newest, 2, []), (.newestUpTo(date(ofDay: 2)), 1, [2]), (.newestUpTo(date(ofDay: 2) - 1), 0, [1, 2]),
            (.newestUpTo(.max), 2, []), (.named(backups[0].id), 0, [1, 2]),
            (.named(backups[1].id.lowercased()), 1, [2]),
        ] as [(BackupSelection, Int, [Int])])
    func selects(_ selection: BackupSelection, place: Int, later: [Int]) async throws {
        let site = try await Site(Self.backups)
        let chosen = try await site.archive.choose(selection)
        #expect(chosen.manifest == Self.backups[place].manifest)
        #expect(chosen.later == later.map { Self.backups[$0].id })
        #expect(try await site.names(below: "eu/manifests/").count == 3)
    }

    @Test(
        arguments: [
            .newestUpTo(date(ofDay: 1) - 1), .newestUpTo(.min), .named(Saved(day: 4).id), .named("../../us/manifests"),
            .named(""),
        ] as [BackupSelection])
    func findsNone(_ selection: BackupSelection) async throws {
        let site = try await Site(Self.backups)
        let text = await failure { try await site.archive.choose(selection) }
        #expect(text.hasSuffix("there is no such backup of placement eu"))
    }

    @Test func historyDecidesAndNotTheDate() async throws {
        let restored = Saved(day: 1, index: 2, generation: 1, epoch: 2)
        let site = try await Site([restored, Saved(day: 9, index: 900, term: 7)])
        #expect(try await site.archive.choose(.newest).manifest.id == restored.id)
    }

    @Test func twoFederationsRequireAClusterOrAName() async throws {
        let foreign = Saved(day: 2, cluster: "08")
        let site = try await Site([Saved(day: 1), foreign])
        let text = await failure { try await site.archive.choose(.newest) }
        #expect(text.contains("backups of 2 federations"))
        #expect(try await site.archive.choose(.newest, for: BackupOwner(cluster: "07")).manifest.id == Saved(day: 1).id)
        #expect(try await site.archive.choose(.named(foreign.id), for: BackupOwner(cluster: "07")).later.isEmpty)
    }

    @Test func aDamagedManifestThatMayBeTheNewestIsNeverPassedOverSilently() async throws {
        let site = try await Site(Self.backups)
        try await site.damage(Site.path(of: Self.backups[2]))
        let text = await failure { try await site.archive.choose(.newest) }
        #expect(text.contains("It may be the newest"))
        #expect(try await site.archive.choose(.named(Self.backups[1].id)).later == [Self.backups[2].id])
    }

    @Test func aCopyOfAManifestUnderALaterNameIsNoBackup() async throws {
        let site = try await Site([Saved(day: 1)])
        let file = try await site.archive.manifest(Saved(day: 1).id).file
        try await site.store.put(file, as: Site.path(of: Saved(day: 2)))
        let text = await failure { try await site.archive.choose(.named(Saved(day: 2).id)) }
        #expect(text.contains("the manifest belongs to another backup"))
    }

    @Test func aRestoreGoesBeyondEveryGenerationOfItsOwnFederation() async throws {
        let chosen = Saved(day: 1, generation: nil)
        let site = try await Site([chosen])
        #expect(try await site.archive.nextGeneration(after: chosen.manifest) == 1)
        try await site.add(Saved(day: 2, generation: 4, epoch: 2))
        try await site.add(Saved(day: 3, generation: 9, epoch: 3, cluster: "08"))
        #expect(try await site.archive.nextGeneration(after: chosen.manifest) == 5)
    }
}

@Suite("How a backup stands to others")
struct StandingTests {
    private static let present = Saved(day: 1, index: 50, term: 3)

    @Test(
        "A location takes no backup that would bury its newest one, or that a restore would never choose",
        arguments: [
            (Saved(day: 2, index: 51, term: 3), nil), (Saved(day: 2, index: 50, term: 3), nil),
            (Saved(day: 2, index: 49, term: 3), .isBehind(present.summary)),
            (Saved(day: 2, index: 99, term: 2), .isBehind(present.summary)),
            (Saved(day: 2, index: 2, generation: 1, keys: 1), nil),
            (Saved(day: 2, index: 2, generation: nil), nil),
            (Saved(day: 2, index: 99, term: 4, keys: 0), .wouldBury(present.summary)),
            (Saved(day: 2, index: 99, term: 4, keys: 2), .wouldBury(present.summary)),
            (Saved(day: 2, index: 40, term: 1003, keys: 2), nil),
        ] as [(Saved, BackupObstacle?)])
    func obstacles(_ new: Saved, obstacle: BackupObstacle?) {
        #expect(BackupObstacle(to: new.summary, in: BackupCatalog([Self.present.summary])) == obstacle)
        #expect(BackupObstacle(to: new.summary, in: BackupCatalog([])) == nil)
    }
}

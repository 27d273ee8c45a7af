import Backup
import Testing

@Suite("The order of backups")
struct BackupCatalogTests {
    private static let now: Int64 = 1000 * day
    private static let day: Int64 = 86_400_000

    /// Without a generation it is of format 1. The epoch key is its own, unless one is given.
    private func backup(
        day: Int64, term: UInt64 = 1, index: UInt64, generation: UInt64? = 0, key: UInt8? = nil, group: UInt64 = 2
    ) -> BackupSummary {
        var manifest = BackupManifest()
        manifest.time = day * Self.day
        manifest.term = term
        manifest.index = index
        manifest.generation = generation
        manifest.group = group
        manifest.epochs = [.init(number: 1, checkValue: key.map { [$0] } ?? Array(manifest.id.utf8))]
        return BackupSummary(manifest)
    }

    private func newest(_ backups: [BackupSummary], upToDay day: Int64? = nil) throws -> String? {
        try BackupCatalog(backups).newest(upTo: day.map { $0 * Self.day }, now: Self.now)?.id
    }

    private func expired(_ backups: [BackupSummary], anchor: Int) -> [String] {
        PrunePlan.expired(in: BackupCatalog(backups), keeping: backups[anchor], retention: 30 * Self.day, now: Self.now)
            .map(\.id)
    }

    @Test("Generation, term and index decide, and dates do not")
    func history() throws {
        let backups = [
            backup(day: 2000, term: 1, index: 90), backup(day: 900, term: 2, index: 50),
            backup(day: 5, term: 1, index: 3, generation: 1),
        ]
        #expect(try newest(backups.reversed()) == backups[2].id)
        #expect(BackupCatalog(backups).ids(after: backups[0].id) == [backups[1].id, backups[2].id])
        #expect(BackupCatalog(backups).highestGeneration == 1)
    }

    @Test("A placement that was founded anew follows a backup only after a restore")
    func foundedAnew() {
        func summary(keys: Int, generation: UInt64, founding: String?) -> BackupSummary {
            var manifest = BackupManifest()
            manifest.keys = keys
            manifest.generation = generation
            manifest.founding = founding
            return BackupSummary(manifest)
        }
        let real = summary(keys: 5, generation: 0, founding: "a")
        #expect(summary(keys: 0, generation: 0, founding: "b").wouldBury(real))
        #expect(summary(keys: 9, generation: 0, founding: "b").wouldBury(real))
        #expect(!summary(keys: 6, generation: 0, founding: "a").wouldBury(real))
        #expect(!summary(keys: 5, generation: 1, founding: "b").wouldBury(real))
        #expect(
            summary(keys: 1, generation: 0, founding: "b").wouldBury(summary(keys: 5, generation: 0, founding: nil)))
        #expect(!real.wouldBury(summary(keys: 0, generation: 0, founding: "b")))
    }

    @Test("Backups that count no restores are ordered only by dates that agree, or by a common epoch key")
    func uncounted() throws {
        let old = backup(day: 10, index: 500, generation: nil, key: 1)
        let anew = backup(day: 20, index: 7, generation: nil)
        #expect(throws: BackupError.self) { try newest([old, anew]) }
        #expect(BackupCatalog([old, anew]).ids(after: old.id) == [anew.id])
        let ahead = backup(day: 2000, index: 400, generation: nil, key: 1)
        let next = backup(day: 11, index: 600, generation: nil)
        #expect(try newest([ahead, old, next]) == next.id)
    }

    @Test("A backup of format 1 has the generation of another one with its epoch key")
    func mixedFormats() throws {
        let before = backup(day: 10, index: 500, generation: nil)
        let restored = backup(day: 20, index: 7, generation: 1, key: 2)
        let scheduled = backup(day: 21, index: 9, generation: nil, key: 2)
        #expect(try newest([before, restored, scheduled]) == scheduled.id)
    }

    @Test("Backups that the nodes know as one history go by term and index, whatever their formats")
    func joined() {
        let before = backup(day: 10, index: 500)
        let restored = backup(day: 20, index: 7, generation: 1)
        let scheduled = backup(day: 21, index: 9, generation: nil)
        let catalog = BackupCatalog([before, restored, scheduled]).joining { $0.id != before.id }
        #expect(catalog.backups.map(\.id) == [before.id, restored.id, scheduled.id])
    }

    @Test("A placement that was made anew under its name is another history")
    func otherGroup() {
        #expect(throws: BackupError.self) {
            try newest([backup(day: 1, index: 50), backup(day: 2, index: 5, group: 3)])
        }
    }

    @Test("A time bounds the choice, unless the dates around it contradict the history")
    func bounded() throws {
        let backups = [backup(day: 2000, index: 1), backup(day: 10, index: 2), backup(day: 20, index: 3)]
        #expect(try newest(backups, upToDay: 15) == backups[1].id)
        #expect(try newest(backups, upToDay: 5) == nil)
        #expect(throws: BackupError.self) { try newest(backups + [backup(day: 1, index: 4)], upToDay: 15) }
    }

    @Test("A damaged manifest is passed over only if it is dated before a newest backup whose date can be right")
    func damage() throws {
        func newest(beside whole: BackupSummary, damagedOn day: Int64) throws -> BackupSummary? {
            let damage = BackupCatalog.Damage(id: backup(day: day, index: 0).id, problem: "damaged", file: [])
            return try BackupCatalog([whole], damaged: [damage]).newest(now: Self.now)
        }
        #expect(try newest(beside: backup(day: 20, index: 2), damagedOn: 10) != nil)
        #expect(throws: BackupError.self) { try newest(beside: backup(day: 20, index: 2), damagedOn: 30) }
        #expect(throws: BackupError.self) { try newest(beside: backup(day: 2000, index: 2), damagedOn: 30) }
    }

    @Test("A wrong date neither keeps a backup for ever nor removes one early")
    func pruning() {
        let days: [Int64] = [2000, 900, 980, 1, 2001, 990, 995]
        let backups = days.enumerated().map { backup(day: $1, index: UInt64($0)) }
        #expect(expired(backups, anchor: 6) == [backups[0].id, backups[1].id])
    }

    @Test("The newest whole backup and those after it stay, however old they are")
    func anchor() {
        let backups = (1...3).map { backup(day: Int64($0), index: UInt64($0)) }
        #expect(expired(backups, anchor: 1) == [backups[0].id])
    }
}

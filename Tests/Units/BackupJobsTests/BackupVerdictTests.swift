import Backup
import BackupJobs
import KeyModel
import ObjectStorage
import Testing

@Suite("What `placement recover` says of the newest backup")
struct BackupVerdictTests {
    private static let unmarked = Saved(day: 1, index: 50, term: 3).manifest

    private static func mark(_ id: UInt64) -> MarkID { MarkID(high: 0, low: id) }

    private static func judge(_ manifest: BackupManifest, _ survivor: BackupVerdict.Survivor) throws -> BackupVerdict {
        BackupVerdict(manifest, at: try ObjectLocation(parsing: "file://elsewhere/backups"), with: survivor)
    }

    @Test(
        arguments: [
            (HistoryPosition(generation: 0, term: 3, index: 50), .level, false),
            (HistoryPosition(generation: 0, term: 3, index: 49), .ahead, false),
            (HistoryPosition(generation: 0, term: 2, index: 99), .ahead, false),
            (HistoryPosition(generation: 0, term: 1002, index: 40), .behind, false),
            (HistoryPosition(generation: 0, term: 1003, index: 40), .behind, true),
            (HistoryPosition(generation: 1, term: 1, index: 1), .behind, false),
        ] as [(HistoryPosition, BackupVerdict.Standing, Bool)])
    func `without marks the rank decides`(rank: HistoryPosition, standing: BackupVerdict.Standing, isDoubted: Bool)
        throws
    {
        let newest = try Self.judge(Self.unmarked, .init(position: rank, end: nil, isApplied: true, confirmed: 0))
        #expect(newest.standing == standing)
        #expect(newest.text.contains("so keep it") == isDoubted)
    }

    /// The backup has the writes 1 to 48 of mark 1. The survivor's last applied write is `write` of `mark`.
    private static func marked(mark id: UInt64 = 1, write: UInt64, term: UInt64 = 3, log: UInt64) throws
        -> BackupVerdict
    {
        var manifest = unmarked
        manifest.trail = Trail(marks: [.init(id: mark(1), term: 3, first: 1, last: 48)])
        let end = TrailPlace(mark: mark(id), number: 1, index: write)
        let rank = HistoryPosition(generation: 0, term: term, index: log)
        return try judge(manifest, .init(position: rank, end: end, isApplied: log <= write + 1, confirmed: 0))
    }

    @Test func `a backup with the survivor's last write and more is ahead, whatever its rank`() throws {
        for newest in [try Self.marked(write: 40, log: 40), try Self.marked(write: 40, term: 1003, log: 41)] {
            #expect(newest.standing == .ahead)
            #expect(newest.text.contains("`claviger recover eu`"))
        }
    }

    @Test func `a backup of another branch is never ahead`() throws {
        let newest = try Self.marked(mark: 2, write: 40, log: 40)
        #expect(newest.standing == .unknown)
        #expect(!newest.text.contains("AHEAD") && newest.text.contains("`claviger recover eu`"))
    }

    @Test func `entries that are no writes put no backup ahead`() throws {
        #expect(try Self.marked(write: 48, log: 48).standing == .level)
    }

    @Test func `what the survivor has not applied counts for it`() throws {
        #expect(try Self.marked(write: 40, log: 60).standing == .behind)
    }
}

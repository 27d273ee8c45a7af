import KeyModel
import RecoveryPlanning
import Testing

@Suite("The places of backups among histories")
struct BackupPlaceTests {
    /// Each pair is a term, which also names its mark, and the last index of its writes.
    private static func trail(_ terms: (term: UInt64, last: UInt64)...) -> Trail {
        var marks: [Trail.Mark] = []
        for (term, last) in terms {
            let first = (marks.last?.last ?? 0) + 1
            marks.append(Trail.Mark(id: MarkID(high: 0, low: term), term: term, first: first, last: last))
        }
        return Trail(marks: marks)
    }

    private static func backup(_ id: String, _ trail: Trail) -> BackupPlace {
        BackupPlace(id: id, position: .at(trail.marks.last?.last ?? 0, term: trail.marks.last?.term ?? 0), trail: trail)
    }

    /// The history parts after entry 10. The lost side has gone on in term 1, and the serving side in term 7.
    private static let shared = backup("shared", trail((1, 8)))
    private static let lost = backup("lost", trail((1, 15)))
    private static let lostLater = backup("lostLater", trail((1, 20), (2, 25)))
    private static let serving = backup("serving", trail((1, 10), (7, 12)))
    private static let unmarked = BackupPlace(id: "unmarked", position: .at(3), trail: nil)
    private static let history = KnownHistory(trail: trail((1, 10), (7, 14)))

    private static func states(
        of backups: [BackupPlace], beside history: KnownHistory? = history, named: [SourceName] = []
    ) -> [String: DisasterFacts.Source.State] {
        let sources = BackupPlace.sources(among: backups, beside: history, named: named)
        return Dictionary(uniqueKeysWithValues: sources.map { ($0.name.id, $0.state) })
    }

    @Test func `a later rank does not contain an earlier one`() {
        #expect(Self.serving.position > Self.lost.position)
        #expect(!Self.serving.contains(Self.lost))
        #expect(Self.serving.contains(Self.shared) && Self.lostLater.contains(Self.lost))
        #expect(!Self.serving.contains(Self.unmarked))
    }

    @Test func `each branch has one head, the furthest first`() {
        let heads = BackupPlace.heads(of: [Self.unmarked, Self.shared, Self.lost, Self.serving, Self.lostLater])
        #expect(heads.map(\.id) == ["serving", "lostLater"])
    }

    @Test func `backups without marks are one branch`() {
        let later = BackupPlace(id: "later", position: .at(4), trail: nil)
        #expect(BackupPlace.heads(of: [Self.unmarked, later]).map(\.id) == ["later"])
    }

    @Test func `a head covers what is older than its last marks, unless that has another root`() {
        let head = Self.backup("head", Self.trail((1, 20), (2, 25), (3, 30)).suffix(1))
        let stranger = Self.backup("stranger", Self.trail((2, 5)))
        #expect(BackupPlace.heads(of: [Self.shared, stranger, head]).map(\.id) == ["head", "stranger"])
    }

    @Test func `only the head of a lost branch is a source, unless another backup is named`() {
        let all = [Self.shared, Self.lost, Self.lostLater, Self.serving]
        #expect(Self.states(of: all) == ["serving": .settled, "lostLater": .open])
        #expect(Self.states(of: all, named: [Self.lost.name])["lost"] == .open)
    }

    @Test func `no backup is judged without marks, or without a working placement`() {
        #expect(Self.states(of: [Self.unmarked]) == ["unmarked": .unknown])
        #expect(Self.states(of: [Self.lost], beside: nil) == ["lost": .notCompared])
    }

    @Test func `a merge settles its branch only as far as it went`() {
        var history = Self.history
        var branch = Branch(mark: MarkID(high: 0, low: 1))
        branch.mergedThrough = 15
        history.ledger.branches = [branch]
        #expect(Self.states(of: [Self.lost], beside: history) == ["lost": .settled])
        #expect(Self.states(of: [Self.lost, Self.lostLater], beside: history) == ["lostLater": .open])
    }

    @Test func `the record of a source says whether it is discarded or partly merged`() {
        var history = Self.history
        history.ledger.sources = [MergeSource(Self.lostLater.name, digest: [], end: Self.lostLater.trail?.end)]
        history.ledger.sources[0].state = .partlyMerged
        #expect(Self.states(of: [Self.lostLater], beside: history) == ["lostLater": .partlyMerged])
        history.ledger.sources[0].state = .discarded
        #expect(
            Self.states(of: [Self.lost, Self.lostLater], beside: history) == ["lostLater": .settled, "lost": .open])
    }

    @Test func `a backup with another first write is unrelated`() {
        let stranger = Self.backup("stranger", Self.trail((9, 5)))
        let sources = BackupPlace.sources(among: [stranger, Self.lost], beside: Self.history)
        #expect(sources.map(\.isUnrelated) == [true, false])
    }

    @Test func `a backup is ahead of a survivor only if it has the survivor's last write`() {
        func isAhead(_ backup: BackupPlace, of survivor: BackupPlace) -> Bool? {
            let end = (position: survivor.position, end: survivor.trail?.end)
            let history = KnownHistory(trail: survivor.trail ?? Trail())
            return BackupPlace.sources(among: [backup], beside: history, survivor: end).first?.isAheadOfSurvivor
        }
        #expect(isAhead(Self.lostLater, of: Self.lost) == true)
        #expect(isAhead(Self.shared, of: Self.lost) == false)
        #expect(isAhead(Self.serving, of: Self.lost) == false)
        #expect(isAhead(Self.shared, of: Self.unmarked) == true)
        #expect(isAhead(Self.unmarked, of: Self.shared) == false)
    }
}

import InMemoryTables
import KeyModel
import Testing

@Suite("What a lost replica of the directory had taken away")
struct DirectoryRemnantTests {
    /// A replica with its log. A copy that goes on in another term is another history.
    private struct History {
        var table = DirectoryTests().table
        var log: [(command: DirectoryCommand, term: UInt64, index: UInt64)] = []

        init(level: UInt32 = FeatureLevel.markedHistories) { self = writing(.raiseFeatureLevel(level), term: 1) }

        var record: ClusterRecord { get throws { try #require(table.cluster()) } }

        var remnant: DirectoryRemnant { get throws { DirectoryRemnant(of: try record, log: log, logStart: nil) } }

        func writing(_ bodies: DirectoryCommand.Body..., term: UInt64) -> History {
            var next = self
            for body in bodies {
                let command = DirectoryCommand(body, header: CommandHeader(proposedAt: 5, principal: "spiffe://d/ann"))
                let index = UInt64(next.log.count + 2)
                #expect(DirectoryStateMachine.apply(command, at: (term, index), to: &next.table).refusal == nil)
                next.log.append((command, term, index))
            }
            return next
        }

        /// As a recovery does with its first entry.
        func recovered() -> History { writing(.abandonNode(number: 9), term: 9) }
    }

    private static let thief = "spiffe://d/thief"
    private let revoke = DirectoryCommand.Body.revoke(subject: thief, reason: "", after: "")
    private let lift = DirectoryCommand.Body.unrevoke(subject: thief)
    private let deletion = DirectoryCommand.Body.deletePolicy(name: "watch")
    private let eu = KeyFixture.eu

    private func undone(_ lost: History, in serving: History) throws -> [String] {
        try lost.remnant.undoneRevocations(in: serving.record).map(\.subject)
    }

    private func verdict(on lost: History, in serving: History, _ answer: DirectoryRemnant.Answer?) throws
        -> DirectoryRemnant.Verdict
    {
        try .init(on: lost.remnant, in: serving.record, placements: [eu], answers: answer.map { [eu: $0] } ?? [:])
    }

    @Test(arguments: [FeatureLevel.safeRestores, FeatureLevel.markedHistories])
    func `a lost revocation keeps the remnant until it is repeated`(level: UInt32) throws {
        let lost = History(level: level).writing(revoke, term: 1)
        let serving = History(level: level).recovered()
        #expect(try undone(lost, in: serving) == [Self.thief])
        #expect(try !verdict(on: lost, in: serving, nil).allowsErasure)
        #expect(try verdict(on: lost, in: serving.writing(revoke, term: 9), nil).allowsErasure)
    }

    @Test func `a revocation that the serving side has lifted stays lifted`() throws {
        let common = History().writing(revoke, term: 1)
        #expect(try undone(common.writing(deletion, term: 1), in: common.recovered().writing(lift, term: 9)) == [])
        #expect(try undone(common, in: History().recovered().writing(revoke, lift, term: 9)) == [])
    }

    @Test func `a lift from before the histories parted does not excuse a later revocation`() throws {
        let common = History().writing(revoke, lift, term: 1)
        #expect(try undone(common.writing(revoke, term: 1), in: common.recovered()) == [Self.thief])
    }

    @Test func `an ancestor brings nothing back, even after its lift is forgotten`() throws {
        let ancestor = History().writing(revoke, deletion, term: 1)
        var serving = ancestor.recovered().writing(lift, term: 9)
        for number in 0..<Lift.most { serving = serving.writing(.unrevoke(subject: "spiffe://d/\(number)"), term: 9) }
        #expect(try serving.record.lifts.count == Lift.most)
        #expect(try verdict(on: ancestor, in: serving, nil).allowsErasure)
    }

    @Test func `no lift is written that version 0.3 could not read`() throws {
        #expect(try History(level: FeatureLevel.safeRestores).writing(revoke, lift, term: 1).record.lifts == [])
    }

    @Test func `a lost write that narrows keeps the remnant until the placement has warned, and is open`() throws {
        let common = History().writing(.deletePolicy(name: "earlier"), term: 1)
        let (lost, serving) = (common.writing(deletion, term: 1), common.recovered())
        let places = try lost.remnant.lostPlaces(beside: serving.record.trail)
        let root = try #require(lost.record.trail.root)
        #expect(try places == [lost.record.trail.end])

        let silent = try verdict(on: lost, in: serving, nil)
        #expect(silent.unanswered == [eu] && !silent.allowsErasure)

        var history = KnownHistory()
        let lacking = try verdict(
            on: lost, in: serving, .init(about: places, ofDirectory: root, by: history, isOpen: true))
        let write = try #require(lacking.warnings[eu]?.first)
        #expect(write.warning.hasSuffix("policy watch of the federation was deleted, by spiffe://d/ann"))
        #expect(write.place?.number == .max && !lacking.allowsErasure)

        history.ledger.branches = places.map { Branch(mark: $0.mark, repeated: [$0.index...$0.index]) }
        for isOpen in [false, true] {
            let answer = DirectoryRemnant.Answer(about: places, ofDirectory: root, by: history, isOpen: isOpen)
            let warned = try verdict(on: lost, in: serving, answer)
            #expect(warned.warnings.isEmpty && warned.allowsErasure == isOpen)
        }
    }

    @Test func `one warning stands for the writes that cannot be listed`() throws {
        var lost = History()
        for _ in 0..<300 { lost = lost.writing(deletion, term: 1) }
        let writes = try lost.remnant.writes
        #expect(writes.count == DirectoryRemnant.maximumWrites)
        #expect(writes[0].warning.contains("cannot list"))
        #expect(writes[0].place?.index == writes[1].place.map { $0.index - 1 })

        let compacted = try DirectoryRemnant(of: lost.record, log: [], logStart: lost.record.trail.end)
        #expect(try compacted.lostPlaces(beside: History().recovered().record.trail).count == 1)
        #expect(try compacted.lostPlaces(beside: lost.recovered().record.trail) == [])
    }

    @Test func `a history without its log warns only if it took access away after the parting`() throws {
        let common = History().writing(deletion, term: 1)
        let serving = try common.recovered().record.trail
        let harmless = DirectoryCommand.Body.abandonNode(number: 8)
        func lostPlaces(of lost: History) throws -> [TrailPlace] {
            try DirectoryRemnant(of: lost.record, log: [], logStart: lost.record.trail.end).lostPlaces(beside: serving)
        }

        #expect(try lostPlaces(of: common.writing(harmless, term: 5)) == [])

        let narrowed = common.writing(deletion, term: 5)
        #expect(try lostPlaces(of: narrowed.writing(harmless, term: 6)) == [narrowed.record.trail.end])
    }
}

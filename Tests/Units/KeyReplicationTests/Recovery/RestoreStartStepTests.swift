import KeyModel
import KeyReplication
import Testing

@Suite("How a restore begins")
struct RestoreStartStepTests {
    /// What the placement has. The restores are of backup `x`, and the recovery ends at entry 100.
    enum State: Sendable {
        case empty, open
        case loading(Restoration.Opening)
        case loaded(Restoration.Opening)
        case recoveredAndHeld
    }

    struct Row: Sendable {
        let state: State
        var backup = "x"
        var index: UInt64 = 100
        var opening = Restoration.Opening()
        var replaces = false
        let expected: String
    }

    private static let plain = Restoration.Opening()
    private static let redo = Restoration.Opening(redoes: true)
    private static let hold = Restoration.Opening(holds: true)

    static let rows = [
        Row(state: .empty, expected: "load"),
        Row(state: .open, replaces: true, expected: "placementNotEmpty"),
        Row(state: .loading(plain), expected: "load"),
        Row(state: .loading(hold), expected: "restoreOptionsDropped"),
        Row(state: .loading(redo), opening: hold, expected: "restoreOptionsDropped"),
        Row(state: .loading(redo), opening: redo, expected: "load"),
        Row(state: .loading(plain), backup: "y", expected: "restoreUnfinished"),
        Row(state: .loading(plain), backup: "y", replaces: true, expected: "replace"),
        Row(state: .loading(redo), backup: "y", replaces: true, expected: "replacementDropsRedo"),
        Row(state: .loaded(redo), opening: redo, expected: "redo"),
        Row(state: .loaded(redo), expected: "restoreUnfinished"),
        Row(state: .recoveredAndHeld, expected: "restoreUnfinished"),
        Row(state: .recoveredAndHeld, replaces: true, expected: "replace"),
        Row(state: .recoveredAndHeld, index: 99, replaces: true, expected: "refused"),
    ]

    @Test(arguments: rows)
    func decision(_ row: Row) throws {
        let view = try Self.placement(in: row.state).view
        let record = try #require(view.placement)
        let origin = RestoreFixture.origin(row.backup, index: row.index)
        let outcome: String
        do throws(KMSError) {
            let step = try RestoreStartStep.next(
                from: record, in: view, to: origin, opening: row.opening, replaces: row.replaces)
            outcome = "\(step)"
        } catch {
            outcome = error.label
        }
        #expect(outcome == row.expected)
    }

    private static func placement(in state: State) throws -> RestoreFixture {
        let group = try RestoreFixture()
        switch state {
        case .empty: break
        case .open: try group.restore([])
        case .loading(let opening): try group.take(.begin(RestoreFixture.origin("x"), generation: 0, after: 0, opening))
        case .loaded(let opening): try group.restore([], then: opening)
        case .recoveredAndHeld: try group.take(.close(RestoreFixture.origin(""), hold))
        }
        return group
    }
}

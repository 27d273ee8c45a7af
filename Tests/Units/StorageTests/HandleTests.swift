import Dispatch
import Raft
import Storage
import Synchronization
import TestSupport
import Testing

@Suite("Several threads share a store")
struct HandleTests {
    /// Carries handles to their threads.
    // SAFETY: each thread takes the handle with its own number.
    private struct Handles: @unchecked Sendable { var all: [any NodeStore] }

    private static let rounds: UInt64 = 60

    /// Votes, entries, conflicts, rows, facts and compactions of one group, and a group that comes and goes.
    private static func work(on store: any NodeStore, _ group: GroupID) throws {
        for round in 1...rounds {
            let state = HardState(term: Term(round), vote: ReplicaID(2), commit: LogIndex(round - 1))
            // The second entry is taken back by the next round.
            try store.append(Samples.entries(round...round + 1, term: round), state: state, to: group)
            try store.apply([("row \(round % 5)", "\(group.rawValue) \(round)")], at: round, term: round, to: group)
            try store.setFact([UInt8(round)], for: [1])
            if round % 7 == 0 { try store.refreshMark() }
            if round % 20 == 10 { try store.compact(group, through: LogIndex(round)) }
            if round == 30 {
                try store.makeGroup(GroupID(group.rawValue + 100))
                try store.removeGroup(GroupID(group.rawValue + 100))
            }
            try store.sweepNow()
            try #require(try store.stored(group).applied.index.rawValue == round)
        }
    }

    @Test("What all of them wrote is there after a crash, and agrees with the mark", arguments: StoreKind.allCases)
    func threads(kind: StoreKind) throws {
        let fixture = try StoreFixture(kind, hasGroup: false)
        let groups = (1...3).map { GroupID($0) }
        for group in groups { try fixture.store.makeGroup(group) }
        try fixture.reopen()
        let further = try (1...2).map { _ in try #require(fixture.store.makeHandle()) }
        let handles = Handles(all: [fixture.store] + further)
        let failures = Mutex<[String]>([])
        let done = DispatchGroup()
        for (number, group) in groups.enumerated() {
            DispatchQueue(label: "shard \(number)").async(group: done) {
                do {
                    try Self.work(on: handles.all[number], group)
                } catch {
                    failures.withLock { $0.append("\(error)") }
                }
            }
        }
        done.wait()
        #expect(failures.withLock { $0 } == [])
        #expect(further[0].identity == Samples.identity)
        #expect(try further[1].groups().map(\.group) == groups)
        if kind == .rocksDB { #expect(throws: StorageError.self) { try further[0].log(of: groups[0]) } }
        for handle in further { handle.close() }
        try fixture.crash()
        #expect(try fixture.store.fact(for: [1]) == [UInt8(Self.rounds)])
        for group in groups {
            #expect(try fixture.store.stored(group).hardState.term == Term(Self.rounds))
            #expect(try fixture.store.everyEntry(of: group).map(\.term.rawValue) == Array(51...60) + [60])
            #expect(try fixture.store.text("row 0", in: group) == "\(group.rawValue) 60")
        }
    }

    @Test("The mark that one handle writes tells of the groups of another")
    func mark() throws {
        let directory = try TemporaryFolder()
        let store = try directory.makeStore()
        let other = try #require(store.makeHandle())
        try other.makeGroup(GroupID(8))
        try other.append(Samples.entries(1...3), state: HardState(term: Term(4), vote: ReplicaID(2)), to: GroupID(8))
        try store.refreshMark()
        let file = RawFile.read(directory.path + "/live/durable-mark")
        let marks = [0, 1 << 20].compactMap { DurableMark(slot: Array(file[$0..<$0 + 4096])) }
        let known = try #require(marks.max { $0.sequence < $1.sequence }?.groups.last)
        #expect(known.group == GroupID(8) && known.last == LogIndex(3) && known.term == Term(4))
        #expect(store.takeSyncTime() == nil && other.takeSyncTime() != nil)
        other.close()
        store.close()
    }
}

import KeyModel
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

@Suite("Isolation of a node for a drill")
struct NodeIsolationTests {
    /// A node's leaderships as its shard keeps them, and its clock.
    private final class Node: Sendable {
        private let now = Atomic<UInt64>(1_000_000_000)
        private let isDraining = Atomic<Bool>(false)
        private let resumptions = Atomic<Int>(0)
        private let handOvers = Mutex<[CheckedContinuation<Bool, Never>]>([])

        /// An isolation whose hand-overs end at once with `isFree`, or wait for `conclude` where that is nil.
        func isolation(isFree: Bool? = true) -> NodeIsolation {
            NodeIsolation(
                handOver: { await self.handOver(isFree) },
                takeUp: {
                    self.isDraining.store(false, ordering: .relaxed)
                    self.resumptions.add(1, ordering: .relaxed)
                }, clock: { self.now.load(ordering: .relaxed) })
        }

        private func handOver(_ answer: Bool?) async -> Bool {
            var isFree = answer ?? false
            if answer == nil {
                isFree = await withCheckedContinuation { continuation in
                    handOvers.withLock { $0.append(continuation) }
                }
            }
            // What the end sends may be there before what the beginning sends.
            if isFree { isDraining.store(true, ordering: .relaxed) }
            return isFree
        }

        func pass(seconds: UInt64) { now.add(seconds * 1_000_000_000, ordering: .relaxed) }
        /// How often the node was allowed to lead again.
        var takenUp: Int { resumptions.load(ordering: .relaxed) }
        var drains: Bool { isDraining.load(ordering: .relaxed) }

        /// Begins an isolation and comes back when its hand-over waits.
        func begin(_ isolation: NodeIsolation, seconds: UInt32) async throws -> Task<Bool, Never> {
            let before = handOvers.withLock { $0.count }
            let task = Task { await refusal { try await isolation.begin(seconds: seconds) } == nil }
            try await eventually("the hand-over begins") { self.handOvers.withLock { $0.count } == before + 1 }
            return task
        }

        /// Lets one hand-over go on; they count in the order in which they began.
        func conclude(_ place: Int, isFree: Bool = true) {
            handOvers.withLock { $0[place] }.resume(returning: isFree)
        }
    }

    @Test("It begins with handing over, and the time ends it")
    func time() async throws {
        let node = Node()
        let isolation = node.isolation()
        #expect(!isolation.isActive)
        try await isolation.begin(seconds: 10)
        #expect(isolation.isActive && node.drains && isolation.remainingSeconds == 10)
        node.pass(seconds: 9)
        isolation.expire()
        #expect(isolation.isActive && node.takenUp == 0)
        node.pass(seconds: 1)
        // Calls are served as of the very moment, leaderships a little later.
        #expect(!isolation.isActive && isolation.remainingSeconds == 0)
        isolation.expire()
        isolation.expire()
        #expect(node.takenUp == 1)
    }

    @Test("It can be ended before, and ending what is over changes nothing")
    func end() async throws {
        let node = Node()
        let isolation = node.isolation()
        try await isolation.begin(seconds: 10)
        isolation.end()
        #expect(!isolation.isActive)
        isolation.end()
        #expect(node.takenUp == 1)
    }

    @Test("A new time replaces the old one")
    func renewed() async throws {
        let node = Node()
        let isolation = node.isolation()
        try await isolation.begin(seconds: 10)
        node.pass(seconds: 5)
        try await isolation.begin(seconds: 60)
        node.pass(seconds: 30)
        isolation.expire()
        #expect(isolation.isActive && isolation.remainingSeconds == 30)
    }

    @Test("Whoever nobody can follow stays in service")
    func alone() async {
        let node = Node()
        let isolation = node.isolation(isFree: false)
        await #expect(throws: KMSError.self) { try await isolation.begin(seconds: 10) }
        #expect(!isolation.isActive && node.takenUp == 1)
    }

    enum Ending: CaseIterable, Sendable { case asked, time }

    @Test("Whatever ends it while it hands over, the node leads again afterwards", arguments: Ending.allCases)
    func endedMeanwhile(_ ending: Ending) async throws {
        let node = Node()
        let isolation = node.isolation(isFree: nil)
        let beginning = try await node.begin(isolation, seconds: 10)
        switch ending {
        case .asked: isolation.end()
        case .time:
            node.pass(seconds: 10)
            isolation.expire()
        }
        node.conclude(0)
        #expect(await beginning.value == false)
        #expect(!isolation.isActive)
        #expect(!node.drains, "the hand-over came after the end, and nobody undid it")
        // Once for the end, and once more since the hand-over came after it: else nothing would ever undo that.
        #expect(node.takenUp == 2)
    }

    @Test(
        "Of two that cross each other the later one holds, whichever hands over first", arguments: [[0, 1], [1, 0]])
    func crossing(order: [Int]) async throws {
        let node = Node()
        let isolation = node.isolation(isFree: nil)
        let first = try await node.begin(isolation, seconds: 10)
        let second = try await node.begin(isolation, seconds: 60)
        for place in order { node.conclude(place) }
        #expect(await first.value == false)
        #expect(await second.value == true)
        #expect(isolation.isActive && node.drains)
        node.pass(seconds: 30)
        isolation.expire()
        #expect(isolation.remainingSeconds == 30 && node.drains)
        node.pass(seconds: 30)
        isolation.expire()
        #expect(!isolation.isActive && !node.drains)
    }

    @Test(
        "Where another one begins meanwhile, the first does not hold, whatever becomes of the later one",
        arguments: [false, true], [false, true])
    func superseded(isEndedBetween: Bool, laterHolds: Bool) async throws {
        let node = Node()
        let isolation = node.isolation(isFree: nil)
        let first = try await node.begin(isolation, seconds: 10)
        if isEndedBetween { isolation.end() }
        let second = try await node.begin(isolation, seconds: 60)
        node.conclude(1, isFree: laterHolds)
        #expect(await second.value == laterHolds)
        node.conclude(0)
        #expect(await first.value == false)
        #expect(isolation.isActive == laterHolds && node.drains == laterHolds)
    }

    @Test("A node that leaves takes nothing up any more")
    func closed() async throws {
        let node = Node()
        let isolation = node.isolation()
        try await isolation.begin(seconds: 10)
        isolation.close()
        node.pass(seconds: 20)
        isolation.expire()
        isolation.end()
        #expect(node.takenUp == 0)
        await #expect(throws: KMSError.self) { try await isolation.begin(seconds: 10) }
    }
}

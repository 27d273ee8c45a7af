import Raft
import TestSupport
import Testing

@Suite("Safety under random faults")
struct SafetyTests {
    /// Seeds run in batches: each is cheap, and a test for each would cost more than the seed.
    private static let batch: UInt64 = 100

    private func seeds(_ batch: UInt64) -> Range<UInt64> { batch * Self.batch..<(batch + 1) * Self.batch }

    @Test(
        "Whether members change or stay, no promise is broken, and the end of all faults brings progress",
        arguments: cases([UInt64](0..<30), quick: [0, 20]))
    func promises(batch: UInt64) {
        for seed in seeds(batch) {
            var group = FaultyGroup(seed: seed, changesMembers: batch < 20)
            group.runWithFaults(steps: 4000)
            let progresses = group.recover(rounds: 300)
            #expect(progresses, "seed \(seed) makes no progress: \(group.summary)")
            #expect(group.violations.isEmpty, "seed \(seed)")
        }
    }

    @Test(
        "A replica that never comes back does not matter where the others are a quorum",
        arguments: cases([UInt64](0..<30), quick: [1]))
    func oneIsMissing(batch: UInt64) {
        var tried = 0
        for seed in seeds(batch) {
            var group = FaultyGroup(seed: seed)
            group.runWithFaults(steps: 4000)
            let missing = ReplicaID(seed % 5 + 1)
            guard group.canSpare(missing) else { continue }
            tried += 1
            // A change that was under way may make a quorum of a configuration that needs the missing one.
            let progresses = group.recover(rounds: 300, without: missing)
            #expect(
                progresses || !group.canSpare(missing),
                "seed \(seed) makes no progress without \(missing): \(group.summary)")
            #expect(group.violations.isEmpty, "seed \(seed)")
        }
        #expect(tried > 50)
    }

    @Test("The faults make the group do something")
    func faultsHappen() {
        let groups = seeds(0).map { seed in
            var group = FaultyGroup(seed: seed)
            group.runWithFaults(steps: 4000)
            return group
        }
        func total(_ count: (FaultyGroup.Counts) -> Int) -> Int { groups.reduce(0) { $0 + count($1.counts) } }
        #expect(groups.reduce(0) { $0 + $1.newest.rawValue } > 1_000)
        #expect(total(\.answeredReads) > 300)
        #expect(total(\.changes) > 100)
        #expect(total(\.jointConfigurations) > 40)
        #expect(total(\.explicitLeaves) > 3)
        #expect(total(\.installedSnapshots) > 50)
        #expect(total(\.lostSnapshots) > 10)
    }

    @Test("A seed gives the same run every time")
    func determinism() {
        let runs = (0..<2).map { _ in
            var group = FaultyGroup(seed: 11)
            group.runWithFaults(steps: 4000)
            return [Int(group.newest.rawValue), group.counts.answeredReads]
        }
        #expect(runs[0] == runs[1])
    }
}

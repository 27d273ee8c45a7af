import Sovereignty
import Testing

/// The voters are numbered from 0. The first half is in region a, and the second in b.
@Suite("Whether some voters can go on")
struct ElectorateTests {
    private typealias Outlook = Electorate<Int>.Outlook

    /// The third region is one that was alone and has been replaced since.
    static let modes: [RegionMode] = [.noFailover, .both, .alone("a"), .alone("b"), .alone("c")]

    private func electorate(of count: Int, in mode: RegionMode?) -> Electorate<Int> {
        Electorate(Array(0..<count), mode: mode) { $0 < count / 2 ? "a" : "b" }
    }

    /// Bit i of `working` says whether voter i works.
    private func works(_ voter: Int, _ working: Int) -> Bool { (working >> voter) & 1 == 1 }

    /// The table of the design, in other words than the product's.
    private func outlook(of working: Int, among count: Int, _ mode: RegionMode, hasWitness: Bool, loneLeader: Int?)
        -> Outlook
    {
        let half = count / 2
        let hasA = 2 * (working % (1 << half)).nonzeroBitCount > half
        let hasB = 2 * (working >> half).nonzeroBitCount > half
        if hasA == hasB { return hasA ? .goesOn : .stops }
        let region = hasA ? "a" : "b"
        if let loneLeader, works(loneLeader, working), (loneLeader < half) == hasA { return .goesOnAlone(in: region) }
        let isGranted = hasWitness && [RegionMode.both, .alone(region)].contains(mode)
        return isGranted ? .goesOnAlone(in: region) : .stops
    }

    /// One less than the fewest further failures that stop the group, found by trying them all.
    private func margin(of working: Int, among outlooks: [Outlook]) -> Int {
        let fatal = outlooks.indices.filter { rest in rest & ~working == 0 && outlooks[rest] == .stops }
        let failures = fatal.map { rest in working.nonzeroBitCount - rest.nonzeroBitCount }
        return (failures.min() ?? 0) - 1
    }

    @Test(arguments: [2, 6], modes)
    func `outlook and margin hold for every set of working voters`(count: Int, mode: RegionMode) {
        let situations: [(hasWitness: Bool, loneLeader: Int?)] = [(true, nil), (false, nil), (true, 0), (false, 0)]
        for (hasWitness, loneLeader) in situations {
            var voters = electorate(of: count, in: mode)
            voters.hasWitness = hasWitness
            voters.loneLeader = loneLeader
            let expected: [Outlook] = (0..<(1 << count)).map { working in
                outlook(of: working, among: count, mode, hasWitness: hasWitness, loneLeader: loneLeader)
            }
            for working in expected.indices {
                let found = voters.outlook { works($0, working) }
                let promised = voters.margin { works($0, working) }
                let real = margin(of: working, among: expected)
                let label: Comment = "voters \(working), witness \(hasWitness), lone leader \(loneLeader != nil)"
                #expect(found == expected[working], label)
                #expect(promised == real, label)
            }
        }
    }

    /// The first voter of each region votes in the directory too.
    @Test(arguments: [2, 6], [0, 1])
    func `a margin counts the failures that take the witness along`(count: Int, spare: Int) {
        for working in 0..<(1 << count) {
            let witnesses = [0, count / 2].filter { works($0, working) }
            var voters = electorate(of: count, in: .both)
            voters.witnesses = (witnesses, spare)
            let outlooks: [Outlook] = (0..<(1 << count)).map { rest in
                let failed = witnesses.count { !works($0, rest) }
                return outlook(of: rest, among: count, .both, hasWitness: failed <= spare, loneLeader: nil)
            }
            let promised = voters.margin { works($0, working) }
            #expect(promised == margin(of: working, among: outlooks), "voters \(working)")
        }
    }

    @Test(arguments: 1...7)
    func `an ordinary group needs more than half of its voters`(count: Int) {
        for working in 0...count {
            let canGoOn = electorate(of: count, in: nil).canGoOn { $0 < working }
            let spare = Electorate(Array(0..<count)).margin { $0 < working }
            #expect(canGoOn == (2 * working > count))
            #expect(spare == working - count / 2 - 1)
        }
    }

    @Test func `voters that are not known to be in exactly two regions are an ordinary group`() {
        let layouts: [[String?]] = [["a"], ["a", "a"], ["a", "b", "c"], ["a", "b", nil]]
        for layout in layouts {
            let voters = Electorate(Array(layout.indices), mode: .both) { layout[$0] }
            let found = voters.outlook { $0 == 0 }
            let expected: Outlook = layout.count == 1 ? .goesOn : .stops
            #expect(!voters.hasTwoRegions)
            #expect(found == expected)
        }
    }
}

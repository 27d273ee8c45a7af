/// The voters of a group. Whoever asks whether some of them can go on asks this, and halves no count.
package struct Electorate<Voter: Hashable & Sendable>: Sendable {
    /// What becomes of a group that has only some of its voters.
    package enum Outlook: Hashable, Sendable {
        case goesOn
        /// The other region has no majority.
        case goesOnAlone(in: String)
        case stops
    }

    package let voters: [Voter]
    /// Empty unless each of two regions needs a majority of its own.
    private let regions: [(name: String, voters: [Voter])]
    private let mode: RegionMode
    /// Whether the directory can grant a term.
    package var hasWitness = true
    /// The directory's voters that work, and how many more of them may fail. Only `margin` needs these.
    package var witnesses: (voters: [Voter], spare: Int) = ([], 0)
    /// The leader, if it leads its region alone. It needs no witness until its term ends.
    package var loneLeader: Voter?

    /// Voters of whom more than half decide.
    package init(_ voters: [Voter]) { self.init(voters, mode: nil) { _ in nil } }

    /// - Parameter mode: nil for an ordinary group. It counts only while the voters are in exactly two regions, which
    ///   they are not after a recovery.
    package init(_ voters: [Voter], mode: RegionMode?, region: (Voter) -> String?) {
        let places = mode == nil ? [] : voters.compactMap(region)
        let names = Set(places).sorted(by: NameRules.precedes)
        let areDivided = names.count == 2 && places.count == voters.count
        self.voters = voters
        self.mode = mode ?? .noFailover
        regions = areDivided ? names.map { name in (name, voters.filter { region($0) == name }) } : []
    }

    package var hasTwoRegions: Bool { !regions.isEmpty }

    /// What the voters that work can do.
    package func outlook(with works: (Voter) -> Bool) -> Outlook {
        guard hasTwoRegions else { return Self.spare(voters, works) >= 0 ? .goesOn : .stops }
        let able = regions.filter { Self.spare($0.voters, works) >= 0 }
        guard able.count < 2 else { return .goesOn }
        guard let region = able.first else { return .stops }
        let isLed = loneLeader.map { region.voters.contains($0) && works($0) } ?? false
        return isLed || hasWitness && mode.admits(region.name) ? .goesOnAlone(in: region.name) : .stops
    }

    /// Whether the voters that work can commit, if need be in one region alone.
    package func canGoOn(with works: (Voter) -> Bool) -> Bool { outlook(with: works) != .stops }

    /// How many more voters may fail, whichever they are. It is negative if the group cannot go on.
    package func margin(with works: (Voter) -> Bool) -> Int {
        guard hasTwoRegions else { return Self.spare(voters, works) }
        guard canGoOn(with: works) else { return -1 }
        // The worst failures in a region are those of its lone leader, and then those that the directory feels too.
        let (a, b) = (inOrderOfHarm(regions[0].voters.filter(works)), inOrderOfHarm(regions[1].voters.filter(works)))
        let failures = (0...a.count).flatMap { first in (0...b.count).map { Array(a.prefix(first) + b.prefix($0)) } }
        let fatal = failures.filter { failed in
            var rest = self
            rest.hasWitness = hasWitness && failed.count(where: witnesses.voters.contains) <= witnesses.spare
            return !rest.canGoOn { works($0) && !failed.contains($0) }
        }
        return (fatal.map(\.count).min() ?? 1) - 1
    }

    private func inOrderOfHarm(_ voters: [Voter]) -> [Voter] {
        let harm = { (voter: Voter) in voter == loneLeader ? 2 : witnesses.voters.contains(voter) ? 1 : 0 }
        return voters.sorted { harm($0) > harm($1) }
    }

    private static func spare(_ voters: [Voter], _ works: (Voter) -> Bool) -> Int {
        voters.count(where: works) - (voters.count / 2 + 1)
    }
}

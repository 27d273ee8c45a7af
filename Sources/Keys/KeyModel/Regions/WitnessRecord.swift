package import Raft
package import Sovereignty

/// What the directory knows of a group in two regions: which of them may go on by itself. It says nothing of keys.
package struct WitnessRecord: Hashable, Sendable {
    package private(set) var mode = RegionMode.noFailover
    /// No earlier term is granted or believed any more.
    package private(set) var term: UInt64 = 0
    /// The last term that was reported for both regions. A log that ends before it may name voters that have left.
    package private(set) var bothTerm: UInt64 = 0
    /// When the mode began, in milliseconds since 1970.
    package private(set) var since: Int64 = 0

    package init() {}

    package init(mode: RegionMode, term: UInt64, bothTerm: UInt64, since: Int64) {
        self.mode = mode
        self.term = term
        self.bothTerm = bothTerm
        self.since = since
    }

    /// Why a replica of the region may not stand alone in that term, or nil. A request may be repeated.
    package func objection(toAlone region: String, in wanted: UInt64, lastLogTerm: UInt64) -> Refusal? {
        guard mode.admits(region) else {
            return mode.region.map { Refusal(.otherRegionAlone, .name($0)) } ?? Refusal(.noFailoverOnRecord)
        }
        guard wanted > term || wanted == term && mode == .alone(region) else {
            return Refusal(.witnessTermOutdated, .number(term))
        }
        return lastLogTerm >= bothTerm ? nil : Refusal(.logBeforeBothRegions, .number(bothTerm))
    }

    /// Why a commit of both regions in that term is no news, or nil. A report may be repeated.
    package func objection(toBothIn reported: UInt64) -> Refusal? {
        reported > term || reported == term && mode == .both ? nil : Refusal(.witnessTermOutdated, .number(term))
    }

    /// The record in another mode, from this term on.
    package func entering(_ next: RegionMode, in newTerm: UInt64, at now: Int64) -> WitnessRecord {
        WitnessRecord(
            mode: next, term: max(term, newTerm), bothTerm: next == .both ? newTerm : bothTerm,
            since: next == mode ? since : now)
    }

    /// The record of a witness that may have forgotten a grant. Its terms stay, so old reports stay refused.
    package func withoutFailover(at now: Int64) -> WitnessRecord { entering(.noFailover, in: term, at: now) }
}

/// What a replica of a group in two regions tells the directory. Each names the witness that the replica's log names.
package enum WitnessCommand: Hashable, Sendable {
    /// Asks for a term in which the replica's region decides by itself.
    case goAlone(group: UInt64, replica: UInt64, term: UInt64, lastLogTerm: UInt64, WitnessLineage)
    /// Says that both regions have committed an entry of this term.
    case reportBoth(group: UInt64, term: UInt64, WitnessLineage)
}

extension ClusterRecord {
    /// Every recovery of the directory begins another, and so does every claim of the group.
    package func witnessLineage(of group: DirectoryGroup) -> WitnessLineage {
        WitnessLineage(origin: lineage, recovery: recoveries.last ?? 0, claim: group.founder?.term ?? 0)
    }
}

extension DirectoryGroup {
    /// Whether it is to have its voters in two regions.
    package var hasTwoRegions: Bool { !regions.isEmpty }

    /// Nil for an ordinary group. One that gives up its two regions keeps the mode until its move has ended.
    package var regionMode: RegionMode? { hasTwoRegions || witness.mode != .noFailover ? witness.mode : nil }
}

extension DirectoryState {
    /// These voters of a group, as this directory would let them go on.
    package func electorate(of voters: [ReplicaID], in group: UInt64) -> Electorate<ReplicaID> {
        Electorate(voters, mode: self.group(group)?.regionMode) { node($0.node)?.region }
    }
}

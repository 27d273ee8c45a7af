package import Raft

/// What a replica asks the witness for, so that its region can go on without the other one.
package struct AloneRequest: Hashable, Sendable {
    package var region: String
    /// The witness that the replica's log names.
    package var lineage: WitnessLineage

    package init(region: String, lineage: WitnessLineage) {
        self.region = region
        self.lineage = lineage
    }
}

/// The witness's answer to a request. It lives only in memory, and counts for one term.
package struct AloneGrant: Sendable {
    package typealias Opening = @Sendable (_ uncommitted: [LoggedCommand]) -> [UInt8]

    package var request: AloneRequest
    package var term: Term
    /// Makes the command that begins the term. The region will commit the uncommitted ones without the other region.
    package var opening: Opening

    package init(_ request: AloneRequest, term: Term, opening: @escaping Opening) {
        self.request = request
        self.term = term
        self.opening = opening
    }
}

/// When a replica of a group with two regions changes the mode. It only times: no safety depends on it.
struct ModeTimer {
    /// In election timeouts: how long the other region may be silent, and how long it must keep up to count again.
    static let silence: UInt64 = 2
    static let shortestReturn: UInt64 = 5
    static let longestReturn: UInt64 = 60

    /// Since when the other region has had a reason to answer this replica.
    var listeningSince: UInt64?
    var preVotingSince: UInt64?
    /// Until then this replica follows its leader's order to take over.
    var orderedUntil: UInt64 = 0
    /// The request while this replica wants to go alone, and the end of the log that it was made for.
    var wish: (request: AloneRequest?, at: LogPosition)?

    /// An entry that only the leader's own region has, and since when.
    private var awaited: (index: LogIndex, since: UInt64)?
    private var keptUpSince: UInt64?
    private var commitAtLastLook = LogIndex.max
    private var returnAfter = shortestReturn
    private var returnedAt: UInt64?

    /// Whether the other region has had everything at the leader's last look.
    var isOtherRegionKeepingUp: Bool { keptUpSince != nil }

    mutating func beginTerm(at now: UInt64) {
        listeningSince = now
        orderedUntil = 0
        awaited = nil
        keptUpSince = nil
        commitAtLastLook = .max
    }

    /// A region that fails again soon after its return has to keep up for twice as long.
    mutating func noteGoingAlone(at now: UInt64, timeout: UInt64) {
        let isRelapse = returnedAt.map { now - $0 < Self.longestReturn * timeout } ?? false
        returnAfter = isRelapse ? min(2 * returnAfter, Self.longestReturn) : Self.shortestReturn
        returnedAt = nil
    }

    mutating func noteReturn(at now: UInt64) { returnedAt = now }

    /// For a leader of both regions: how long an entry that its own region has acknowledged has waited for the other.
    mutating func wait(for acknowledged: LogIndex, committed: LogIndex, at now: UInt64) -> UInt64 {
        if awaited?.index ?? .zero <= committed { awaited = acknowledged > committed ? (acknowledged, now) : nil }
        return awaited.map { now - $0.since } ?? 0
    }

    /// For a leader that is alone, once a second. `shared` is the last entry of both regions, or nil while one does not
    /// answer. No entry may be missing for longer than between two looks, so that a full disk never keeps up.
    mutating func isTimeToReturn(shared: LogIndex?, committed: LogIndex, at now: UInt64, timeout: UInt64) -> Bool {
        let keepsUp = shared.map { $0 >= commitAtLastLook } ?? false
        commitAtLastLook = committed
        keptUpSince = keepsUp ? keptUpSince ?? now : nil
        return keptUpSince.map { now - $0 >= returnAfter * timeout } ?? false
    }
}

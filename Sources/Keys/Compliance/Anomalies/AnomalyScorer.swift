package import KeyModel

/// Learns how each principal uses the keys of one placement at one node, and scores what is new. It reads no clock:
/// times are monotonic milliseconds.
package struct AnomalyScorer: Sendable {
    /// What can be new. The raw values stand in metrics and logs.
    package enum Signal: String, Hashable, Sendable, CaseIterable { case rate, manyKeys, region, decryptOnly }

    /// All lengths of time follow from how long a principal is watched before it is judged.
    package struct Timing: Sendable {
        package let learning: Int64
        /// What calls are counted in: a minute, unless learning takes less than ten.
        package var window: Int64 { max(1, min(Milliseconds.minute, learning / 10)) }
        /// How long a signal counts, and a flag lasts.
        package var hold: Int64 { 15 * window }

        package init(learning: Int64 = Milliseconds.day) { self.learning = max(1, learning) }
    }

    /// Equal calls that policies allowed.
    package struct Use: Sendable {
        /// What a call does with data.
        package enum Kind: Sendable { case encrypt, decrypt, other }

        package var principal: String
        package var kind: Kind
        /// Nil where the call was refused or failed: it counts for the rate only.
        package var key: KeyID?
        package var count = 1

        package init(principal: String, kind: Kind, key: KeyID?) {
            self.principal = principal
            self.kind = kind
            self.key = key
        }
    }

    /// A change in what is thought of a principal.
    package struct Verdict: Hashable, Sendable {
        /// Those that did not count a moment ago.
        package var raised: [Signal]
        /// All that count.
        package var signals: [Signal]
        package var score: Int
        /// Set if the score flags the principal.
        package var flaggedUntil: Int64?
        /// Whether it was not flagged before.
        package var beginsFlag: Bool
    }

    /// The score that flags.
    package static let threshold = 2

    package let timing: Timing
    private let capacity: Int
    private var profiles: [String: Profile] = [:]
    private var failoverUntil = Int64.min
    private var absentNonVoters: [UInt64] = []

    /// `capacity` is the number of principals that are remembered.
    package init(_ timing: Timing = Timing(), capacity: Int = 4096) {
        self.timing = timing
        self.capacity = max(4, capacity)
    }

    package var principalCount: Int { profiles.count }

    /// How many principals are flagged.
    package func flaggedCount(at now: Int64) -> Int { profiles.values.count { $0.flaggedUntil > now } }

    /// Says that another holder may be away, so that its callers come here.
    package mutating func noteFailover(at now: Int64) { failoverUntil = now + 5 * timing.window }

    /// Says which non-voters are away. Nothing forces operators to bring one back, so only a change is a failover.
    package mutating func noteAbsent(nonVoters: [UInt64], at now: Int64) {
        if nonVoters != absentNonVoters { noteFailover(at: now) }
        absentNonVoters = nonVoters
    }

    /// Takes in that a usage row names the principal, in this node's region or in another one.
    package mutating func noteServed(_ principal: String, here: Bool, at now: Int64) {
        guard profiles.count < capacity || profiles[principal] != nil else { return }
        profiles[principal, default: Profile(at: now)].noteServed(here: here)
    }

    /// Counts calls. `hasUsed` says whether usage rows name the principal for a key; it is asked seldom.
    package mutating func observe(_ use: Use, at now: Int64, hasUsed: (KeyID) -> Bool) -> Verdict? {
        if profiles.count >= capacity, profiles[use.principal] == nil { evict(at: now) }
        return profiles[use.principal, default: Profile(at: now)]
            .observe(use, at: now, timing, isFailover: now < failoverUntil, hasUsed: hasUsed)
    }

    /// Forgets those that have not called for the longest time, and the flagged last of all.
    private mutating func evict(at now: Int64) {
        let ranked = profiles.map { (rank: ($1.flaggedUntil > now ? 1 : 0, $1.window.start), name: $0) }
        for entry in ranked.sorted(by: { $0.rank < $1.rank }).prefix(capacity / 4) { profiles[entry.name] = nil }
    }
}

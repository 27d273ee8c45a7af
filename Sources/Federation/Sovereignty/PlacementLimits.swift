/// What holds for every placement, in a topology file as in the replicated directory.
package enum PlacementLimits {
    /// How old a replica's confirmed state may be before it refuses to serve: 5 s to 24 h, in milliseconds. A shorter
    /// time would refuse at every hiccup, a longer one would keep a revoked key in use.
    package static let staleness: ClosedRange<Int64> = 5_000...86_400_000
    /// The most holders without a vote. The leader sends every entry to each of them.
    package static let nonVoters = 16
}

/// Rules for lists of jurisdictions.
package enum Jurisdictions {
    /// Most jurisdictions in one list.
    package static let most = 32

    /// Whether every jurisdiction of `list` is in `allowed`, and there is one.
    package static func all(_ list: [String], in allowed: [String]) -> Bool {
        !list.isEmpty && list.allSatisfy { one in allowed.contains { NameRules.same($0, one) } }
    }
}

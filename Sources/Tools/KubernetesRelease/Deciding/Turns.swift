/// Keeps the hooks of several clusters from stopping nodes at the same moment.
///
/// They share nothing that they could lock, since they may only read the federation. So the nodes take turns by the
/// clock, in the order of their names. A hook looks and acts at the beginning of a turn of its own nodes. The rest of
/// that turn is for the node to stop, so that the next hook finds it absent.
package struct Turns {
    private static let length = Duration.seconds(30)
    private static let beginning = Duration.seconds(10)

    /// For each turn of a round, whether it is this hook's.
    private let isOwn: [Bool]

    package init(of own: [String], among all: some Sequence<String>) { isOwn = all.sorted().map(own.contains) }

    /// How long it takes until each node has had a turn.
    var round: Duration { Self.length * isOwn.count }

    /// Whether the hook may act on what it has seen during this period, which is time since 1970.
    package func admit(_ period: ClosedRange<Duration>) -> Bool {
        guard isOwn.contains(false) else { return true }
        let turn = max(0, period.lowerBound.components.seconds / Self.length.components.seconds)
        return isOwn[Int(turn) % isOwn.count] && period.upperBound <= Self.length * turn + Self.beginning
    }
}

import Administration

/// What has changed from one map to the next: the health of nodes, and the leaders of groups.
package struct Timeline {
    /// What an event is about.
    package enum Kind: String, Encodable { case node, placement, directory }
    /// How good a condition is.
    package enum Tone: String, Encodable { case good, warning, bad, unknown }

    /// The state of a node or a group, in words.
    package struct Condition: Encodable, Equatable, Sendable {
        package let tone: Tone
        /// A word or two for a bar of the chart.
        package let label: String
        /// What follows the subject in a sentence.
        package let text: String
    }

    /// One change of a condition.
    package struct Event: Encodable, Sendable {
        package let number: Int
        package let time: Int64
        package let kind: Kind
        package let subject: String
        /// Nil if the subject was already so when the console first saw it.
        package let before: Condition?
        package let after: Condition
    }

    /// The oldest events make room for newer ones.
    package static let capacity = 200

    package private(set) var events: [Event] = []
    /// From when on the events are complete. Nil before the first map.
    package private(set) var since: Int64?
    private var conditions: [Kind: [String: Condition]] = [:]

    package init() {}

    /// Adds an event for each difference from the map before.
    package mutating func observe(_ picture: MapPicture) {
        guard !picture.isLimited else { return }
        since = since ?? picture.time
        for node in picture.regions.flatMap(\.nodes) {
            note(Self.condition(of: node), of: node.name, .node, at: picture.time)
        }
        for row in picture.rows {
            note(Self.condition(of: row), of: row.name, row.isDirectory ? .directory : .placement, at: picture.time)
        }
        if let dropped = events.dropLast(Self.capacity).last { since = dropped.time }
        events = events.suffix(Self.capacity)
    }

    private mutating func note(_ condition: Condition, of subject: String, _ kind: Kind, at time: Int64) {
        let before = conditions[kind]?[subject]
        guard before != condition, before != nil || condition.tone != .unknown else { return }
        conditions[kind, default: [:]][subject] = condition
        guard before != nil || condition.tone != .good else { return }
        let number = (events.last?.number ?? 0) + 1
        events.append(Event(number: number, time: time, kind: kind, subject: subject, before: before, after: condition))
    }

    private static func condition(of node: MapPicture.Node) -> Condition {
        switch node.health {
        case .good: Condition(tone: .good, label: "in service", text: "is in service")
        case .unreachable: Condition(tone: .bad, label: "no answer", text: "does not answer")
        case .unknown: Condition(tone: .unknown, label: "unknown", text: "has not been heard from")
        case .isolated: Condition(tone: .warning, label: "in a drill", text: "is out of service for a drill")
        case .sealed, .fenced: Condition(tone: .bad, label: node.health.rawValue, text: "is \(node.health.rawValue)")
        case .draining, .degraded:
            Condition(tone: .warning, label: node.health.rawValue, text: "is \(node.health.rawValue)")
        }
    }

    private static func condition(of row: MapPicture.Row) -> Condition {
        switch row.state {
        case .healthy, .degraded:
            Condition(tone: .good, label: "\(row.leader ?? "") leads", text: "is led by \(row.leader ?? "")")
        case .noLeader: Condition(tone: .warning, label: "no leader", text: "has no leader that answers")
        case .noQuorum: Condition(tone: .bad, label: "no quorum", text: "has no quorum")
        case .unknown: Condition(tone: .unknown, label: "unknown", text: "cannot be seen from this machine")
        }
    }
}

import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// One copy of a group's rows: what its trail says of where it comes from, and what the checker knows of that.
struct TrailSample {
    let holder: String
    let trail: Trail
    /// The commands that led to the rows, also those from before a restore. No two histories share a position.
    let ancestry: Set<LogPosition>
    /// What callers and operators can change of each key.
    let keys: [KeyID: [String]]

    /// The entry that the trail names as its end.
    var end: LogPosition? { trail.marks.last.map { LogPosition(term: Term($0.term), index: LogIndex($0.last)) } }
}

/// Compares the trails in the rows with the checker's own record of histories.
extension SimulatedFederation {
    private static let keptSamples = 24

    /// I93: all replicas give a term the same mark.
    func checkMark(of group: GroupID, at node: SimulatedNode) {
        let head =
            group == SimulationPlan.directory
            ? node.directory.state.cluster?.trailHead : node.view(of: group)?.trailHead
        guard let head, let known = checker.groups[group] else { return }
        let first = known.marks.updateValue(head.mark, forKey: Term(head.term))
        checker.require(
            first ?? head.mark == head.mark, "I93",
            "group \(group.rawValue): \(node.name) gives term \(head.term) another mark than other replicas")
    }

    /// Compares the rows of two running nodes, of whichever history, with copies from earlier moments.
    func sampleTrails() {
        let running = nodes.filter { $0.condition == .running }.map(\.number)
        for node in streams[.samples].choose(2, of: running).map({ node($0) }) {
            for group in node.replicas.map(\.group) {
                guard let sample = sample(of: group, at: node), sample.end != nil else { continue }
                var earlier = disaster.samples[group] ?? []
                for other in earlier {
                    compare(sample, other, of: group)
                    compare(other, sample, of: group)
                }
                guard !earlier.contains(where: { $0.end == sample.end }) else { continue }
                // The first copies stay, because they are from before the histories have parted.
                if earlier.count == Self.keptSamples { earlier.remove(at: Self.keptSamples / 2) }
                disaster.samples[group] = earlier + [sample]
            }
        }
    }

    /// Nil while the rows are only a part of a backup.
    private func sample(of group: GroupID, at node: SimulatedNode) -> TrailSample? {
        let view = node.view(of: group)
        guard let trail = view?.history.trail ?? node.directory.state.cluster?.trail,
            view?.placement?.stage != .loading, view?.placement?.stage != .discarding
        else { return nil }
        // No source has a partner's key, and every history wipes its copy by itself once the lease has lapsed.
        let keys = (view?.image().keys ?? []).filter { $0.origin == nil }.map { key in
            (key.id, ["\(key.name) \(key.isEnabled) \(key.primary)"] + key.versions.map { "\($0.state)" })
        }
        return TrailSample(
            holder: node.name, trail: trail, ancestry: ancestry(of: group, at: node),
            keys: Dictionary(keys) { first, _ in first })
    }

    /// The commands that led to the replica's applied rows.
    func ancestry(of group: GroupID, at node: SimulatedNode) -> Set<LogPosition> {
        guard let history = checker.groups[group, on: node.replica], let last = node.published(of: group)?.applied
        else { return [] }
        var ancestry: Set<LogPosition> = []
        for (index, entry) in history.applied.filter({ $0.key <= last }).sorted(by: { $0.key < $1.key }) {
            if case .key(let outcome) = history.outcomes[index], outcome.refusal == nil {
                switch checker.groups[group]?.wraps.restoreSteps[entry.payload] {
                case .begin(let origin, _, _, _): ancestry = disaster.ancestries[group]?[origin.backup] ?? []
                case .abandon: ancestry = []
                default: break
                }
            }
            ancestry.insert(LogPosition(term: entry.term, index: index))
        }
        return ancestry
    }

    /// The same with the entries that the replica has only stored.
    func ancestry(ofWholeLogOf group: GroupID, at node: SimulatedNode) -> Set<LogPosition> {
        guard let log = try? node.disk.store.log(of: group), let applied = node.published(of: group)?.applied,
            let tail = try? log.entries(from: max(applied.next, log.firstIndex), to: log.lastIndex.next, maxBytes: .max)
        else { return ancestry(of: group, at: node) }
        return ancestry(of: group, at: node).union(tail.map(\.position))
    }

    /// I94: a trail contains the end of another copy exactly if its rows come from that entry. No key of the
    /// placement's own changes without moving the end.
    private func compare(_ sample: TrailSample, _ other: TrailSample, of group: GroupID) {
        guard let end = other.end else { return }
        let answer = sample.trail.contains(other.trail.end)
        guard answer != .unknown || sample.trail.dropped == 0 else { return }
        events.note(answer == .yes ? .trailContained : .trailLackedWrite)
        let place = "entry \(end.index.rawValue) of term \(end.term.rawValue) at \(other.holder)"
        checker.require(
            answer == (sample.ancestry.contains(end) ? .yes : .no), "I94",
            "group \(group.rawValue): asked whether it contains \(place), the trail of \(sample.holder) says \(answer)")
        checker.require(
            sample.end != end || sample.keys == other.keys, "I94",
            "group \(group.rawValue): \(sample.holder) has other keys than \(place), and the same end")
    }
}

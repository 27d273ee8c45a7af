import Synchronization

/// What is noted while a run goes on, from any thread.
package final class RunRecorder: Sendable {
    /// What a fault is about that goes on.
    private struct Concern {
        var regions: [String]
        var nodes: [String]
        var from: Int64
    }

    private struct State {
        var record: RunRecord
        /// Nodes without a quorum within reach, and since when.
        var isolated: [String: Int64] = [:]
        /// Placements in two regions of which neither can go on, and since when.
        var standstills: [String: Int64] = [:]
        /// By the number that `affect` gave.
        var concerns: [Int: Concern] = [:]
        var lastConcern = 0

        mutating func end(_ concern: Concern, at time: Int64) {
            func affected(_ name: String) -> RunRecord.Affected { .init(name: name, from: concern.from, until: time) }
            record.affectedRegions += concern.regions.map(affected)
            record.affectedNodes += concern.nodes.map(affected)
        }
    }

    private let state: Mutex<State>

    /// Nothing was noted yet.
    package init(scenario: Scenario, seed: UInt64) {
        state = Mutex(State(record: RunRecord(scenario: scenario, seed: seed)))
    }

    /// What was noted so far; what goes on, as a node without a quorum or a fault that is not undone, ends at `time`.
    package func record(at time: Int64) -> RunRecord {
        state.withLock { state in
            var whole = state
            for (_, concern) in state.concerns.sorted(by: { $0.key < $1.key }) { whole.end(concern, at: time) }
            var record = whole.record
            for (node, from) in state.isolated.sorted(by: { $0.key < $1.key }) {
                record.withoutQuorum.append(.init(name: node, from: from, until: time))
            }
            for (placement, from) in state.standstills.sorted(by: { $0.key < $1.key }) {
                record.standstills.append(.init(name: placement, from: from, until: time))
            }
            record.events.sort { $0.at < $1.at }
            return record
        }
    }

    func note(_ event: RunRecord.Event) { state.withLock { $0.record.events.append(event) } }

    func change(_ body: (inout RunRecord) -> Void) { state.withLock { body(&$0.record) } }

    /// The run is not what the scenario says.
    func mishap(_ kind: Mishap.Kind, _ text: String) {
        state.withLock { $0.record.mishaps.append(Mishap(kind, text)) }
    }

    /// A fault is about these from now on, until `relieve` with the number that this returns.
    func affect(regions: [String] = [], nodes: [String] = [], at time: Int64) -> Int {
        state.withLock { state in
            state.lastConcern += 1
            state.concerns[state.lastConcern] = Concern(regions: regions, nodes: nodes, from: time)
            return state.lastConcern
        }
    }

    /// Nodes that were down or paused are back, whatever brought them: the faults that these numbers are of are not
    /// about them any more.
    func relieve(_ numbers: Set<Int>, of nodes: [String], at time: Int64) {
        state.withLock { state in
            for number in numbers.sorted() {
                guard var concern = state.concerns[number] else { continue }
                let back = concern.nodes.filter(nodes.contains)
                state.end(Concern(regions: [], nodes: back, from: concern.from), at: time)
                concern.nodes.removeAll(where: back.contains)
                state.concerns[number] = concern
            }
        }
    }

    /// It is undone. For the second time nothing happens.
    func relieve(_ number: Int, at time: Int64) {
        state.withLock { state in
            guard let concern = state.concerns.removeValue(forKey: number) else { return }
            state.end(concern, at: time)
        }
    }

    /// From now on exactly these nodes have no quorum within reach.
    func isolated(_ nodes: Set<String>, at time: Int64) {
        state.withLock { state in
            let ended = Self.keepOpen(nodes, in: &state.isolated, at: time)
            state.record.withoutQuorum += ended
        }
    }

    /// From now on exactly these placements have no region that can go on.
    func standing(still placements: Set<String>, at time: Int64) {
        state.withLock { state in
            let ended = Self.keepOpen(placements, in: &state.standstills, at: time)
            state.record.standstills += ended
        }
    }

    /// Begins the times of the names that are new, and returns the times of those that have gone.
    private static func keepOpen(_ names: Set<String>, in open: inout [String: Int64], at time: Int64)
        -> [RunRecord.Affected]
    {
        let ended = open.filter { !names.contains($0.key) }.sorted { $0.key < $1.key }
        for (name, _) in ended { open[name] = nil }
        for name in names where open[name] == nil { open[name] = time }
        return ended.map { RunRecord.Affected(name: $0.key, from: $0.value, until: time) }
    }
}

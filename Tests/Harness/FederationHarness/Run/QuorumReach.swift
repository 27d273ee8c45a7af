import Sovereignty

/// Which nodes can still get answers from a quorum, as far as the faults that are active tell.
///
/// Two nodes reach each other if packets pass both ways and both run. Messages are not relayed, so a node has a quorum
/// if it and its own neighbours can go on.
package struct QuorumReach: Sendable {
    /// Holders of one placement.
    package let holders: [String]
    /// Nodes that do not run or are stopped.
    package var down: Set<String> = []
    /// Active faults of the network.
    package var faults: [NetworkFault] = []
    /// Nil unless the placement is in two regions.
    package var witnessed: WitnessedRegions?

    /// Nobody is down, nothing is cut.
    package init(holders: [String]) { self.holders = holders }

    /// Running holders that reach no quorum.
    package var isolated: Set<String> { Set(holders.filter { !down.contains($0) && !hasQuorum($0) }) }

    /// Whether the placement is in two regions, and no holder that runs has a quorum.
    package var standsStill: Bool { witnessed != nil && !holders.contains { !down.contains($0) && hasQuorum($0) } }

    private func hasQuorum(_ node: String) -> Bool {
        let neighbours = holders.filter { !down.contains($0) && reach(node, $0) }
        // Any of the neighbours may ask the witness for the region.
        let electorate = witnessed?.electorate(of: holders) { witness in
            !down.contains(witness) && neighbours.contains { reach($0, witness) }
        }
        return (electorate ?? Electorate(holders)).canGoOn(with: neighbours.contains)
    }

    private func reach(_ one: String, _ other: String) -> Bool {
        one == other || (passes(from: one, to: other) && passes(from: other, to: one))
    }

    private func passes(from sender: String, to receiver: String) -> Bool {
        faults.allSatisfy { fault in
            switch fault {
            case .cut(let one, let other, let isOneWay):
                !(one.nodes.contains(sender) && other.nodes.contains(receiver))
                    && (isOneWay || !(other.nodes.contains(sender) && one.nodes.contains(receiver)))
            case .split(let groups):
                Self.group(of: sender, in: groups) == Self.group(of: receiver, in: groups)
                    || Self.group(of: sender, in: groups) == nil || Self.group(of: receiver, in: groups) == nil
            case .link(let one, let other, _, let loss):
                loss < 1
                    || !(one.nodes.contains(sender) && other.nodes.contains(receiver)
                        || other.nodes.contains(sender) && one.nodes.contains(receiver))
            }
        }
    }

    private static func group(of node: String, in groups: [FaultTargets]) -> Int? {
        groups.firstIndex { $0.nodes.contains(node) }
    }
}

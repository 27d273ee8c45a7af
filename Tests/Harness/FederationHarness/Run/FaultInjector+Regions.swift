import Sovereignty
import Synchronization

/// Follows the modes of placements in two regions, because they decide who has a quorum.
extension FaultInjector {
    func waitFor(_ wanted: RegionState, in placement: String) async throws {
        let node = try await system.waitFor(wanted, in: placement)
        let region = system.region(of: node)
        state.withLock { state in
            switch wanted {
            case .both:
                state.witnessed[placement]?.mode = .both
                state.witnessed[placement]?.loneLeader = nil
            case .alone:
                state.witnessed[placement]?.mode = .alone(region)
                state.witnessed[placement]?.loneLeader = node
            case .stale: break
            }
        }
        judgeReach()
    }

    /// A node serves while its drain waits, so it counts as down only afterwards.
    func drain(_ node: String) async throws {
        try await line.perform(on: [node]) { [self] in
            try await system.drain(node)
            // The drain has promised that the other region can go on.
            state.withLock { state in
                for placement in placements { state.witnessed[placement]?.mode = .both }
            }
            forgetLoneLeaders(among: [node])
            markDown([node])
        }
    }

    /// Waits for each region that has to go on alone now. It cannot if one of its nodes was ready too early.
    func awaitTakeovers() async throws {
        let known = state.withLock { $0 }
        let runs = { (node: String) in !known.down.contains(node) }
        for (placement, holders) in zip(placements, known.holders) {
            let outlook = known.witnessed[placement]?.electorate(of: holders, reaching: runs).outlook(with: runs)
            guard case .goesOnAlone(let region)? = outlook else { continue }
            _ = try await system.waitFor(.alone(region), in: placement)
        }
    }

    func forgetLoneLeaders(among nodes: [String]) {
        state.withLock { state in
            for (placement, known) in state.witnessed where known.loneLeader.map(nodes.contains) == true {
                state.witnessed[placement]?.loneLeader = nil
            }
        }
    }
}

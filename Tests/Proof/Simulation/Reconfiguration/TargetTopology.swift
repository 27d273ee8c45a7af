import KeyModel

/// What the operators want of nodes, beside the holders that `SimulatedManager` keeps for each group.
struct TargetTopology {
    /// Of the directory: node numbers, sorted.
    var voters: [Int]
    /// Of all machines, in their order.
    var endpoints: [EndpointPair]
    /// Machines that were never in service.
    var spares: [Int]
    /// Nodes that are to be removed, or were.
    var leaving: [Int] = []
    /// Those of them that have a successor, and those that are dead for good.
    var replaced: Set<Int> = []
    var dead: Set<Int> = []
    /// Whether the way back to the former programs is still open.
    var isUpgrading: Bool
    /// The newest state of the directory that any node has shown, and its index.
    var directory = DirectoryState()
    var directoryIndex: UInt64 = 0

    init(plan: SimulationPlan) {
        voters = Array(1...SimulatedManager.directoryVoters(of: plan.nodes))
        endpoints = (1...plan.machines).map { EndpointPair(peer: "n\($0):1", api: "n\($0):2") }
        spares = Array((1...plan.machines).dropFirst(plan.nodes))
        isUpgrading = plan.faults.contains(.upgrades)
    }
}

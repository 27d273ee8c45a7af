import Simulation

extension SimulationPlan {
    /// The plan of the first seed that has the shape which a test needs.
    static func first(faults: Faults? = nil, where fits: (SimulationPlan) -> Bool) -> SimulationPlan {
        var plan = SimulationPlan(seed: 1, faults: faults)
        while !fits(plan) { plan = SimulationPlan(seed: plan.seed + 1, faults: faults) }
        return plan
    }

    /// Whether it has three nodes, two placements, and several faults in a second.
    var isSmall: Bool { nodes == 3 && placements.count == 2 && pace < 700_000_000 }
}

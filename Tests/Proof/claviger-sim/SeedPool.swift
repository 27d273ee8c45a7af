import Simulation

/// Plays plans side by side, and hands their results on in the order of the plans.
struct SeedPool {
    /// How many run at a time, each on a thread of its own.
    let jobs: Int

    /// Plays until `next` has no further plan, or `take` returns false.
    func play(next: () throws -> SimulationPlan?, take: (SimulationResult) throws -> Bool) async throws {
        try await withThrowingTaskGroup(of: SimulationResult.self) { group in
            var finished: [UInt64: SimulationResult] = [:]
            // Seeds that began and were not handed on, in their order.
            var open: [UInt64] = []
            var isWanted = true
            while true {
                while isWanted, open.count < 16 * jobs, open.count - finished.count < jobs, let plan = try next() {
                    open.append(plan.seed)
                    group.addTask { SeedRun.result(of: plan) }
                }
                guard let result = try await group.next() else { break }
                finished[result.plan.seed] = result
                while isWanted, let seed = open.first, let result = finished.removeValue(forKey: seed) {
                    open.removeFirst()
                    isWanted = try take(result)
                }
            }
        }
    }
}

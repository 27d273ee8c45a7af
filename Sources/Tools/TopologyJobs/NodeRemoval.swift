package import ClientAPI

/// Moves a node's replicas and its vote to other nodes, and removes it.
package struct NodeRemoval {
    package let plan: FederationChange

    private let name: String
    private let successor: String
    private let abandoned: [String]
    private let client: FailoverClient
    private let plannedScope: Claviger_V1_TopologyScope?

    /// Makes the plan, and changes nothing. An empty `successor` lets the federation choose.
    package init(of name: String, successor: String, abandoning abandoned: [String], by client: FailoverClient)
        async throws
    {
        let answer = try await client.removeNode(
            name, successor: successor, dryRun: true, abandoning: abandoned, scope: nil)
        plan = FederationChange(answer)
        plannedScope = answer.hasScope ? answer.scope : nil
        self.name = name
        self.successor = successor
        self.abandoned = abandoned
        self.client = client
    }

    /// Carries the plan out, and returns what came of it.
    package func run(within seconds: Int, progress: (String) throws -> Void) async throws -> FederationChange {
        var scope = plannedScope
        func advance() async throws -> FederationChange.Answer {
            let answer = try await client.removeNode(
                name, successor: successor, dryRun: false, abandoning: abandoned, scope: scope)
            if answer.hasScope { scope = answer.scope }
            return answer
        }
        return try await plan.carryOut(within: seconds, progress: progress, call: { try await advance() })
    }
}

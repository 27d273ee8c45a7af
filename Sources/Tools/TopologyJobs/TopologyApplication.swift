package import Administration
package import ClientAPI
import Topology

/// Makes a federation what a topology file says, with the first policies of its placements.
package struct TopologyApplication {
    package let plan: FederationChange

    private let file: TopologyFile
    private let abandoned: [String]
    private let isPatient: Bool
    private let client: FailoverClient
    private let plannedScope: Claviger_V1_TopologyScope?
    private let before: Claviger_V1_DescribeFederationResponse

    /// Makes the plan, and changes nothing.
    ///
    /// - Parameter isPatient: whether each placement has the client's whole timeout to say which rule is in force.
    package init(of file: TopologyFile, abandoning abandoned: [String], isPatient: Bool, by client: FailoverClient)
        async throws
    {
        let planned = try await file.plan(client, abandoning: abandoned, isPatient: isPatient)
        before = try await client.describeFederation()
        plan = planned.change
        plannedScope = planned.scope
        self.file = file
        self.abandoned = abandoned
        self.isPatient = isPatient
        self.client = client
    }

    /// Carries the plan out, and returns what came of it.
    ///
    /// - Parameter consent: throws to change nothing. It returns the only removals that may be made, or nil for any.
    package func run(
        within seconds: Int, progress: (String) throws -> Void, consent: (FederationChange) throws -> [String]?
    ) async throws -> FederationChange {
        var scope = plannedScope
        let founded = before.placements.filter { $0.group != 0 }.map(\.name)
        let names = file.topology.placements.map(\.name)
        var limit: [String]?
        return try await plan.carryOut(within: seconds, progress: progress) {
            limit = try consent(plan)
        } call: {
            let answer = try await client.advance(to: file.text, abandoning: abandoned, within: limit, scope: scope)
            if answer.hasScope { scope = answer.scope }
            return answer
        } finally: { result in
            try await awaitPlacements(names.filter { !founded.contains($0) }, within: seconds)
            let policies = InitialPolicies(client: client, topology: file.topology)
            try await policies.store()
            guard !plan.isEmpty else { return }
            let stored = try await policies.plan()
            let rules = await HeldBackRules(among: names.filter(founded.contains), by: client, isPatient: isPatient)
            result.notInForce = stored.leftOut + rules.notInForce
            result.notChecked = stored.notChecked + rules.notChecked
        }
    }

    /// What may still serve after the change that `run` has returned.
    package func remainders(after result: FederationChange) async -> [RemainderRow] {
        guard !result.diff.isEmpty else { return [] }
        return await client.remainders(
            afterApplying: file.topology, to: before, diff: result.diff, abandoning: abandoned)
    }

    /// Returns when new placements work, so that the next command can use them.
    private func awaitPlacements(_ names: [String], within seconds: Int) async throws {
        let limit = ContinuousClock.now + .seconds(seconds)
        while !names.isEmpty, let waiting = try await FederationSurvey.take(client).unready(names).first {
            guard .now < limit else { throw CommandFailure("the topology is applied, but not ready: \(waiting)") }
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}

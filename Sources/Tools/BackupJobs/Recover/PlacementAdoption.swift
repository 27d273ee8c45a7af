package import Administration
package import ClientAPI
package import NIOCore
import ProgramSupport

/// Tells a recovered directory of a placement, or of a move, that it has forgotten.
package struct PlacementAdoption {
    /// The holders that the directory has taken, or would take.
    package struct Outcome: Encodable {
        let node: String
        let voters: [String]
        let nonVoters: [String]
        let warnings: [String]
        package fileprivate(set) var adopted = false

        var consequences: String {
            let others = nonVoters.isEmpty ? "" : ", and the non-voters \(nonVoters.joined(separator: ", "))"
            let holders = "by the replica at \(node), the voters are \(voters.joined(separator: ", "))\(others)"
            return ([holders] + warnings.map { "WARNING: \($0)" }).joined(separator: "\n")
        }
    }

    private let name: String
    /// For each call of the adoption.
    private let timeout: TimeAmount

    package init(of name: String, timeout: TimeAmount) {
        self.name = name
        self.timeout = timeout
    }

    /// Has the most advanced replica plan the adoption, and carries that out if `confirm` agrees.
    package func run(by client: FailoverClient, confirm: RestoreInputs.Confirm) async throws -> Outcome {
        let survey = try await FederationSurvey.take(client)
        // An older node would ignore the field, and plan a recovery.
        guard survey.federation.lineage != 0 else {
            throw CommandFailure("an adoption requires feature level 5: run `claviger federation upgrade`")
        }
        let (node, replica) = try source(in: survey)
        var call = Claviger_V1_RecoverRequest()
        call.placement = name
        call.adopt = true
        let plan = try await send(call, to: node, client)
        let silent = survey.federation.nodes.map(\.name).filter { survey.answer(of: $0) == nil }
        let doubt =
            silent.isEmpty ? [] : ["a later replica may be on \(silent.joined(separator: ", ")), with no answer"]
        guard !plan.voters.isEmpty else {
            for warning in doubt { Console.complain("WARNING: \(warning)") }
            throw CommandFailure(
                "there is nothing to adopt: the directory knows the holders that the replica at \(node) names, or the "
                    + "placement was recovered or restored without that replica. See `claviger doctor`")
        }
        var result = Outcome(
            node: node, voters: plan.voters, nonVoters: plan.nonVoters, warnings: plan.warnings + doubt)
        guard try confirm(result.consequences) else { return result }
        call.fromIndex = replica.lastIndex
        result.adopted = try await send(call, to: node, client).done
        guard result.adopted else {
            throw CommandFailure(
                "somebody else has adopted or recovered the placement meanwhile: see `claviger doctor`")
        }
        return result
    }

    /// The most advanced replica. Those of a group that the directory does not know come first.
    package func source(in survey: FederationSurvey) throws -> (node: String, status: Claviger_V1_Group) {
        let known = survey.placement(named: name)?.group
        let isFenced = { (node: String) in survey.answer(of: node)?.status.fence.isEmpty == false }
        let rank = { (node: String, status: Claviger_V1_Group) in
            (status.id == known ? 0 : status.id, status.lastTerm, status.lastIndex, isFenced(node) ? 0 : 1)
        }
        let replicas = survey.replicas(named: name)
        guard let best = replicas.max(by: { rank($0.node, $0.status) < rank($1.node, $1.status) }) else {
            throw CommandFailure(
                "no node that answers has a replica of '\(name)': check the name, or start its holders")
        }
        guard !isFenced(best.node) else {
            throw CommandFailure(
                "node \(best.node) has the most advanced replica, and is fenced: run `claviger recover`, or run "
                    + "`claviger node rejoin \(best.node) --keep-stores` and retry this command")
        }
        return best
    }

    private func send(_ call: Claviger_V1_RecoverRequest, to node: String, _ client: FailoverClient) async throws
        -> Claviger_V1_RecoverResponse
    {
        try await client.call(.recover, call, node: node, placement: call.placement, timeout: timeout)
    }
}

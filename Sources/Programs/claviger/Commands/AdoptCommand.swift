import Administration
import ArgumentParser
import ClientAPI
import NIOCore
import ProgramSupport

/// `claviger placement adopt`
struct AdoptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt",
        abstract: "Tells a recovered directory of a placement, or a move, that it has forgotten.",
        discussion: "The directory takes the rule and the holders from the most advanced replica. No key is changed.")

    private struct Result: Encodable {
        let node: String
        let voters: [String]
        let nonVoters: [String]
        let warnings: [String]
        var adopted = false

        var consequences: String {
            let others = nonVoters.isEmpty ? "" : ", and the non-voters \(nonVoters.joined(separator: ", "))"
            let holders = "by the replica at \(node), the voters are \(voters.joined(separator: ", "))\(others)"
            return ([holders] + warnings.map { "WARNING: \($0)" }).joined(separator: "\n")
        }
    }

    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The name of the placement.", valueName: "placement"))
    var name: RequiredName

    @OptionGroup var consent: Consent

    func run() async throws {
        let result = try await federation.use { try await adopt($0) }
        let next = "adopted: `claviger recover` does what else the placement needs"
        try federation.output.item(result, text: result.adopted ? next : "nothing was changed")
    }

    private func adopt(_ client: FailoverClient) async throws -> Result {
        let survey = try await FederationSurvey.take(client)
        // An older node would ignore the field, and plan a recovery.
        guard survey.federation.lineage != 0 else {
            throw CommandFailure("an adoption requires feature level 5: run `claviger federation upgrade`")
        }
        let (node, replica) = try source(in: survey)
        var call = Claviger_V1_RecoverRequest()
        call.placement = name.text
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
        var result = Result(node: node, voters: plan.voters, nonVoters: plan.nonVoters, warnings: plan.warnings + doubt)
        guard try consent.isGiven(to: "Adopt", after: result.consequences) else { return result }
        call.fromIndex = replica.lastIndex
        result.adopted = try await send(call, to: node, client).done
        guard result.adopted else {
            throw CommandFailure(
                "somebody else has adopted or recovered the placement meanwhile: see `claviger doctor`")
        }
        return result
    }

    /// The most advanced replica. Those of a group that the directory does not know come first.
    private func source(in survey: FederationSurvey) throws -> (node: String, status: Claviger_V1_Group) {
        let known = survey.placement(named: name.text)?.group
        let isFenced = { (node: String) in survey.answer(of: node)?.status.fence.isEmpty == false }
        let rank = { (node: String, status: Claviger_V1_Group) in
            (status.id == known ? 0 : status.id, status.lastTerm, status.lastIndex, isFenced(node) ? 0 : 1)
        }
        let replicas = survey.replicas(named: name.text)
        guard let best = replicas.max(by: { rank($0.node, $0.status) < rank($1.node, $1.status) }) else {
            throw CommandFailure(
                "no node that answers has a replica of '\(name.text)': check the name, or start its holders")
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
        let timeout = TimeAmount.seconds(Int64(federation.seconds ?? 60))
        return try await client.call(.recover, call, node: node, placement: call.placement, timeout: timeout)
    }
}

import Bytes
import FederationOperations
import KeyModel
import KeyReplication
import Raft
import ServiceCore

extension RecoveryPlan {
    /// No log can take votes now, so they are judged here, by the approvers that this replica knows.
    mutating func count(
        _ votes: [ApprovalVote], at runtime: PlacementRuntime, of core: NodeCore, requester: String
    ) {
        let approvers = runtime.view.approvers
        guard !approvers.isEmpty, let best = survivors.first else { return }
        request = """
            claviger approval request v1
            cluster: \(Hexadecimal.encode(core.clusterID)), group \(group)
            placement: \(runtime.name)
            approvers: version \(approvers.version), \(approvers.required) of \(approvers.members.count)
            requester: \(requester)
            change: recover from node \(best.node)
              its log ends with entry \(best.log.last.index.rawValue) of term \(best.log.last.term.rawValue)
              give up for good: \(lost.joined(separator: ", ")), and every write that only they have

            """
        let verifier = P256ApprovalVerifier()
        let id = verifier.digest(Array(request.utf8))
        required = approvers.required
        approvedBy = approvers.members.filter { member in
            member.principal != requester
                && votes.prefix(64).contains { vote in
                    vote.approves && vote.publicKey == member.publicKey
                        && verifier.isValid(vote.signature, of: vote.message(about: id), by: member.publicKey)
                }
        }.map(\.principal)
    }
}

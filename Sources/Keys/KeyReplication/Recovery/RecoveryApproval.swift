import Bytes
import KeyModel
import Raft

extension RecoveryPlan {
    /// No log can take votes now, so they are judged here, by the approvers that this replica knows.
    mutating func count(_ votes: [ApprovalVote], of requester: String, _ evidence: NodeEvidence) {
        guard let placement = evidence.placement, case let approvers = placement.view.approvers, !approvers.isEmpty
        else { return }
        request = """
            claviger approval request v1
            cluster: \(Hexadecimal.encode(evidence.clusterID)), group \(group)
            placement: \(placement.name)
            approvers: version \(approvers.version), \(approvers.required) of \(approvers.members.count)
            requester: \(requester)
            change: recover from node \(best.node)
              its log ends with entry \(best.log.last.index.rawValue) of term \(best.log.last.term.rawValue)
              give up for good: \(lost.joined(separator: ", ")), and every write that only they have

            """
        required = approvers.required
        approvedBy = approvers.signers(of: request, by: requester, among: votes, verifier: placement.verifier)
    }
}

extension ApproverSet {
    /// The members who have signed a request that stands in no log. The requester does not count.
    func signers(of request: String, by requester: String, among votes: [ApprovalVote], verifier: any ApprovalVerifier)
        -> [String]
    {
        let id = verifier.digest(Array(request.utf8))
        return members.filter { member in
            member.principal != requester
                && votes.prefix(64).contains { vote in
                    vote.approves && vote.publicKey == member.publicKey
                        && verifier.isValid(vote.signature, of: vote.message(about: id), by: member.publicKey)
                }
        }.map(\.principal)
    }
}

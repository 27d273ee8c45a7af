import Cluster
import KeyModel
import Raft

extension HistoryStart {
    /// Makes the claim the first entry of a recovered directory, which has nobody to give it a term.
    mutating func claimDirectory(_ claim: GroupClaim, of record: ClusterRecord, header: CommandHeader) {
        let forgotten = record.recovered(by: claim, at: header.proposedAt).highestForgottenTerm
        term = Term(max(term.rawValue, forgotten) + Term.historyGap)
        command = DirectoryCommandCodec.encode(DirectoryCommand(.claimGroup(claim), header: header))
    }
}

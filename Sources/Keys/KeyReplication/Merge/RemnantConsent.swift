import Bytes
package import KeyModel

/// What a remnant's own approvers must sign. A remnant has no shares, so without them one operator could found a
/// placement that has no approvers, and take the remnant's keys into it.
package struct RemnantConsent: Hashable, Sendable {
    /// What is to become of the remnant. Approvers sign these words.
    package enum Purpose: String, Sendable { case merge, discard, restore }

    package let request: String
    package let approvals: Int
    package let required: Int

    package var isGiven: Bool { approvals >= required }

    /// Nil if the placement's approvers, who decide anyway, are enough.
    package init?(
        to purpose: Purpose, _ remnant: MergeSource, of placement: PlacementName,
        beside present: ApproverSet, requester: String, votes: [ApprovalVote],
        verifier: any ApprovalVerifier = P256ApprovalVerifier()
    ) {
        let approvers = remnant.approvers
        guard !approvers.isSatisfied(by: present) else { return nil }
        // `claviger approval sign` of every release signs only a change that begins with "recover".
        request = """
            claviger approval request v1
            cluster: \(Hexadecimal.encode(approvers.cluster)), group \(approvers.group)
            placement: \(placement)
            approvers: version \(approvers.version), \(approvers.required) of \(approvers.members.count)
            requester: \(requester)
            change: recover the placement, and \(purpose.rawValue) \(remnant.name.phrase)
              its manifest has the SHA-256 \(Hexadecimal.encode(remnant.digest))
              the placement now has other approvers, or none

            """
        approvals = approvers.signers(of: request, by: requester, among: votes, verifier: verifier).count
        required = Int(approvers.required)
    }
}

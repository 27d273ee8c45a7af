import Bytes
package import ClientAPI
package import Identity

/// An approval request whose text was checked against its ID, so that a node cannot show one thing and get another
/// signed.
package struct CheckedRequest: Sendable {
    package let row: ApprovalRow
    /// What approvers sign.
    package let text: String
    /// The approvers, as the same answer names them.
    package let approvers: [Claviger_V1_Approver]
    private let id: [UInt8]
    private let placement: String

    package init(id: [UInt8], in placement: String, by client: FailoverClient) async throws {
        let answer = try await client.listApprovals(placement: placement, id: id)
        guard let row = answer.rows.first, let text = row.text,
            ApproverKey.isRequest(text, id: id, placement: placement)
        else {
            throw CommandFailure(
                "the node returned a text that is not request \(Hexadecimal.encode(id)) of placement \(placement)")
        }
        self.row = row
        self.text = text
        approvers = answer.approvers
        self.id = id
        self.placement = placement
    }

    /// Signs the text and submits the vote. Returns nil if the request is no longer open afterwards.
    package func vote(approving: Bool, with key: ApproverKey, by client: FailoverClient) async throws -> ApprovalRow? {
        let signature = try key.sign(text, approving: approving)
        return try await client.vote(
            placement: placement, id: id, approves: approving, publicKey: key.publicKey, signature: signature
        ).rows.first
    }
}

import AuditFormats
import Bytes
import KeyModel

/// What one audit record says about an approval request.
struct ApprovalStep: Encodable, Hashable {
    enum Kind: String, Encodable {
        case wait, approval, rejection, use
    }

    let kind: Kind
    /// The request's ID, in hexadecimal.
    let request: String
    /// Who has voted, or whose approvals were used.
    private(set) var approvers: [String] = []
    /// What the record says about the requested change; may be empty.
    private(set) var change = ""

    /// Nil for a record that is about no request, and for a vote or a change that has failed.
    init?(_ record: AuditRecord) {
        let clauses = record.effect.clauses
        switch (clauses.first, record.outcome) {
        case (.call(.awaiting(.request(let id, _, _), _)), AuditOutcome(.approvalRequired)):
            self.init(.wait, of: id)
            change = clauses.dropFirst().first?.text ?? ""
        case (.access(.vote(let approves, let id, let signer, let summary)), .done):
            self.init(approves ? .approval : .rejection, of: id)
            approvers = [signer]
            change = summary
        case (_, .done):
            let approval = clauses.last { if case .call(.approved) = $0 { true } else { false } }
            guard case .call(.approved(let id, let names)) = approval else { return nil }
            self.init(.use, of: id)
            approvers = names
        default: return nil
        }
    }

    private init(_ kind: Kind, of request: [UInt8]) {
        self.kind = kind
        self.request = Hexadecimal.encode(request)
    }
}

import Bytes
package import ClientAPI
import FoundationEssentials

/// A request as commands show it.
package struct ApprovalRow: Encodable {
    package let id: String
    package let state: String
    package let required: UInt32
    package let approvedBy: [String]
    package let rejectedBy: [String]
    package let requester: String
    package let change: String
    @Nullable package var expires: String?
    @Nullable package var text: String?

    package static let columns: [Column<ApprovalRow>] = [
        Column("id") { $0.id }, Column("state") { $0.state },
        Column("approvals") { "\($0.approvedBy.count)/\($0.required)" }, Column("expires") { $0.expires ?? "-" },
        Column("requester") { $0.requester }, Column("change") { $0.change },
    ]

    package var status: String {
        let next = state == "approved" ? "; \(requester) can now retry the call" : ""
        let votes = approvedBy.map { "\n  approved by \($0)" } + rejectedBy.map { "\n  rejected by \($0)" }
        return "\(state): \(approvedBy.count) of \(required.counted("approval"))\(next)\(votes.joined())"
    }
}

extension Claviger_V1_ApprovalsResponse {
    package var rows: [ApprovalRow] {
        // Control characters in a field beside the text could redraw it on a terminal.
        func plain(_ text: String) -> String {
            String(decoding: text.utf8.filter { $0 >= 0x20 && $0 < 0x7f }, as: UTF8.self)
        }
        return requests.map {
            ApprovalRow(
                id: Hexadecimal.encode($0.id), state: plain($0.state), required: threshold,
                approvedBy: $0.approvedBy.map(plain), rejectedBy: $0.rejectedBy.map(plain),
                requester: plain($0.requester), change: plain($0.summary), expires: Timestamp.text($0.expires),
                text: $0.text.unlessEmpty)
        }
    }
}

import Administration
import Bytes
import ClientAPI
import FoundationEssentials
import Identity

/// The calls of the page about approvals.
enum ApprovalRoutes {
    private struct Approver: Encodable {
        let principal: String
        let fingerprint: String
        /// Whether `--key` is this approver's key.
        let isOwn: Bool
    }

    private struct Overview: Encodable {
        let required: UInt32
        let version: UInt64
        let approvers: [Approver]
        let requests: [ApprovalRow]
        let isRuleHeldBack: Bool
    }

    private struct Request: Encodable {
        let request: ApprovalRow
        let approvers: [Approver]
    }

    private struct Vote: Encodable {
        /// Nil if the vote has closed the request.
        let request: ApprovalRow?
    }

    static let all = [
        Route("approvals/list", fields: ["placement"]) { call in
            let answer = try await call.client.listApprovals(placement: try call.text("placement"))
            return Overview(
                required: answer.threshold, version: answer.version, approvers: rows(of: answer.approvers, call),
                requests: answer.rows, isRuleHeldBack: answer.ruleHeldBack)
        },
        Route("approvals/show", fields: ["placement", "id"]) { call in
            let found = try await request(named: "id", by: call)
            return Request(request: found.row, approvers: rows(of: found.approvers, call))
        },
        Route("approvals/vote", fields: ["placement", "digest", "verdict"]) { try await vote($0) },
        Route("approvals/history", fields: ["placement", "days"]) { call in
            try await ApprovalHistory(
                of: try call.text("placement"), days: try call.number("days", in: 1...400) ?? 30, by: call.client)
        },
    ]

    /// `digest` is the SHA-256 of the text that the page shows. No text with another digest is signed.
    private static func vote(_ call: RouteCall) async throws -> Vote {
        guard let key = call.settings.approver?.key else {
            throw ClientError(.invalidRequest, "this console signs nothing; start it with --key FILE")
        }
        guard let approves = ["approve": true, "reject": false][try call.text("verdict")] else {
            throw ClientError(.invalidRequest, "verdict must be approve or reject")
        }
        let found = try await request(named: "digest", by: call)
        return Vote(request: try await found.vote(approving: approves, with: key, by: call.client))
    }

    private static func request(named field: String, by call: RouteCall) async throws -> CheckedRequest {
        guard let id = Hexadecimal.decode(try call.text(field)), id.count == 32 else {
            throw ClientError(.invalidRequest, "the ID of a request must have 64 hexadecimal digits")
        }
        return try await CheckedRequest(id: id, in: try call.text("placement"), by: call.client)
    }

    private static func rows(of approvers: [Claviger_V1_Approver], _ call: RouteCall) -> [Approver] {
        approvers.map { approver in
            let key = Array(approver.publicKey)
            return Approver(
                principal: approver.principal, fingerprint: ApproverKey.fingerprint(of: key),
                isOwn: key == call.settings.approver?.key.publicKey)
        }
    }
}

package import AccessOperations
import ClientAPI
import FoundationEssentials
package import KeyModel
package import NIOCore
import PolicyText
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves approvals, grants and limits.
package struct AccessHandler: NativeHandler {
    package let methods = AccessMethod.allCases.map(\.path)
    private let approvals: ApprovalService
    private let grants: GrantService
    private let limits: LimitService

    package init(approvals: ApprovalService, grants: GrantService, limits: LimitService) {
        self.approvals = approvals
        self.grants = grants
        self.limits = limits
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = AccessMethod.allCases[call.methodIndex]
        let reply = try await answer(method, call, in: call.context())
        return try encode(reply)
    }

    private func answer(
        _ method: AccessMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any Message {
        switch method {
        case .setApprovers:
            let request: Claviger_V1_SetApproversRequest = try decode(call)
            return try await approvals.setApprovers(
                request.approvers.map { Approver(principal: $0.principal, publicKey: Array($0.publicKey)) },
                required: request.threshold, placement: request.placement,
                idempotencyKey: Array(request.idempotencyKey), in: context
            ).reply
        case .listApprovals:
            let request: Claviger_V1_ListApprovalsRequest = try decode(call)
            let id = request.id.isEmpty ? nil : Array(request.id)
            return try await approvals.approvals(of: request.placement, id: id, in: context).reply(withTexts: id != nil)
        case .vote:
            let request: Claviger_V1_VoteRequest = try decode(call)
            let vote = ApprovalVote(
                publicKey: Array(request.publicKey), approves: request.approves, signature: Array(request.signature))
            return try await approvals.vote(
                vote, on: Array(request.id), placement: request.placement,
                idempotencyKey: Array(request.idempotencyKey), in: context
            ).reply(withTexts: false)
        case .adoptRule:
            let request: Claviger_V1_AdoptRuleRequest = try decode(call)
            return try await approvals.adoptRule(
                of: request.placement, idempotencyKey: Array(request.idempotencyKey), in: context
            ).reply
        case .createGrant: return try await createGrant(decode(call), in: context)
        case .listGrants: return try await listGrants(decode(call), in: context)
        case .revokeGrant:
            let request: Claviger_V1_RevokeGrantRequest = try decode(call)
            return try await grants.revokeGrant(
                request.id, on: request.key, idempotencyKey: Array(request.idempotencyKey), in: context
            ).reply
        case .setLimit, .removeLimit:
            return try await changeLimit(decode(call), removing: method == .removeLimit, in: context).reply
        case .listLimits:
            let request: Claviger_V1_ListLimitsRequest = try decode(call)
            let list = try await limits.limits(
                of: request.placement, acceptsPartial: request.acceptsPartial, in: context)
            var reply = Claviger_V1_ListLimitsResponse()
            reply.limits = list.limits.map(\.message)
            reply.partial = list.isPartial
            return reply
        case .checkPolicy: return try Self.checkPolicy(decode(call))
        }
    }

    private static func checkPolicy(
        _ request: Claviger_V1_CheckPolicyRequest
    ) throws(KMSError) -> Claviger_V1_CheckPolicyResponse {
        if !request.placement.isEmpty { _ = try PlacementName(request.placement) }
        let policy = try PolicyDocument.parse(request.document, name: request.name)
        let defects = policy.statements.flatMap { $0.defects(in: request.placement) }
        return .with { $0.defects = defects.filter(\.isOfNamedAction).map(\.sentence) }
    }

    private func listGrants(
        _ request: Claviger_V1_ListGrantsRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_GrantsResponse {
        let after = KeyID(Array(request.pageToken))
        guard after != nil || request.pageToken.isEmpty else {
            throw KMSError(.invalidRequest, "the page token is not one that ListGrants returned")
        }
        let page = try await grants.grants(on: request.key, issuer: request.issuer, after: after, in: context)
        var reply = Claviger_V1_GrantsResponse()
        reply.grants = page.entries.map { entry in
            var row = entry.grant.message
            row.key = entry.key.description
            row.status = entry.status.state.rawValue
            row.cause = entry.status.cause ?? ""
            return row
        }
        reply.nextPageToken = Data(page.next?.bytes ?? [])
        reply.partial = page.isPartial
        return reply
    }

    private func createGrant(
        _ request: Claviger_V1_CreateGrantRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_GrantsResponse {
        let asked = request.grant
        let actions = asked.actions.compactMap(Action.init(rawValue:))
        guard actions.count == asked.actions.count else { throw KMSError(Refusal(.ungrantableActions)) }
        let grant = Grant(
            principal: asked.principal, actions: actions, context: asked.context.map(ContextEntry.init),
            isContextExact: asked.contextExact, expiresAt: asked.expires)
        let written = try await grants.createGrant(
            grant, on: request.key, idempotencyKey: Array(request.idempotencyKey), in: context)
        return .with {
            $0.grants = [written.value.message]
            $0.consistencyToken = .init(written.token.encoded)
        }
    }

    private func changeLimit(
        _ request: Claviger_V1_LimitRequest, removing: Bool, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        let limit = request.limit
        let key = Array(request.idempotencyKey)
        guard let scope = RateLimit.Scope(rawValue: limit.scope) else {
            throw KMSError(.invalidRequest, "the scope of a limit is principal, tenant, key or flagged")
        }
        if removing {
            return try await limits.removeLimit(
                scope, subject: limit.subject, placement: request.placement, idempotencyKey: key, in: context)
        }
        return try await limits.setLimit(
            RateLimit(scope: scope, subject: limit.subject, rate: limit.rate, burst: limit.burst),
            placement: request.placement, idempotencyKey: key, in: context)
    }
}

extension ConsistencyToken {
    fileprivate var reply: Claviger_V1_AccessChangeResponse { .with { $0.consistencyToken = .init(encoded) } }
}

extension Approvals {
    fileprivate func reply(withTexts: Bool) -> Claviger_V1_ApprovalsResponse {
        var reply = Claviger_V1_ApprovalsResponse()
        reply.approvers = approvers.members.map { member in
            .with {
                $0.principal = member.principal
                $0.publicKey = .init(member.publicKey)
            }
        }
        reply.threshold = approvers.required
        reply.version = approvers.version
        reply.ruleHeldBack = isRuleHeldBack
        reply.requests = requests.map { request in
            var row = Claviger_V1_Approval()
            row.id = .init(request.id)
            row.summary = request.summary
            row.requester = request.requester
            if withTexts { row.text = request.text }
            row.state = request.state(under: approvers).rawValue
            row.expires = request.expiresAt
            row.approvedBy = request.voters(approving: true, among: approvers)
            row.rejectedBy = request.voters(approving: false, among: approvers)
            return row
        }
        return reply
    }
}

extension Grant {
    fileprivate var message: Claviger_V1_Grant {
        var row = Claviger_V1_Grant()
        row.id = id
        row.principal = principal
        row.actions = actions.map(\.rawValue)
        for entry in context { row.context[entry.key] = entry.value }
        row.contextExact = isContextExact
        row.expires = expiresAt
        row.issuer = issuer
        row.delegated = isDelegated
        row.name = label?.name ?? ""
        row.retiringPrincipal = label?.retiringPrincipal ?? ""
        row.created = createdAt
        return row
    }
}

extension RateLimit {
    fileprivate var message: Claviger_V1_Limit {
        .with {
            $0.scope = scope.rawValue
            $0.subject = subject
            $0.rate = rate
            $0.burst = burst
        }
    }
}

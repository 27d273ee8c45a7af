import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// The methods of the access service.
package enum AccessMethod: String, CaseIterable, Sendable {
    case setApprovers = "SetApprovers"
    case listApprovals = "ListApprovals"
    case vote = "Vote"
    case adoptRule = "AdoptRule"
    case createGrant = "CreateGrant"
    case listGrants = "ListGrants"
    case revokeGrant = "RevokeGrant"
    case setLimit = "SetLimit"
    case listLimits = "ListLimits"
    case removeLimit = "RemoveLimit"
    case checkPolicy = "CheckPolicy"

    package var path: String { "/claviger.v1.AccessService/\(rawValue)" }
}

extension FailoverClient {
    private func send<Response: Message>(
        _ method: AccessMethod, _ request: some Message, to placement: String, isWrite: Bool = true,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Response {
        try await send(
            method.path, request, route: .holders(placement: placement, isWrite: isWrite), mayHedge: !isWrite,
            timeout: timeout)
    }

    // MARK: Approvals

    /// Names the approvers of a placement, or none.
    package func setApprovers(
        placement: String, _ approvers: [(principal: String, publicKey: [UInt8])], required: UInt32
    ) async throws(ClientError) -> Claviger_V1_AccessChangeResponse {
        var request = Claviger_V1_SetApproversRequest()
        request.placement = placement
        request.threshold = required
        request.approvers = approvers.map { approver in
            .with {
                $0.principal = approver.principal
                $0.publicKey = Data(approver.publicKey)
            }
        }
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.setApprovers, request, to: placement)
    }

    /// The approvers, with all open requests or the one named.
    package func listApprovals(
        placement: String, id: [UInt8] = [], timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ApprovalsResponse {
        let request = Claviger_V1_ListApprovalsRequest.with {
            $0.placement = placement
            $0.id = Data(id)
        }
        return try await send(.listApprovals, request, to: placement, isWrite: false, timeout: timeout)
    }

    /// Hands in an approver's signature.
    package func vote(
        placement: String, id: [UInt8], approves: Bool, publicKey: [UInt8], signature: [UInt8]
    ) async throws(ClientError) -> Claviger_V1_ApprovalsResponse {
        var request = Claviger_V1_VoteRequest()
        request.placement = placement
        request.id = Data(id)
        request.approves = approves
        request.publicKey = Data(publicKey)
        request.signature = Data(signature)
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.vote, request, to: placement)
    }

    /// Puts into force what the placement has held back of the topology's rule.
    package func adoptRule(placement: String) async throws(ClientError) -> Claviger_V1_AccessChangeResponse {
        var request = Claviger_V1_AdoptRuleRequest()
        request.placement = placement
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.adoptRule, request, to: placement)
    }

    // MARK: Grants

    /// Stores a grant on a key.
    package func createGrant(
        _ grant: Claviger_V1_Grant, key: String
    ) async throws(ClientError) -> Claviger_V1_GrantsResponse {
        var request = Claviger_V1_CreateGrantRequest()
        request.key = key
        request.grant = grant
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(AccessMethod.createGrant.path, request, toKey: key, isWrite: true, timeout: nil)
    }

    /// The grants on a key.
    package func listGrants(key: String) async throws(ClientError) -> Claviger_V1_GrantsResponse {
        let request = Claviger_V1_ListGrantsRequest.with { $0.key = key }
        return try await send(AccessMethod.listGrants.path, request, toKey: key, isWrite: false, timeout: nil)
    }

    /// All pages of the grants on a key, or on the keys of a tenant or a placement, by key. An empty `issuer` means
    /// any. The timeout is that of one page.
    package func listGrants(
        in scope: String, issuer: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_GrantsResponse {
        var request = Claviger_V1_ListGrantsRequest()
        request.key = scope
        request.issuer = issuer
        let route = try route(toScope: scope)
        var all = Claviger_V1_GrantsResponse()
        repeat {
            let page: Claviger_V1_GrantsResponse
            do throws(ClientError) {
                page = try await send(
                    AccessMethod.listGrants.path, request, route: route, mayHedge: true, timeout: timeout)
            } catch {
                throw Self.explained(error, ofScope: scope)
            }
            let advances = page.nextPageToken.isEmpty || request.pageToken.lexicographicallyPrecedes(page.nextPageToken)
            guard advances else { throw ClientError(.internalError, "the node's pages of the list do not advance") }
            // A node of 0.2 ignores the issuer.
            all.grants += page.grants.filter { issuer.isEmpty || $0.issuer == issuer }
            all.partial = all.partial || page.partial
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        all.grants.sort { $0.key < $1.key }
        return all
    }

    /// Ends a grant.
    package func revokeGrant(_ id: String, key: String) async throws(ClientError) -> Claviger_V1_AccessChangeResponse {
        var request = Claviger_V1_RevokeGrantRequest()
        request.key = key
        request.id = id
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(AccessMethod.revokeGrant.path, request, toKey: key, isWrite: true, timeout: nil)
    }

    // MARK: Limits

    /// Stores a rate limit; with an empty subject, the default of the scope.
    package func setLimit(
        placement: String, scope: String, subject: String, rate: UInt32, burst: UInt32
    ) async throws(ClientError) -> Claviger_V1_AccessChangeResponse {
        var request = Self.limitRequest(placement, scope, subject)
        request.limit.rate = rate
        request.limit.burst = burst
        return try await send(.setLimit, request, to: placement)
    }

    /// The rate limits of a placement. Whoever shows them must also show the answer's mark `partial`.
    package func listLimits(placement: String) async throws(ClientError) -> Claviger_V1_ListLimitsResponse {
        var request = Claviger_V1_ListLimitsRequest()
        request.placement = placement
        request.acceptsPartial = true
        return try await send(.listLimits, request, to: placement, isWrite: false)
    }

    /// Removes a rate limit.
    package func removeLimit(
        placement: String, scope: String, subject: String
    ) async throws(ClientError) -> Claviger_V1_AccessChangeResponse {
        try await send(.removeLimit, Self.limitRequest(placement, scope, subject), to: placement)
    }

    private static func limitRequest(
        _ placement: String, _ scope: String, _ subject: String
    ) -> Claviger_V1_LimitRequest {
        .with {
            $0.placement = placement
            $0.limit.scope = scope
            $0.limit.subject = subject
            $0.idempotencyKey = Data(newIdempotencyKey())
        }
    }
}

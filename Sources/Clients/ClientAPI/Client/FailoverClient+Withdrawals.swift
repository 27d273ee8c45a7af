import FoundationEssentials
package import NIOCore

/// The methods of the withdrawal service.
package enum WithdrawalMethod: String, CaseIterable, Sendable {
    case revokeName = "RevokeName"
    case unrevokeName = "UnrevokeName"
    case listRevokedNames = "ListRevokedNames"
    case describeReach = "DescribeReach"

    package var path: String { "/claviger.v1.WithdrawalService/\(rawValue)" }
}

extension FailoverClient {
    /// Puts a SPIFFE ID on the list of what one placement refuses, or takes it off. Only holders are sent the name.
    package func setRevoked(_ isRevoked: Bool, name: String, reason: String = "", in placement: String)
        async throws(ClientError) -> Claviger_V1_RevokeNameResponse
    {
        var request = Claviger_V1_RevokeNameRequest()
        request.placement = placement
        request.subject = name
        request.reason = reason
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let method: WithdrawalMethod = isRevoked ? .revokeName : .unrevokeName
        return try await send(method.path, request, toKey: placement + "/", isWrite: true, timeout: nil)
    }

    /// All pages of the names that a placement refuses.
    package func revokedNames(in placement: String) async throws(ClientError)
        -> [Claviger_V1_ListRevokedNamesResponse.Entry]
    {
        var request = Claviger_V1_ListRevokedNamesRequest()
        request.placement = placement
        var entries: [Claviger_V1_ListRevokedNamesResponse.Entry] = []
        var tokens: Set<String> = []
        repeat {
            let page: Claviger_V1_ListRevokedNamesResponse = try await send(
                WithdrawalMethod.listRevokedNames.path, request, route: route(toScope: placement), mayHedge: true,
                timeout: nil)
            guard tokens.insert(page.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            entries += page.entries
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        return entries
    }

    /// What may still serve after a change that took access away.
    package func reach(of request: Claviger_V1_DescribeReachRequest, timeout: TimeAmount? = nil)
        async throws(ClientError) -> [Claviger_V1_DescribeReachResponse.Remainder]
    {
        // The node waits for holders that do not answer, so an attempt takes longer than that of another read.
        let reply: Claviger_V1_DescribeReachResponse = try await send(
            WithdrawalMethod.describeReach.path, request, route: route(toKey: request.name + "/", isWrite: true),
            mayHedge: false, timeout: timeout, changesNothing: true, extraTime: .seconds(2))
        return reply.remainders
    }
}

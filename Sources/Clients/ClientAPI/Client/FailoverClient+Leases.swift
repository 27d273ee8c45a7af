package import NIOCore
import SwiftProtobuf

/// The methods of the lease service.
package enum LeaseMethod: String, CaseIterable, Sendable {
    case listLeases = "ListLeases"
    case revokeLeases = "RevokeLeases"

    package var path: String { "/claviger.v1.LeaseService/\(rawValue)" }
}

/// A scope is `placement/tenant`, which whole segments of a lease's ID may follow.
extension FailoverClient {
    /// A node ends leases for up to two seconds before it answers.
    private static let timeForRevocations = TimeAmount.seconds(3)

    /// One page of the leases in a scope.
    package func leasePage(in scope: String, pageSize: UInt32 = 0, pageToken: String) async throws(ClientError)
        -> Claviger_V1_ListLeasesResponse
    {
        var request = Claviger_V1_ListLeasesRequest()
        request.scope = scope
        request.pageSize = pageSize
        request.pageToken = pageToken
        return try await send(
            LeaseMethod.listLeases.path, request, route: route(toScope: scope), mayHedge: true, timeout: nil)
    }

    /// The leases of all pages.
    package func listLeases(in scope: String) async throws(ClientError) -> [Claviger_V1_Lease] {
        var leases: [Claviger_V1_Lease] = []
        var tokens: Set<String> = []
        var token = ""
        repeat {
            let page = try await leasePage(in: scope, pageToken: token)
            guard tokens.insert(page.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            leases += page.leases
            token = page.nextPageToken
        } while !token.isEmpty
        return leases
    }

    /// Ends all leases in a scope, and waits up to `wait` for the removal of their accounts.
    package func revokeLeases(in scope: String, force: Bool = false, wait: TimeAmount) async throws(ClientError)
        -> Claviger_V1_RevokeLeasesResponse
    {
        var request = Claviger_V1_RevokeLeasesRequest()
        request.scope = scope
        request.force = force
        request.waitMilliseconds = UInt32(clamping: wait.nanoseconds / 1_000_000)
        var revoked: UInt32 = 0
        while true {
            var reply: Claviger_V1_RevokeLeasesResponse = try await send(
                LeaseMethod.revokeLeases.path, request, toKey: scope + "/", isWrite: true,
                timeout: defaultTimeout + wait, extraTime: Self.timeForRevocations + wait)
            guard reply.complete || reply.revoked > 0 else {
                throw ClientError(.internalError, "the revocation does not advance")
            }
            revoked &+= reply.revoked
            reply.revoked = revoked
            if reply.complete { return reply }
        }
    }
}

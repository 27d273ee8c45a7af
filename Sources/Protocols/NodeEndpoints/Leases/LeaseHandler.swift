import ClientAPI
package import KeyModel
package import LeaseOperations
package import NIOCore
import ServiceCore
import Sovereignty
import Telemetry
package import UnaryGRPC

/// Serves the list and the revocation of leases.
package struct LeaseHandler: NativeHandler {
    private static let largestPage = 1000
    private static let longestWait: UInt32 = 10_000
    /// The client gives an attempt a little more than this, and calls again for the rest.
    private static let timeForRevocations = Duration.seconds(2)

    package let methods = LeaseMethod.allCases.map(\.path)
    private let service: LeaseService

    package init(service: LeaseService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch LeaseMethod.allCases[call.methodIndex] {
        case .listLeases: return try encode(await list(decode(call), in: context))
        case .revokeLeases: return try encode(await revoke(decode(call), in: context))
        }
    }

    private func list(_ request: Claviger_V1_ListLeasesRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListLeasesResponse
    {
        let scope = try LeaseScope(parsing: request.scope)
        let size = request.pageSize == 0 ? Self.largestPage : min(Int(request.pageSize), Self.largestPage)
        let all = try await service.list(scope, context: context)
        let rest = all.drop { !NameRules.precedes(request.pageToken, $0.id.description) }
        let page = rest.prefix(size)
        let now = Telemetry.Timestamp.now().nanoseconds / 1_000_000
        var reply = Claviger_V1_ListLeasesResponse()
        reply.leases = page.map { Self.message($0, in: scope.placement, now: now) }
        reply.partial = try service.mayHideLeases(in: scope, from: context)
        if rest.count > size, let last = page.last { reply.nextPageToken = last.id.description }
        return reply
    }

    private func revoke(_ request: Claviger_V1_RevokeLeasesRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_RevokeLeasesResponse
    {
        guard request.waitMilliseconds <= Self.longestWait else {
            throw KMSError(.invalidRequest, "a call waits at most \(Self.longestWait) ms")
        }
        let revocation = try await service.revoke(
            LeaseScope(parsing: request.scope), isForced: request.force, within: Self.timeForRevocations,
            wait: .milliseconds(request.waitMilliseconds), context: context)
        var reply = Claviger_V1_RevokeLeasesResponse()
        reply.revoked = UInt32(clamping: revocation.revoked)
        reply.awaitingRemoval = UInt32(clamping: revocation.awaitingRemoval)
        reply.complete = revocation.isComplete
        return reply
    }

    /// It leaves the verifier out.
    private static func message(_ lease: AccountLease, in placement: PlacementName, now: Int64) -> Claviger_V1_Lease {
        var row = Claviger_V1_Lease()
        row.name = "\(placement)/\(lease.tenant)/\(lease.id)"
        switch lease.state {
        case .pending: row.state = .pending
        case .active: row.state = .active
        case .ended: row.state = .ended
        }
        row.database = lease.database
        row.role = lease.id.role
        row.account = lease.account
        row.principal = lease.principal
        row.tokenAccessor = lease.tokenAccessor
        row.createdAt = lease.createdAt
        row.expiresAt = lease.expiresAt
        row.renewedAt = lease.renewedAt
        row.endedAt = lease.endedAt
        row.endCause = lease.cause?.rawValue ?? ""
        row.overdue = lease.isOverdue(at: now)
        return row
    }
}

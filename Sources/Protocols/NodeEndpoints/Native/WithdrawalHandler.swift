package import AccessOperations
import ClientAPI
import Compliance
package import ComplianceOperations
import FoundationEssentials
package import KeyModel
package import NIOCore
import ServiceCore
package import UnaryGRPC

/// Serves the revocations of one placement, and says what may still serve after access was taken away.
package struct WithdrawalHandler: NativeHandler {
    package let methods = WithdrawalMethod.allCases.map(\.path)
    private let revocations: RevocationService
    private let reach: ReachService

    package init(revocations: RevocationService, reach: ReachService) {
        self.revocations = revocations
        self.reach = reach
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch WithdrawalMethod.allCases[call.methodIndex] {
        case .revokeName: return try encode(await setRevoked(true, decode(call), in: context))
        case .unrevokeName: return try encode(await setRevoked(false, decode(call), in: context))
        case .listRevokedNames: return try encode(await list(decode(call), in: context))
        case .describeReach: return try encode(await describe(decode(call), in: context))
        }
    }

    private func setRevoked(_ isRevoked: Bool, _ request: Claviger_V1_RevokeNameRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_RevokeNameResponse
    {
        let key = Array(request.idempotencyKey)
        let written: Written<Bool>
        var reply = Claviger_V1_RevokeNameResponse()
        if isRevoked {
            (written, reply.warnings) = try await revocations.revoke(
                request.subject, reason: request.reason, in: request.placement, idempotencyKey: key, in: context)
        } else {
            guard request.reason.isEmpty else { throw KMSError(.invalidRequest, "only RevokeName accepts a reason") }
            written = try await revocations.unrevoke(
                request.subject, in: request.placement, idempotencyKey: key, in: context)
        }
        reply.changed = written.value
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func list(_ request: Claviger_V1_ListRevokedNamesRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListRevokedNamesResponse
    {
        let page = try await revocations.list(in: request.placement, after: request.pageToken, in: context)
        var reply = Claviger_V1_ListRevokedNamesResponse()
        reply.nextPageToken = page.next ?? ""
        reply.entries = page.entries.map { entry in
            var row = Claviger_V1_ListRevokedNamesResponse.Entry()
            row.subject = entry.subject
            row.reason = entry.reason
            row.revoked = entry.revokedAt
            return row
        }
        return reply
    }

    private func describe(_ request: Claviger_V1_DescribeReachRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_DescribeReachResponse
    {
        let found = try await reach.remainders(after: Self.change(in: request), of: request.name, in: context)
        var reply = Claviger_V1_DescribeReachResponse()
        reply.remainders = found.map { remainder in
            var row = Claviger_V1_DescribeReachResponse.Remainder()
            row.kind = remainder.kind.rawValue
            row.subject = remainder.subject
            row.until = remainder.until ?? 0
            row.text = remainder.text
            return row
        }
        return reply
    }

    private static func change(in request: Claviger_V1_DescribeReachRequest) throws(KMSError) -> ReachService.Change {
        // An empty answer about no partner would pass for a partner that has nothing.
        if [.publication, .partner].contains(request.change) { try Partner.check(name: request.partner) }
        switch request.change {
        case .keyState: return .keyState(only: request.hasVersion ? KeyVersionNumber(request.version) : nil)
        case .keyRights: return .keyRights
        case .publication: return .publication(partner: request.partner)
        case .partner: return .partner(request.partner)
        case .caller: return .caller
        case .policy: return .policy
        case .secret: return .secret
        case .caching: return .caching
        case .setting: return .setting
        case .leases: return .leases
        case .keyIfDisabled: return .keyIfDisabled
        case .unspecified, .UNRECOGNIZED: throw KMSError(.invalidRequest, "the request names no change that is known")
        }
    }
}

package import NIOCore
import SwiftProtobuf

/// The methods of the audit service.
package enum AuditMethod: String, CaseIterable, Sendable {
    case read = "ReadAudit"
    case heads = "AuditHeads"
    case prune = "PruneAudit"

    package var path: String { "/claviger.v1.AuditService/\(rawValue)" }
}

/// Each node has a log of its own, so no other one is asked in its place.
extension FailoverClient {
    /// One page of a node's records.
    package func readAudit(
        _ request: Claviger_V1_ReadAuditRequest, node: String
    ) async throws(ClientError) -> Claviger_V1_ReadAuditResponse {
        try await ask(node, .read, request, about: request.placement)
    }

    /// The heads in the log of a placement, as one holder knows them.
    package func auditHeads(
        of placement: String, node: String, fresh: Bool = false
    ) async throws(ClientError) -> [Claviger_V1_AuditHeadsResponse.Head] {
        let request = Claviger_V1_AuditHeadsRequest.with {
            $0.placement = placement
            $0.fresh = fresh
        }
        let reply: Claviger_V1_AuditHeadsResponse = try await ask(node, .heads, request, about: placement)
        return reply.heads
    }

    /// Has a node remove its oldest file, if that ends before the time. It reads the file first, which takes a while.
    package func pruneAudit(
        before milliseconds: Int64, olderThan age: Int64, continues: Bool, node: String, timeout: TimeAmount
    ) async throws(ClientError) -> Claviger_V1_PruneAuditResponse {
        var request = Claviger_V1_PruneAuditRequest()
        request.before = milliseconds
        request.olderThanMs = age
        request.continues = continues
        return try await ask(node, .prune, request, timeout: timeout)
    }

    private func ask<Response: Message>(
        _ node: String, _ method: AuditMethod, _ request: some Message, about placement: String = "",
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Response {
        try await send(
            method.path, request, route: .node(node, placement: placement), mayHedge: false, timeout: timeout,
            asksOnce: true,
            extraTime: timeout ?? .hours(1))
    }
}

import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// The methods of the report service.
package enum ReportMethod: String, CaseIterable, Sendable {
    case createReport = "CreateReport"
    case readReport = "ReadReport"
    case listReportKeys = "ListReportKeys"
    case signReceipt = "SignReceipt"

    package var path: String { "/claviger.v1.ReportService/\(rawValue)" }
}

extension FailoverClient {
    /// Has a holder make a report, and hands over its pages in order, each with the size of the whole report. More than
    /// `limit` bytes are refused. Returns the number of findings.
    package func report(
        _ request: Claviger_V1_CreateReportRequest, limit: Int, take: (_ page: [UInt8], _ size: Int) throws -> Void
    ) async throws -> UInt64 {
        let made: Claviger_V1_CreateReportResponse = try await ask(
            .createReport, request, .holders(placement: request.placement, isWrite: false))
        var next = Claviger_V1_ReadReportRequest.with {
            $0.placement = request.placement
            $0.id = made.id
        }
        while true {
            let page: Claviger_V1_ReadReportResponse = try await ask(
                .readReport, next, .node(made.node, placement: request.placement))
            next.offset += UInt64(page.data.count)
            guard page.size <= limit, next.offset <= page.size else {
                throw ClientError(.internalError, "node \(made.node) sent more data than a report may contain")
            }
            if !page.data.isEmpty { try take(Array(page.data), Int(page.size)) }
            if page.size > 0, next.offset == page.size { return page.findingCount }
        }
    }

    /// The public keys that verify reports, as one holder knows them: any, or the one named.
    package func reportKeys(
        of placement: String, at node: String? = nil
    ) async throws(ClientError) -> Claviger_V1_ListReportKeysResponse {
        let request = Claviger_V1_ListReportKeysRequest.with { $0.placement = placement }
        let route =
            node.map { CallRoute.node($0, placement: placement) } ?? .holders(placement: placement, isWrite: false)
        return try await ask(.listReportKeys, request, route)
    }

    /// The receipt of a version as a signed document; that of the primary one if none is named.
    package func signedReceipt(for name: String, version: UInt32?, format: String) async throws(ClientError) -> [UInt8]
    {
        var request = Claviger_V1_SignReceiptRequest()
        request.name = name
        request.format = format
        if let version { request.version = version }
        let reply: Claviger_V1_SignReceiptResponse = try await send(
            ReportMethod.signReceipt.path, request, toLeaderOf: name, changesNothing: true)
        return Array(reply.document)
    }

    /// None of them changes anything. The extra time keeps a second holder from making the same report.
    private func ask<Response: Message>(
        _ method: ReportMethod, _ request: some Message, _ route: CallRoute
    ) async throws(ClientError) -> Response {
        try await send(method.path, request, route: route, mayHedge: true, timeout: nil, extraTime: .seconds(3))
    }
}

import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// The methods of the drill service.
package enum DrillMethod: String, CaseIterable, Sendable {
    case prepareSilence = "PrepareSilence"
    case beginSilence = "BeginSilence"
    case endSilence = "EndSilence"
    case signDrillReport = "SignDrillReport"

    package var path: String { "/claviger.v1.DrillService/\(rawValue)" }
}

extension FailoverClient {
    /// Reserves a node for a drill in which all of `nodes` fall silent for at most `length`.
    package func prepareSilence(
        of node: String, drill: [UInt8], nodes: [String], length: Duration
    ) async throws(ClientError) {
        var request = Claviger_V1_PrepareSilenceRequest()
        request.node = node
        request.drill = Data(drill)
        request.nodes = nodes
        request.milliseconds = UInt32(clamping: Int64(length / .milliseconds(1)))
        let _: Claviger_V1_PrepareSilenceResponse = try await ask(.prepareSilence, request, .node(node))
    }

    /// Makes a prepared node silent.
    package func beginSilence(of node: String, drill: [UInt8]) async throws(ClientError) {
        let request = Claviger_V1_BeginSilenceRequest.with { $0.drill = Data(drill) }
        let _: Claviger_V1_BeginSilenceResponse = try await ask(.beginSilence, request, .node(node))
    }

    /// Ends a node's silence or reservation for a drill, or for any drill if none is named. A client that asks only
    /// one node needs no name for it.
    package func endSilence(of node: String, drill: [UInt8] = []) async throws(ClientError)
        -> Claviger_V1_EndSilenceResponse
    {
        try await ask(.endSilence, Claviger_V1_EndSilenceRequest.with { $0.drill = Data(drill) }, .node(node))
    }

    /// Has a holder of the placement write and sign the report on a drill.
    package func signedDrillReport(
        _ measurements: [UInt8], format: String, signedIn placement: String
    ) async throws(ClientError) -> [UInt8] {
        var request = Claviger_V1_SignDrillReportRequest()
        request.placement = placement
        request.format = format
        request.measurements = Data(measurements)
        let reply: Claviger_V1_SignDrillReportResponse = try await ask(
            .signDrillReport, request, .holders(placement: placement, isWrite: false))
        return Array(reply.document)
    }

    /// Each of them may be repeated. The extra time is for a node that waits for its peers.
    private func ask<Response: Message>(
        _ method: DrillMethod, _ request: some Message, _ route: CallRoute
    ) async throws(ClientError) -> Response {
        try await send(method.path, request, route: route, mayHedge: true, timeout: nil, extraTime: .seconds(5))
    }
}

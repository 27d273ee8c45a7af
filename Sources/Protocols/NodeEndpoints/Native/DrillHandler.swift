import AuditOperations
import ClientAPI
import Compliance
package import DrillOperations
import FoundationEssentials
package import KeyModel
package import NIOCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves hard drills, and the reports on drills.
package struct DrillHandler: NativeHandler {
    /// The calls that a silent node answers. The answer to the first is due when the silence has begun.
    package static let methodsDuringSilence = Set([DrillMethod.beginSilence, .endSilence].map(\.path))

    package let methods = DrillMethod.allCases.map(\.path)
    private let silence: SilenceService
    private let signer: DrillReportSigner

    package init(silence: SilenceService, signer: DrillReportSigner) {
        self.silence = silence
        self.signer = signer
    }

    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch DrillMethod.allCases[call.methodIndex] {
        case .prepareSilence:
            let request: Claviger_V1_PrepareSilenceRequest = try decode(call)
            try await silence.prepare(
                request.node, drill: Array(request.drill), nodes: request.nodes,
                for: .milliseconds(request.milliseconds), in: context)
            return try encode(Claviger_V1_PrepareSilenceResponse())
        case .beginSilence:
            let request: Claviger_V1_BeginSilenceRequest = try decode(call)
            try await silence.begin(drill: Array(request.drill), in: context)
            return try encode(Claviger_V1_BeginSilenceResponse())
        case .endSilence:
            let request: Claviger_V1_EndSilenceRequest = try decode(call)
            return try encode(await silence.end(drill: Array(request.drill), in: context).message)
        case .signDrillReport:
            let request: Claviger_V1_SignDrillReportRequest = try decode(call)
            let format = try ReportHandler.format(named: request.format)
            let document = try await signer.document(as: format, signedIn: request.placement, in: context) {
                () throws(KMSError) in
                guard let record = try? JSONDecoder().decode(DrillRecord.self, from: request.measurements) else {
                    throw KMSError(.invalidRequest, "the measurements are not those of a drill of this version")
                }
                return record
            }
            return try encode(Claviger_V1_SignDrillReportResponse.with { $0.document = Data(document) })
        }
    }
}

extension SilenceService.Ending {
    fileprivate var message: Claviger_V1_EndSilenceResponse {
        var message = Claviger_V1_EndSilenceResponse()
        message.wasSilent = wasSilent
        message.isEndedNow = isEndedNow
        message.silentMilliseconds = UInt32(clamping: Int64(length / .milliseconds(1)))
        message.unexported = unexported.map { records in
            var row = Claviger_V1_EndSilenceResponse.UnexportedRecords()
            row.placement = records.placement
            row.hasExporter_p = records.hasExporter
            row.records = UInt32(clamping: records.count)
            row.milliseconds = UInt32(clamping: records.age)
            row.hasMore_p = records.hasMore
            return row
        }
        return message
    }
}

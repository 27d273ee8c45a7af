import ClientAPI
import FoundationEssentials
import HistoryMessages
package import KeyModel
import KeyReplication
package import NIOCore
package import RecoveryOperations
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves what a placement knows of its history.
package struct HistoryHandler: NativeHandler {
    package let methods = HistoryMethod.allCases.map(\.path)
    private let histories: HistoryService

    package init(histories: HistoryService) { self.histories = histories }

    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 16) }
    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let report = try await answer(HistoryMethod.allCases[call.methodIndex], call, in: call.context())
        var reply = report.history.message
        reply.featureLevel = report.featureLevel
        reply.waitingSteps = report.waitingSteps.map(\.text)
        reply.attempt = report.restoration?.attempt ?? 0
        if let end = report.restoration?.survivorEnd { reply.survivorEnd = end.message }
        return try encode(reply)
    }

    private func answer(_ method: HistoryMethod, _ call: UnaryCall, in context: RequestContext) async throws(KMSError)
        -> HistoryReport
    {
        switch method {
        case .describeHistory:
            return try await histories.describe((decode(call) as Claviger_V1_HistoryRequest).placement, in: context)
        case .noteBackup:
            let request: Claviger_V1_NoteBackupRequest = try decode(call)
            return try await histories.noteBackup(Array(request.manifest), of: request.placement, in: context)
        case .repeatWrites:
            let request: Claviger_V1_RepeatWritesRequest = try decode(call)
            let writes = request.writes.compactMap(LostWrite.init(_:))
            guard writes.count == request.writes.count else {
                throw KMSError(.invalidRequest, "the place or a step of a lost write is malformed")
            }
            return try await histories.carryOut(
                .redo(writes), in: request.placement, idempotencyKey: Array(request.idempotencyKey), in: context)
        case .acknowledgeWarnings:
            return try await carryOut(call, in: context) { .acknowledge(raised: $0.warningsRaised) }
        case .awaitSources: return try await carryOut(call, in: context) { .awaitSources(attempt: $0.attempt) }
        case .conclude: return try await carryOut(call, in: context) { .conclude(attempt: $0.attempt) }
        }
    }

    private func carryOut(
        _ call: UnaryCall, in context: RequestContext, _ meaning: (Claviger_V1_HistoryRequest) -> HistoryService.Request
    ) async throws(KMSError) -> HistoryReport {
        let request: Claviger_V1_HistoryRequest = try decode(call)
        return try await histories.carryOut(
            meaning(request), in: request.placement, idempotencyKey: Array(request.idempotencyKey), in: context)
    }
}

extension Claviger_V1_RowsStatus {
    init(_ view: KeyView) {
        self.init()
        let history = view.history
        let record = view.placement
        if let place = history.trail.end { end = place.message }
        isEmpty = view.isVacant
        stage = record?.stageName ?? ""
        awaitsSources = record?.restoration?.awaitsSources ?? false
        successor = record?.successor ?? ""
        openWarnings = history.ledger.openWarnings
        hasLateWarnings_p = history.ledger.hasLateWarnings
        openSources = history.openSources.map(\.name.description)
    }
}

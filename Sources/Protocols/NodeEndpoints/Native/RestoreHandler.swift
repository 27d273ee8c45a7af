import ClientAPI
import FoundationEssentials
import KeyModel
package import KeyOperations
package import NIOCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves restores, with one task per call.
package struct RestoreHandler: AsyncUnaryService {
    package let methods = RestoreMethod.allCases.map(\.path)
    private let service: KeyService
    private let restores: RestoreService
    private let metrics: OperationMetrics

    package init(service: KeyService, restores: RestoreService, metrics: OperationMetrics) {
        self.service = service
        self.restores = restores
        self.metrics = metrics
    }

    package static var operations: [String] { RestoreMethod.allCases.map(\.name) }

    package func handle(_ call: UnaryCall) async throws -> ByteBuffer {
        let method = RestoreMethod.allCases[call.methodIndex]
        return try await metrics.recording(method.name) { () throws(KMSError) in
            try encode(await answer(method, call, in: call.context()))
        }
    }

    private func answer(
        _ method: RestoreMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any SwiftProtobuf.Message {
        switch method {
        case .getReleaseKey:
            let key = try restores.releaseKey(for: (decode(call) as Claviger_V1_BackupSettingsRequest).placement)
            return Claviger_V1_ReleaseKey.with { $0.publicKey = Data(key) }
        case .beginRestore:
            let request: Claviger_V1_BeginRestoreRequest = try decode(call)
            let session = try await restores.begin(
                Array(request.manifest), shares: request.shares.map(Array.init), isRehearsal: request.rehearsal,
                in: context)
            return Claviger_V1_BackupSession.with { ($0.session, $0.node) = (Data(session), service.node) }
        case .writeChunk:
            let request: Claviger_V1_ChunkRequest = try decode(call)
            try await restores.take(
                Array(request.chunk), as: Int(request.number), of: Array(request.session), in: context)
            return Claviger_V1_ChunkResponse()
        case .finishRestore:
            let request: Claviger_V1_FinishBackupRequest = try decode(call)
            let opened = try await restores.finish(Array(request.session), in: context)
            return Claviger_V1_RestoreResult.with { $0.versionsOpened = UInt64(opened) }
        }
    }
}

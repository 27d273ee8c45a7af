import ClientAPI
import FoundationEssentials
import KeyModel
package import KeyOperations
package import NIOCore
import Raft
import SwiftProtobuf
package import UnaryGRPC

/// Serves recoveries, with one task per call.
package struct RecoveryHandler: AsyncUnaryService {
    package let methods = RecoveryMethod.allCases.map(\.path)
    private let service: KeyService
    private let recovery: RecoveryService
    private let metrics: OperationMetrics

    package init(service: KeyService, recovery: RecoveryService, metrics: OperationMetrics) {
        self.service = service
        self.recovery = recovery
        self.metrics = metrics
    }

    package static var operations: [String] { RecoveryMethod.allCases.map(\.name) }

    package func handle(_ call: UnaryCall) async throws -> ByteBuffer {
        let method = RecoveryMethod.allCases[call.methodIndex]
        return try await metrics.recording(method.name) { () throws(KMSError) in
            try encode(await answer(method, call, in: call.context()))
        }
    }

    private func answer(
        _ method: RecoveryMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any SwiftProtobuf.Message {
        switch method {
        case .recover:
            let request: Claviger_V1_RecoverRequest = try decode(call)
            let votes = request.approvals.map {
                ApprovalVote(publicKey: Array($0.publicKey), approves: true, signature: Array($0.signature))
            }
            return try await recovery.recover(
                request.placement, from: request.hasFromIndex ? request.fromIndex : nil, approvals: votes, in: context
            ).message
        }
    }
}

extension RecoveryPlan {
    fileprivate var message: Claviger_V1_RecoverResponse {
        var message = Claviger_V1_RecoverResponse()
        (message.group, message.lost, message.confirmed, message.done) = (group, lost, confirmedAt, isDone)
        (message.request, message.threshold, message.approvedBy) = (request, required, approvedBy)
        message.survivors = survivors.map { node, log in
            .with {
                ($0.node, $0.commit) = (node, log.commit.rawValue)
                ($0.lastTerm, $0.lastIndex) = (log.last.term.rawValue, log.last.index.rawValue)
            }
        }
        return message
    }
}

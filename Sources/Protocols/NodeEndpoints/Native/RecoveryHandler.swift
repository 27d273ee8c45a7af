import ClientAPI
import FoundationEssentials
import HistoryMessages
package import KeyModel
import KeyReplication
package import NIOCore
import Raft
package import RecoveryOperations
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves recoveries.
package struct RecoveryHandler: NativeHandler {
    package let methods = RecoveryMethod.allCases.map(\.path)
    private let recovery: RecoveryService

    package init(recovery: RecoveryService) {
        self.recovery = recovery
    }

    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 16) }
    package func exemptions(of method: String) -> ServedOperation.Exemptions { [.drill, .fence] }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = RecoveryMethod.allCases[call.methodIndex]
        return try encode(await answer(method, call, in: call.context()))
    }

    private func answer(
        _ method: RecoveryMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any SwiftProtobuf.Message {
        switch method {
        case .recover:
            let request: Claviger_V1_RecoverRequest = try decode(call)
            guard request.adopt else {
                return try await recovery.recover(RecoveryRequest(request), in: context).message
            }
            return try await recovery.adopt(request.placement, isRehearsal: !request.hasFromIndex, in: context).message
        }
    }
}

extension RecoveryRequest {
    fileprivate init(_ message: Claviger_V1_RecoverRequest) {
        self.init(placement: message.placement)
        if message.hasFromIndex { shownIndex = message.fromIndex }
        approvals = message.approvals.map {
            ApprovalVote(publicKey: Array($0.publicKey), approves: true, signature: Array($0.signature))
        }
        opening = Restoration.Opening(redoes: message.redo, holds: message.hold)
        revocations = message.revocations
        fencedNode = message.fencedNode
    }
}

extension RecoveryPlan {
    fileprivate var message: Claviger_V1_RecoverResponse {
        var message = Claviger_V1_RecoverResponse()
        message.group = group
        message.lost = lost
        message.confirmed = confirmedAt
        message.done = isDone
        message.request = request
        message.threshold = required
        message.approvedBy = approvedBy
        message.generation = survivors.first?.log.generation ?? 0
        message.backupLocations = backupLocations
        message.revoked = revoked
        message.lastCommand = lastCommandAt
        message.history = history.message
        message.warnings = warnings
        message.placementsInNeed = placementsInNeed
        message.returned = returned
        message.knowsOptions = true
        message.survivors = survivors.map { node, log in
            .with {
                $0.node = node
                $0.commit = log.commit.rawValue
                $0.lastTerm = log.last.term.rawValue
                $0.lastIndex = log.last.index.rawValue
            }
        }
        return message
    }
}

extension AdoptionPlan {
    fileprivate var message: Claviger_V1_RecoverResponse {
        var message = Claviger_V1_RecoverResponse()
        message.voters = voters
        message.nonVoters = nonVoters
        message.warnings = warnings
        message.done = isDone
        message.knowsOptions = true
        return message
    }
}

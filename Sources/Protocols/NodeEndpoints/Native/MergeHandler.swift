import ClientAPI
import FoundationEssentials
package import KeyModel
import KeyReplication
package import NIOCore
package import RecoveryOperations
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves merges and discards of sources.
package struct MergeHandler: NativeHandler {
    package let methods = MergeMethod.allCases.map(\.path)
    private let restores: RestoreService
    private let node: String

    package init(restores: RestoreService, node: String) {
        self.restores = restores
        self.node = node
    }

    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 16) }
    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        switch MergeMethod.allCases[call.methodIndex] {
        case .startMerge:
            let request: Claviger_V1_SourceRequest = try decode(call)
            let started = try await restores.beginMerge(
                SourceRequest(request), takingSecrets: request.takeSecrets, in: call.context())
            var reply = Claviger_V1_StartMergeResponse()
            reply.session = Data(started.session)
            reply.node = node
            reply.chunks = UInt32(started.chunks)
            reply.missingApprovals = started.missingApprovals
            if let request = started.remnantRequest { reply.remnantRequest = request }
            return try encode(reply)
        case .mergeChunk:
            let request: Claviger_V1_MergeChunkRequest = try decode(call)
            let merged = try await restores.takeMerged(
                Array(request.chunk), as: Int(request.number), of: Array(request.session), in: call.context())
            var reply = Claviger_V1_MergeChunkResponse()
            reply.findings = merged.findings.map(\.message)
            reply.warnings = merged.warnings
            return try encode(reply)
        case .discardSource:
            let result = try await restores.discard(SourceRequest(decode(call)), in: call.context())
            var reply = Claviger_V1_DiscardSourceResponse()
            reply.missingApprovals = result.missingApprovals
            if let request = result.remnantRequest { reply.remnantRequest = request }
            return try encode(reply)
        }
    }
}

extension SourceRequest {
    fileprivate init(_ message: Claviger_V1_SourceRequest) throws(KMSError) {
        guard let name = SourceName(message.source) else {
            throw KMSError(.invalidRequest, "a source is named ID for a backup, and NODE/ID for a remnant")
        }
        self.init(name, of: message.placement)
        manifest = Array(message.manifest)
        shares = message.shares.map(Array.init)
        approvals = message.approvals.map(\.vote)
        isRehearsal = message.rehearsal
    }
}

extension Claviger_V1_RemnantApproval {
    var vote: ApprovalVote { ApprovalVote(publicKey: Array(publicKey), approves: true, signature: Array(signature)) }
}

extension StartedRestore {
    /// Nil unless a remnant's own approvers have yet to sign.
    var remnantRequest: Claviger_V1_RemnantRequest? {
        guard let consent, !consent.isGiven else { return nil }
        return .with {
            $0.text = consent.request
            $0.approvals = UInt32(consent.approvals)
            $0.required = UInt32(consent.required)
        }
    }
}

extension MergeFinding {
    fileprivate var message: Claviger_V1_MergeChunkResponse.Finding {
        .with {
            $0.result = result.rawValue
            $0.kind = kind
            $0.name = name
            $0.versions = versions
            $0.newVersions = newVersions
            $0.detail = detail
        }
    }
}

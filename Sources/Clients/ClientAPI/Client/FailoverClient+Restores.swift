import FoundationEssentials
package import NIOCore
package import SwiftProtobuf

/// The methods that restore a backup, and take a placement through the stages after a restore or a recovery.
package enum RestoreMethod: String, PlacementMethod {
    case getReleaseKey, beginRestore, writeChunk, finishRestore
    case startRestore, describeRestore, abandonRestore, repeatChanges, finishRedo, openPlacement, forgoRestore
    case startEmpty, startPartialRestore, writePartialChunk

    package var path: String {
        switch self {
        case .getReleaseKey, .beginRestore, .writeChunk, .finishRestore: "/claviger.v1.BackupService/" + name
        default: "/claviger.v1.RestoreService/" + name
        }
    }

    package var changesNothing: Bool { self == .getReleaseKey || self == .describeRestore }
}

extension FailoverClient {
    /// Calls one node, or any holder of a placement.
    package func call<Response: Message>(
        _ method: RestoreMethod, _ request: some Message, node: String?, placement: String, timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await callHolder(
            method, request, node: node, placement: placement, mayHedge: method == .getReleaseKey, timeout: timeout)
    }

    /// Lets a placement go on without what the federation that this one has replaced had in it.
    package func forgoRestore(of placement: String) async throws(ClientError) {
        _ = try await restoreState(of: placement, .forgoRestore)
    }

    /// Has a voter begin an empty placement where all replicas are lost.
    package func startEmpty(_ placement: String, at node: String, timeout: TimeAmount) async throws(ClientError) {
        var request = Claviger_V1_RestoreStageRequest()
        request.placement = placement
        let _: Claviger_V1_RestoreState = try await call(
            .startEmpty, request, node: node, placement: placement, timeout: timeout)
    }

    /// Calls one of the methods that return the state of a restore.
    package func restoreState(
        of placement: String, _ method: RestoreMethod = .describeRestore, attempt: UInt64 = 0, changes: [String] = [],
        holds: Bool = false, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_RestoreState {
        var request = Claviger_V1_RestoreStageRequest()
        request.placement = placement
        request.attempt = attempt
        request.changes = changes
        request.hold = holds
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        guard let timeout else {
            let isWrite = !method.changesNothing
            return try await send(method.path, request, toKey: placement + "/", isWrite: isWrite, timeout: nil)
        }
        return try await call(method, request, node: nil, placement: placement, timeout: timeout)
    }
}

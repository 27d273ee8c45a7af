import FoundationEssentials
package import NIOCore
package import SwiftProtobuf

/// The methods about the histories that a placement has left.
package enum HistoryMethod: String, PlacementMethod {
    case describeHistory, noteBackup, repeatWrites, acknowledgeWarnings, awaitSources, conclude

    package var path: String { "/claviger.v1.HistoryService/" + name }
    package var changesNothing: Bool { self == .describeHistory }
}

extension FailoverClient {
    /// Calls any holder of a placement.
    package func call(_ method: HistoryMethod, _ request: some Message, placement: String, timeout: TimeAmount? = nil)
        async throws(ClientError) -> Claviger_V1_History
    {
        try await send(method.path, request, toKey: placement + "/", isWrite: !method.changesNothing, timeout: timeout)
    }

    /// Calls one of the methods that take a `HistoryRequest`.
    @discardableResult
    package func history(
        of placement: String, _ method: HistoryMethod = .describeHistory, attempt: UInt64 = 0,
        warningsRaised: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_History {
        var request = Claviger_V1_HistoryRequest()
        request.placement = placement
        request.attempt = attempt
        request.warningsRaised = warningsRaised
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await call(method, request, placement: placement, timeout: timeout)
    }

    /// Makes the placement's receipts wait for the backup with this manifest.
    @discardableResult
    package func noteBackup(_ manifest: [UInt8], of placement: String) async throws(ClientError) -> Claviger_V1_History
    {
        var request = Claviger_V1_NoteBackupRequest()
        request.placement = placement
        request.manifest = Data(manifest)
        return try await call(.noteBackup, request, placement: placement)
    }

    /// Repeats lost writes, which must fit into one request.
    @discardableResult
    package func repeatWrites(_ writes: [Claviger_V1_RepeatWritesRequest.Write], in placement: String)
        async throws(ClientError) -> Claviger_V1_History
    {
        var request = Claviger_V1_RepeatWritesRequest()
        request.placement = placement
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        request.writes = writes
        return try await call(.repeatWrites, request, placement: placement)
    }
}

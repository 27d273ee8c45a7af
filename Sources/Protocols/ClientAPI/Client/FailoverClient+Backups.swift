import FoundationEssentials
package import NIOCore
package import SwiftProtobuf

/// The methods of the backup service.
package enum BackupMethod: String, CaseIterable, Sendable {
    case describeBackups, setCustodians, setDestination, confirmShareWipe
    case beginBackup, readChunk, finishBackup
    case getReleaseKey, beginRestore, writeChunk, finishRestore
    case recover

    package var name: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
    package var path: String { "/claviger.v1.BackupService/" + name }
}

extension FailoverClient {
    /// Calls one of the four methods that return the settings.
    package func backupSettings(
        of placement: String, _ method: BackupMethod = .describeBackups,
        _ fill: (inout Claviger_V1_BackupSettingsRequest) -> Void = { _ in }
    ) async throws(ClientError) -> Claviger_V1_BackupSettings {
        var request = Claviger_V1_BackupSettingsRequest.with(fill)
        (request.placement, request.idempotencyKey) = (placement, Data(Self.newIdempotencyKey()))
        return try await send(method.path, request, toKey: placement + "/", isWrite: true, timeout: nil)
    }

    /// Calls one node, or any holder of a placement. These calls work through a whole placement, so an attempt may
    /// take most of `timeout`.
    package func call<Response: Message>(
        _ method: BackupMethod, _ request: some Message, node: String?, placement: String, timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await send(
            method.path, request, route: node.map { .node($0) } ?? .holders(placement: placement, isWrite: true),
            mayHedge: method == .getReleaseKey, timeout: timeout, extraTime: .nanoseconds(timeout.nanoseconds / 2))
    }
}

import FoundationEssentials
package import NIOCore
package import SwiftProtobuf

/// A method that works through a whole placement, at one node.
package protocol PlacementMethod: CaseIterable, RawRepresentable<String>, Sendable {
    var path: String { get }
    /// Whether no call of it can change the placement.
    var changesNothing: Bool { get }
}

extension PlacementMethod {
    /// As the proto file and the metrics have it.
    package var name: String { rawValue.prefix(1).uppercased() + rawValue.dropFirst() }
}

/// The methods that set backups up and make them.
package enum BackupMethod: String, PlacementMethod {
    case describeBackups, setCustodians, setDestination, confirmShareWipe
    case beginBackup, readChunk, finishBackup
    case reportShares, declareBackupInterval, describeBackupRetention

    package var path: String { "/claviger.v1.BackupService/" + name }
    package var changesNothing: Bool { [.describeBackups, .describeBackupRetention, .readChunk].contains(self) }
}

extension FailoverClient {
    /// Calls one of the methods that return the settings.
    package func backupSettings(
        of placement: String, _ method: BackupMethod = .describeBackups,
        _ fill: (inout Claviger_V1_BackupSettingsRequest) -> Void = { _ in }
    ) async throws(ClientError) -> Claviger_V1_BackupSettings {
        var request = Claviger_V1_BackupSettingsRequest.with(fill)
        request.placement = placement
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(method.path, request, toLeaderOf: placement + "/", changesNothing: method.changesNothing)
    }

    /// Tells the placement which of the caller's shares are whole and which are not, by the check values of their epoch
    /// keys. Throws `unsupported` below feature level 5.
    package func reportShares(
        of placement: String, present: [[UInt8]], missing: [[UInt8]]
    ) async throws(ClientError) -> Claviger_V1_BackupSettings {
        try await backupSettings(of: placement, .reportShares) {
            $0.presentShares = present.map { Data($0) }
            $0.missingShares = missing.map { Data($0) }
        }
    }

    /// What decides which files of a placement's backups may be removed.
    package func backupRetention(of placement: String) async throws(ClientError) -> Claviger_V1_BackupRetention {
        let request = Claviger_V1_BackupSettingsRequest.with { $0.placement = placement }
        let path = BackupMethod.describeBackupRetention.path
        return try await send(path, request, toLeaderOf: placement + "/", changesNothing: true)
    }

    /// Calls one node, or any holder of a placement.
    package func call<Response: Message>(
        _ method: BackupMethod, _ request: some Message, node: String?, placement: String, timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await callHolder(method, request, node: node, placement: placement, timeout: timeout)
    }

    /// These calls work through a whole placement, so an attempt may take most of `timeout`.
    func callHolder<Response: Message>(
        _ method: some PlacementMethod, _ request: some Message, node: String?, placement: String,
        mayHedge: Bool = false, isDryRun: Bool = false, timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await send(
            method.path, request,
            route: node.map { .node($0, placement: placement) } ?? .holders(placement: placement, isWrite: true),
            mayHedge: mayHedge, timeout: timeout, changesNothing: isDryRun || method.changesNothing,
            extraTime: .nanoseconds(timeout.nanoseconds / 2))
    }
}

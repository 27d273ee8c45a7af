import Audit
import Bytes
package import KeyModel
import KeyReplication

/// Who can open the backups of a placement, and which shares are out.
package struct BackupStatus: Sendable {
    package let settings: BackupSettings
    /// Those that somebody has not confirmed as wiped, the oldest first.
    package let escrows: [EpochEscrow]

    init(_ view: KeyView) {
        settings = view.backupSettings
        escrows = view.escrows.filter { $0.shares.contains { $0.confirmedAt == nil } }
            .sorted { ($0.lastBackupAt, $0.epoch) < ($1.lastBackupAt, $1.epoch) }
    }
}

extension KeyService {
    /// As a quorum confirms it. Custodians need no policy for that.
    package func backupStatus(of placement: String, in context: RequestContext) async throws(KMSError) -> BackupStatus {
        try await audited(.describeBackups, in: context) { record in
            let runtime = try await self.confirmed(placement, in: context, record: &record)
            try self.authorizeCustodian(.describeBackups, at: runtime, in: context, record: &record)
            return BackupStatus(runtime.view)
        }
    }

    /// Names who gets the shares of all later backups.
    package func setCustodians(
        _ custodians: [Custodian], required: UInt32, of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        try await manageBackups(
            of: placement, .setCustodians(custodians.sorted { $0.principal < $1.principal }, required: required),
            "custodians: \(required) of [\(custodians.map(\.principal).joined(separator: ", "))]", idempotencyKey,
            context)
    }

    /// Records the caller's word for the jurisdictions of a location, or without any takes it back.
    package func setDestination(
        _ location: String, jurisdictions: [String], of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        let effect = jurisdictions.isEmpty ? "removed" : "is under \(jurisdictions.joined(separator: ", "))"
        return try await manageBackups(
            of: placement, .setDestination(location, jurisdictions: jurisdictions.sorted()),
            "destination \(location) \(effect)", idempotencyKey, context)
    }

    /// Records that a custodian has no share of an epoch key any more: the caller, or one whom an operator vouches for.
    package func confirmShareWipe(
        of checkValue: [UInt8], by custodian: String?, of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        let name = custodian ?? context.principal
        return try await manageBackups(
            of: placement, .confirmWipe(checkValue: checkValue, custodian: name),
            "share of epoch key \(Hexadecimal.encode(checkValue.prefix(16))) wiped by \(name)", idempotencyKey, context)
    }

    private func manageBackups(
        of placement: String, _ command: BackupCommand, _ effect: String, _ idempotencyKey: [UInt8],
        _ context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        try await audited(.manageBackups, in: context) { record in
            let runtime = try await self.confirmed(placement, in: context, record: &record)
            if case .confirmWipe(_, context.principal) = command {
                try self.authorizeCustodian(.manageBackups, at: runtime, in: context, record: &record)
            } else {
                let target = AccessTarget(placement: runtime.name)
                try self.authorize(.manageBackups, target, at: runtime, in: context, record: &record)
            }
            record.effect = effect
            _ = try await self.change(.backup(command), at: runtime, idempotencyKey, context, &record)
            return BackupStatus(runtime.view)
        }
    }

    /// A former custodian counts as long as a share is on record.
    private func authorizeCustodian(
        _ action: Action, at runtime: PlacementRuntime, in context: RequestContext, record: inout AuditRecord
    ) throws(KMSError) {
        let view = runtime.view
        if view.backupSettings.custodians.contains(where: { $0.principal == context.principal })
            || view.escrows.contains(where: { $0.shares.contains { $0.custodian == context.principal } })
        {
            (record.decision, record.rules) = (.allow, ["custodian"])
        } else {
            try authorize(action, AccessTarget(placement: runtime.name), at: runtime, in: context, record: &record)
        }
    }
}

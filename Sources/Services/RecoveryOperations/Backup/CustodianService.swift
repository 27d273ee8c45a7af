import Audit
import Bytes
package import KeyModel
import KeyReplication

extension KeyService {
    /// As many as the status lists.
    private static let mostReportedShares = 1000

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

    /// Records which of the caller's own shares they found whole, and which not, by the check values of the epoch keys.
    package func reportShares(
        present: [[UInt8]], missing: [[UInt8]], of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        guard present.count + missing.count <= Self.mostReportedShares,
            (present + missing).allSatisfy({ $0.count == 16 }), Set(present).isDisjoint(with: missing)
        else {
            throw KMSError(
                .invalidRequest,
                "a report names at most \(Self.mostReportedShares) check values of 16 bytes, each as present or missing"
            )
        }
        return try await manageBackups(
            of: placement, .reportShares(present: present, missing: missing),
            "shares reported: \(present.count) present, \(missing.count) missing", idempotencyKey, context)
    }

    /// Has the nodes expect a backup every `interval` milliseconds, before any has succeeded.
    package func declareBackupInterval(
        _ interval: Int64, of placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        // Withdrawing a schedule silences its alert, which the right to make backups must not allow.
        let action: Action = interval == 0 ? .manageBackups : .createBackup
        return try await audited(action, in: context) { record in
            let runtime = try await self.administered(placement, action, in: context, record: &record)
            if interval == 0 { try FeatureLevel.require(FeatureLevel.safeRestores, inForce: runtime.view.featureLevel) }
            record.effect = interval == 0 ? "no backups are expected" : "backups are expected every \(interval) ms"
            if runtime.view.backupSettings.interval != interval {
                let command = BackupCommand.completeBackup(issuedAt: 0, interval: interval)
                _ = try await self.change(.backup(command), at: runtime, idempotencyKey, context, &record)
            }
            // The right to make backups is none to read their settings.
            var settings = BackupSettings()
            settings.interval = interval
            return BackupStatus(settings, escrows: [], featureLevel: runtime.view.featureLevel)
        }
    }

    /// As a quorum confirms it, for whoever may make backups.
    package func backupRetention(of placement: String, in context: RequestContext) async throws(KMSError)
        -> BackupRetention
    {
        try await audited(.createBackup, in: context) { record in
            let runtime = try await self.administered(placement, .createBackup, in: context, record: &record)
            record.effect = "retention of backups read"
            return BackupRetention(runtime.view.image(), cluster: self.clusterID, now: self.wallClock())
        }
    }

    private func manageBackups(
        of placement: String, _ command: BackupCommand, _ effect: String, _ idempotencyKey: [UInt8],
        _ context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        try await audited(.manageBackups, in: context) { record in
            let runtime = try await self.confirmed(placement, in: context, record: &record)
            let isOfOwnShares =
                switch command {
                case .confirmWipe(_, context.principal), .reportShares: true
                default: false
                }
            if isOfOwnShares {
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

    private func authorizeCustodian(
        _ action: Action, at runtime: PlacementRuntime, in context: RequestContext, record: inout AuditRecord
    ) throws(KMSError) {
        if let role = role(of: context.principal, for: .describeBackups, at: runtime) {
            record.decision = .allow
            record.rules = [role]
        } else {
            try authorize(action, AccessTarget(placement: runtime.name), at: runtime, in: context, record: &record)
        }
    }
}

import Audit
import Bytes
package import KeyModel
import KeyReplication
package import ServiceCore

/// Keeps the settings of backups: their custodians, destinations and interval, and the state of shares.
package struct CustodianService: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// As many as the status lists.
    private static let maximumReportedShares = 1000

    /// As a quorum confirms it. Custodians need no policy for that.
    package func backupStatus(of placement: String, in context: RequestContext) async throws(KMSError) -> BackupStatus {
        try await core.serve(.describeBackups, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            try core.authorizeRoleOrPolicy(roleFor: .describeBackups, call: &call)
            return BackupStatus(runtime.view, in: core.directory.state)
        }
    }

    /// Names who gets the shares of all later backups.
    package func setCustodians(
        _ custodians: [Custodian], required: UInt32, of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        try await manageBackups(
            of: placement, by: .setCustodians(custodians.sorted { $0.principal < $1.principal }, required: required),
            effect: .custodiansSet(required: required, members: custodians.map(\.principal)),
            idempotencyKey: idempotencyKey, in: context)
    }

    /// Records the caller's word for the jurisdictions of a location, or without any takes it back.
    package func setDestination(
        _ location: String, jurisdictions: [String], of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        let effect: BackupEffect =
            jurisdictions.isEmpty
            ? .destinationRemoved(location: location)
            : .destinationSet(location: location, jurisdictions: jurisdictions)
        return try await manageBackups(
            of: placement, by: .setDestination(location, jurisdictions: jurisdictions.sorted()),
            effect: effect, idempotencyKey: idempotencyKey, in: context)
    }

    /// Records that a custodian has no share of an epoch key any more: the caller, or one whom an operator vouches for.
    package func confirmShareWipe(
        of checkValue: [UInt8], by custodian: String?, of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        let name = custodian ?? context.principal
        return try await manageBackups(
            of: placement, by: .confirmWipe(checkValue: checkValue, custodian: name),
            effect: .shareWiped(checkValue: Array(checkValue.prefix(16)), custodian: name),
            idempotencyKey: idempotencyKey, in: context)
    }

    /// Records which of the caller's own shares they found whole, and which not, by the check values of the epoch keys.
    package func reportShares(
        present: [[UInt8]], missing: [[UInt8]], of placement: String, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        guard present.count + missing.count <= Self.maximumReportedShares,
            (present + missing).allSatisfy({ $0.count == 16 }), Set(present).isDisjoint(with: missing)
        else {
            throw KMSError(
                .invalidRequest,
                "a report names at most \(Self.maximumReportedShares) check values of 16 bytes, each as present or "
                    + "missing"
            )
        }
        return try await manageBackups(
            of: placement, by: .reportShares(present: present, missing: missing),
            effect: .sharesReported(present: present.count, missing: missing.count),
            idempotencyKey: idempotencyKey, in: context)
    }

    /// Has the nodes expect a backup every `interval` milliseconds, before any has succeeded.
    package func declareBackupInterval(
        _ interval: Int64, of placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        // Withdrawing a schedule silences its alert, which the right to make backups must not allow.
        let action: Action = interval == 0 ? .manageBackups : .createBackup
        return try await core.serve(action, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            if interval == 0 { try FeatureLevel.require(FeatureLevel.safeRestores, inForce: runtime.view.featureLevel) }
            call.record.effect = .backup(.expected(everyMilliseconds: interval))
            if runtime.view.backupSettings.interval != interval {
                let command = BackupCommand.completeBackup(issuedAt: 0, interval: interval)
                try await core.proposer.propose(.backup(command), idempotencyKey: idempotencyKey, call: &call)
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
        try await core.serve(.createBackup, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            call.record.effect = .read(.shown(.backupRetention))
            return BackupRetention(
                runtime.view.image(), cluster: core.clusterID, copyMark: core.directory.state.cluster?.copyMark,
                now: core.wallClock())
        }
    }

    private func manageBackups(
        of placement: String, by command: BackupCommand, effect: BackupEffect, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        try await core.serve(.manageBackups, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            let isOfOwnShares =
                switch command {
                case .confirmWipe(_, context.principal), .reportShares: true
                default: false
                }
            if isOfOwnShares {
                try core.authorizeRoleOrPolicy(roleFor: .describeBackups, call: &call)
            } else {
                let target = AccessTarget(placement: runtime.name)
                try core.authorize(target, call: &call)
            }
            call.record.effect = .backup(effect)
            try await core.proposer.propose(.backup(command), idempotencyKey: idempotencyKey, call: &call)
            return BackupStatus(runtime.view, in: core.directory.state)
        }
    }

}

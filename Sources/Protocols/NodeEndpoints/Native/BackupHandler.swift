import Bytes
import ClientAPI
import FoundationEssentials
package import KeyModel
package import NIOCore
package import RecoveryOperations
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves backups and their settings.
package struct BackupHandler: NativeHandler {
    package let methods = BackupMethod.allCases.map(\.path)
    private let backups: BackupService
    private let custodians: CustodianService
    private let node: String

    package init(backups: BackupService, custodians: CustodianService, node: String) {
        self.backups = backups
        self.custodians = custodians
        self.node = node
    }

    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 16) }
    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = BackupMethod.allCases[call.methodIndex]
        return try encode(await answer(method, call, in: call.context()))
    }

    private func answer(
        _ method: BackupMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any SwiftProtobuf.Message {
        switch method {
        case .describeBackups, .setCustodians, .setDestination, .confirmShareWipe, .reportShares,
            .declareBackupInterval:
            return try await settings(method, decode(call), in: context).message
        case .describeBackupRetention:
            let request: Claviger_V1_BackupSettingsRequest = try decode(call)
            return try await custodians.backupRetention(of: request.placement, in: context).message
        case .beginBackup:
            let plan = try await begin(decode(call), in: context)
            return Claviger_V1_BackupSession.with {
                $0.session = Data(plan.session)
                $0.node = node
                $0.manifest = Data(plan.manifest)
                $0.shares = plan.shares.map { Data($0) }
                $0.resources = Claviger_V1_ResourceCount.list(plan.resources)
            }
        case .readChunk:
            let request: Claviger_V1_ChunkRequest = try decode(call)
            let chunk = try await backups.chunk(Int(request.number), of: Array(request.session), in: context)
            return Claviger_V1_ChunkResponse.with { $0.chunk = Data(chunk) }
        case .finishBackup:
            let request: Claviger_V1_FinishBackupRequest = try decode(call)
            try await backups.finish(Array(request.session), interval: request.intervalMs, in: context)
            return Claviger_V1_ChunkResponse()
        }
    }

    private func begin(
        _ request: Claviger_V1_BeginBackupRequest, in context: RequestContext
    ) async throws(KMSError) -> BackupService.Plan {
        guard request.session.isEmpty else {
            return try await backups.continueListing(Array(request.session), step: BackupService.step, in: context)
        }
        return try await backups.begin(
            request.placement, to: request.location, shares: request.sharesLocation,
            manifestFormat: Int(request.manifestFormat), step: request.inSteps ? BackupService.step : nil, in: context)
    }

    private func settings(
        _ method: BackupMethod, _ request: Claviger_V1_BackupSettingsRequest, in context: RequestContext
    ) async throws(KMSError) -> BackupStatus {
        let placement = request.placement
        let key = Array(request.idempotencyKey)
        switch method {
        case .setCustodians:
            let named = request.custodians.map {
                Custodian(principal: $0.principal, publicKey: Array($0.publicKey))
            }
            return try await custodians.setCustodians(
                named, required: request.threshold, of: placement, idempotencyKey: key, in: context)
        case .setDestination:
            return try await custodians.setDestination(
                request.location, jurisdictions: request.jurisdictions, of: placement, idempotencyKey: key, in: context)
        case .confirmShareWipe:
            return try await custodians.confirmShareWipe(
                of: Array(request.checkValue), by: request.custodian.isEmpty ? nil : request.custodian, of: placement,
                idempotencyKey: key, in: context)
        case .reportShares:
            return try await custodians.reportShares(
                present: request.presentShares.map { Array($0) }, missing: request.missingShares.map { Array($0) },
                of: placement, idempotencyKey: key, in: context)
        case .declareBackupInterval:
            return try await custodians.declareBackupInterval(
                request.intervalMs, of: placement, idempotencyKey: key, in: context)
        default: return try await custodians.backupStatus(of: placement, in: context)
        }
    }
}

extension BackupStatus {
    fileprivate var message: Claviger_V1_BackupSettings {
        var message = Claviger_V1_BackupSettings()
        message.custodians = settings.custodians.map { custodian in
            .with {
                $0.principal = custodian.principal
                $0.publicKey = Data(custodian.publicKey)
            }
        }
        message.destinations = settings.destinations.map { place in
            .with {
                $0.location = place.location
                $0.jurisdictions = place.jurisdictions
                $0.signedBy = place.signedBy
                $0.signed = place.signedAt
            }
        }
        message.threshold = settings.required
        message.intervalMs = settings.interval
        message.lastBackup = settings.lastBackupAt
        message.isOrderedByHistory = newest != nil
        message.escrows = escrows.prefix(1000).map(entry(of:))
        return message
    }

    private func entry(of escrow: EpochEscrow) -> Claviger_V1_BackupSettings.Escrow {
        let held = escrow.shares.filter { $0.confirmedAt == nil }
        var message = Claviger_V1_BackupSettings.Escrow()
        message.epoch = escrow.epoch.rawValue
        message.checkValue = Data(escrow.checkValue)
        message.lastBackup = escrow.lastBackupAt
        message.wipeAfter = escrow.wipeAfter
        message.heldBy = held.map(\.custodian)
        message.isNeeded = isNeeded(escrow)
        message.opensSource = opensSource(escrow)
        message.opensNewest = newest?.epochKeys.contains(escrow.checkValue) ?? false
        message.reports = held.filter { $0.checkedAt > 0 }.map { share in
            .with {
                $0.custodian = share.custodian
                $0.checked = share.checkedAt
                $0.isMissing = share.isMissing
            }
        }
        return message
    }
}

extension BackupRetention {
    fileprivate var message: Claviger_V1_BackupRetention {
        var message = Claviger_V1_BackupRetention()
        message.clusterID = Hexadecimal.encode(cluster)
        message.retentionMs = retention
        message.now = now
        message.epochKeys = epochKeys.map { Data($0) }
        message.isBackupUnfinished = hasUnfinishedBackup
        message.copyMark = copyMark ?? 0
        return message
    }
}

import ClientAPI
import Compliance
package import EpochOperations
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves states, rotation, destruction and turnover.
package struct LifecycleHandler: NativeHandler {
    package let methods = LifecycleMethod.allCases.map(\.path)
    private let service: LifecycleService
    private let turnover: TurnoverService

    package init(service: LifecycleService, turnover: TurnoverService) {
        self.service = service
        self.turnover = turnover
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = LifecycleMethod.allCases[call.methodIndex]
        return try encode(await answer(method, call))
    }

    private func answer(_ method: LifecycleMethod, _ call: UnaryCall) async throws(KMSError) -> any Message {
        let context = try call.context(token: [UInt8]())
        switch method {
        case .deactivateKey, .compromiseKey, .scheduleDestruction, .cancelDestruction, .destroyKey:
            return try await changeState(method, call)
        case .getReceipt: return try await receipt(decode(call), in: context)
        case .getKeyUsage:
            let request: Claviger_V1_GetKeyUsageRequest = try decode(call)
            return try await service.usage(of: request.name, in: context).message
        case .setKeyFloor: return try await setFloor(call)
        case .setAutoRotation: return try await setRotation(call)
        case .getAutoRotation:
            let request: Claviger_V1_GetAutoRotationRequest = try decode(call)
            let found = try await service.rotation(of: request.name, in: call.context(token: request.consistencyToken))
            return Claviger_V1_AutoRotation(found.policy, isInherited: found.isInherited)
        case .setCachePolicy: return try await setCaching(call)
        case .getCachePolicy:
            let request: Claviger_V1_GetCachePolicyRequest = try decode(call)
            return try await service.caching(of: request.name, in: call.context(token: request.consistencyToken))
                .message
        case .describeEpochs:
            let request: Claviger_V1_DescribeEpochsRequest = try decode(call)
            return try await turnover.turnoverStatus(of: request.placement, in: context).message
        case .requestTurnover:
            let request: Claviger_V1_RequestTurnoverRequest = try decode(call)
            return try await turnover.requestTurnover(
                of: request.placement, tenantKeys: request.tenantKeys, idempotencyKey: Array(request.idempotencyKey),
                in: context
            ).message
        case .configureTurnover:
            let request: Claviger_V1_ConfigureTurnoverRequest = try decode(call)
            return try await turnover.configureTurnover(
                of: request.placement, epochPeriod: request.hasEpochPeriodMs ? request.epochPeriodMs : nil,
                backupRetention: request.hasBackupRetentionMs ? request.backupRetentionMs : nil,
                auditRetention: request.hasAuditRetentionMs ? request.auditRetentionMs : nil,
                idempotencyKey: Array(request.idempotencyKey), in: context
            ).message
        case .attestWipe:
            let request: Claviger_V1_AttestWipeRequest = try decode(call)
            return try await turnover.attestWipe(
                of: request.node, incarnation: request.incarnation, in: request.placement,
                idempotencyKey: Array(request.idempotencyKey), in: context
            ).message
        }
    }

    private func changeState(
        _ method: LifecycleMethod, _ call: UnaryCall
    ) async throws(KMSError) -> Claviger_V1_KeyResponse {
        let request: Claviger_V1_KeyStateRequest = try decode(call)
        // Whoever gives DestroyKey a number of days does not mean now.
        guard method == .scheduleDestruction || !request.hasDays else {
            throw KMSError(.invalidRequest, "only ScheduleDestruction accepts days")
        }
        let days = request.hasDays ? Int64(request.days) : Destruction.defaultWaitingDays
        guard Destruction.waitingDays.contains(days) else {
            throw KMSError(.invalidRequest, "the waiting period is 7 to 90 days")
        }
        guard request.reason.utf8.count <= 128 else {
            throw KMSError(.invalidRequest, "a reason has at most 128 bytes")
        }
        guard !request.evenIfCached || method == .scheduleDestruction || method == .destroyKey else {
            throw KMSError(.invalidRequest, "only a floor or a destruction accepts even_if_cached")
        }
        let change: LifecycleCommand.StateChange =
            switch method {
            case .deactivateKey: .deactivate
            case .compromiseKey: .compromise
            case .scheduleDestruction:
                .scheduleDestruction(wait: days * Milliseconds.day, evenIfUsed: request.evenIfUsed)
            case .destroyKey: .destroy(evenIfUsed: request.evenIfUsed)
            default: .cancelDestruction
            }
        let context = try call.context(token: request.consistencyToken)
        let written = try await service.changeState(
            of: request.name, version: request.hasVersion ? KeyVersionNumber(request.version) : nil, change,
            reason: request.reason, overriding: request.overrideClusters, evenIfCached: request.evenIfCached,
            expected: request.expectedGeneration, idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = written.message.adding(service.clusterRecords(of: written.value, in: context))
        if let outlook = service.cacheOutlook(of: written.value) { reply.caching = outlook.message }
        // A key that comes back may have lost its Name.
        if method == .cancelDestruction { reply.kmipObjects = written.value.objectMessages }
        return reply
    }

    private func receipt(
        _ request: Claviger_V1_GetReceiptRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_Receipt {
        let found = try await service.receipt(
            for: request.name, version: request.hasVersion ? KeyVersionNumber(request.version) : nil, in: context)
        let key = found.key
        let version = found.version
        let receipt = found.progress
        var reply = Claviger_V1_Receipt()
        reply.outsideCopies = found.outsideCopies
        reply.name = key.name.description
        reply.keyID = .init(key.id.bytes)
        reply.version = version.number.rawValue
        reply.unusableSince = receipt.unusableSince ?? 0
        reply.destroyAfter = found.destroyAfter ?? 0
        reply.destroyed = receipt.destruction.destroyedAt ?? 0
        reply.goneFromStoresSince = receipt.goneFromStores ?? 0
        reply.goneFromBackupsFrom = receipt.goneFromBackups ?? 0
        reply.destroyedBeforeRestore = version.returned?.destroyedAt ?? 0
        reply.broughtBack = version.returned?.restoredAt ?? 0
        reply.holders = receipt.holders.map(\.message)
        reply.custodians = receipt.custodians.map(\.receiptMessage)
        reply.partners = found.deliveries.lines.map(\.message)
        reply.unusableHereSince = receipt.destruction.unusableSince
        reply.goneFromOwnStoresSince = receipt.goneFromOwnStores ?? 0
        reply.goneFromOwnBackupsFrom = receipt.goneFromOwnBackups ?? 0
        reply.longestCacheAgeMs = found.caches?.longestAge ?? 0
        reply.cachesServeUntil = found.cachesServeUntil ?? 0
        reply.madeAs = version.madeAs?.rawValue ?? 0
        reply.otherVersions = found.otherVersions.map(\.rawValue)
        return reply
    }

    private func setFloor(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_SetKeyFloorResponse {
        let request: Claviger_V1_SetKeyFloorRequest = try decode(call)
        let (written, survey) = try await service.setFloor(
            KeyVersionNumber(request.version), of: request.name, isDryRun: request.dryRun,
            overriding: request.overrideClusters, evenIfCached: request.evenIfCached,
            expected: request.expectedGeneration,
            idempotencyKey: Array(request.idempotencyKey),
            in: call.context(token: request.consistencyToken))
        return .with {
            $0.key = (written?.value ?? survey.key).message
            $0.hit = survey.message
            if let outlook = service.cacheOutlook(of: survey.key) { $0.caching = outlook.message }
            $0.consistencyToken = .init(written?.token.encoded ?? [])
        }
    }

    private func setRotation(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_AutoRotation {
        let request: Claviger_V1_SetAutoRotationRequest = try decode(call)
        let wanted = request.rotation
        let policy = RotationPolicy(age: wanted.ageMs, uses: wanted.uses, bytes: wanted.bytes)
        guard !wanted.inherited || policy == RotationPolicy() else {
            throw KMSError(.invalidRequest, "a key that inherits its rotation bounds cannot also have its own")
        }
        let written = try await service.setRotation(
            wanted.inherited ? nil : policy, of: request.name, idempotencyKey: Array(request.idempotencyKey),
            in: call.context(token: request.consistencyToken))
        var reply = Claviger_V1_AutoRotation(written.value, isInherited: wanted.inherited)
        reply.consistencyToken = .init(written.token.encoded)
        return reply
    }

    private func setCaching(_ call: UnaryCall) async throws(KMSError) -> Claviger_V1_CachePolicy {
        let request: Claviger_V1_SetCachePolicyRequest = try decode(call)
        let wanted = request.policy
        let policy = CachePolicy(maxAge: wanted.maxAgeMs, maxMessages: wanted.maxMessages)
        guard !wanted.inherited || policy == .off else {
            throw KMSError(.invalidRequest, "a key that inherits its cache policy cannot also have its own bounds")
        }
        guard policy.isWellFormed else { throw KMSError(Refusal(.cacheAgeOutOfRange)) }
        let written = try await service.setCaching(
            wanted.inherited ? nil : policy, of: request.name, idempotencyKey: Array(request.idempotencyKey),
            in: call.context(token: request.consistencyToken))
        var reply = written.value.message
        reply.consistencyToken = .init(written.token.encoded)
        return reply
    }
}

extension Claviger_V1_AutoRotation {
    fileprivate init(_ policy: RotationPolicy, isInherited: Bool) {
        self.init()
        ageMs = policy.age
        uses = policy.uses
        bytes = policy.bytes
        inherited = isInherited
    }
}

extension VersionReceipt {
    fileprivate var outsideCopies: Claviger_V1_OutsideCopies {
        var message = Claviger_V1_OutsideCopies()
        message.importedAt = importedAt ?? 0
        message.exported = exports.answer.rawValue
        message.exportCount = exports.history.count
        message.exportSummary = exports.summary
        message.complete = exports.isComplete
        message.releasable = key.isReleasable
        message.released = releaseAnswer.rawValue
        message.releases = releases.map(\.releaseMessage)
        message.published = deliveries.answer.rawValue
        message.publicationSummary = deliveries.summary
        message.copyFrom = key.origin?.partner ?? ""
        message.copyOf = key.origin?.source.description ?? ""
        message.exports = exports.history.listed.map { export in
            var row = Claviger_V1_OutsideCopies.Export()
            row.exportedAt = export.exportedAt
            row.requester = export.requester
            row.recipient = Data(export.recipient)
            row.approval = Data(export.approval)
            return row
        }
        return message
    }
}

extension DeliveryEvidence.Line {
    fileprivate var message: Claviger_V1_Receipt.Partner {
        .with {
            $0.name = delivery.partner
            $0.trustDomain = publication?.site.trustDomain ?? ""
            $0.delivered = delivery.deliveredAt
            $0.assumed = delivery.isAssumed
            $0.leaseEnds = publication?.lease?.date ?? 0
            $0.unusableSince = delivery.unusableSince ?? 0
            $0.unusableByLease = delivery.isUnusableByLease
            $0.goneFromStoresSince = delivery.wipe.goneFromStores ?? 0
            $0.goneFromBackupsFrom = delivery.wipe.goneFromBackups ?? 0
            $0.attestedBy = delivery.attestedBy
        }
    }
}

extension Wipe {
    var message: Claviger_V1_WipeConfirmation {
        .with {
            $0.node = node
            $0.incarnation = incarnation
            $0.region = region
            $0.confirmed = confirmedAt ?? 0
            $0.attestedBy = attestedBy
        }
    }
}

extension UsageSurvey {
    fileprivate var message: Claviger_V1_KeyUsage {
        var message = Claviger_V1_KeyUsage()
        message.silentHolders = silent + silentPartners.map { "partner/\($0)" }
        message.clusterRecords = clusters.map(\.message)
        message.callers = usage.callers.map { caller in
            .with {
                $0.version = caller.version.rawValue
                $0.lastUsed = caller.lastUsed
                $0.lastReleased = caller.lastReleased
                $0.principal = caller.principal
                $0.region = caller.region
            }
        }
        message.totals = usage.totals.map { total in
            .with {
                $0.version = total.version.rawValue
                $0.uses = total.uses
                $0.bytes = total.bytes
            }
        }
        return message
    }
}

extension TurnoverStatus {
    fileprivate var message: Claviger_V1_Epochs {
        var message = Claviger_V1_Epochs()
        message.complete = isComplete
        message.epochPeriodMs = record.settings.epochPeriod
        message.backupRetentionMs = record.settings.backupRetention
        message.auditRetentionMs = auditRetention
        message.formerHolders = record.formerHolders.map(\.wipe.message)
        message.epochs = epochs.map { epoch in
            var row = Claviger_V1_Epochs.Epoch()
            row.number = epoch.number.rawValue
            row.activated = epoch.activatedAt ?? 0
            row.tenantKeys = epoch.tenantKeys
            row.waitsFor = awaited(by: epoch)
            row.phase =
                switch epoch.state {
                case .pending: "distributing"
                case .active: !epoch.isSuperseded ? "current" : epoch.isNeeded ? "rewrapping" : "confirming"
                case .retired: "wiping"
                }
            return row
        }
        return message
    }
}

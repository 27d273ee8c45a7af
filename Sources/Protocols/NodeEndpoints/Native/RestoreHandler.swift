import ClientAPI
import FederationOperations
import FoundationEssentials
import HistoryMessages
package import KeyModel
package import NIOCore
package import RecoveryOperations
import ServiceCore
package import Serving
import SwiftProtobuf
package import UnaryGRPC

/// Serves restores.
package struct RestoreHandler: NativeHandler {
    package let methods = RestoreMethod.allCases.map(\.path)
    private let restores: RestoreService
    private let admission: CertificateAdmission
    private let node: String

    package init(restores: RestoreService, admission: CertificateAdmission, node: String) {
        self.restores = restores
        self.admission = admission
        self.node = node
    }

    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 16) }
    package func exemptions(of method: String) -> ServedOperation.Exemptions { .drill }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let method = RestoreMethod.allCases[call.methodIndex]
        return try encode(await answer(method, call, in: call.context()))
    }

    private func answer(
        _ method: RestoreMethod, _ call: UnaryCall, in context: RequestContext
    ) async throws(KMSError) -> any SwiftProtobuf.Message {
        switch method {
        case .getReleaseKey:
            let key = try restores.releaseKey(for: (decode(call) as Claviger_V1_BackupSettingsRequest).placement)
            return Claviger_V1_ReleaseKey.with { $0.publicKey = Data(key) }
        case .beginRestore:
            let request: Claviger_V1_BeginRestoreRequest = try decode(call)
            let started = try await restores.begin(
                Array(request.manifest), shares: request.shares.map(Array.init),
                options: RestoreOptions(request.rehearsal ? .drill : .real, reach: admission.reach(of: call)),
                in: context)
            return Claviger_V1_BackupSession.with {
                $0.session = Data(started.session)
                $0.node = node
            }
        case .writeChunk:
            let request: Claviger_V1_ChunkRequest = try decode(call)
            try await restores.take(
                Array(request.chunk), as: Int(request.number), of: Array(request.session), in: context)
            return Claviger_V1_ChunkResponse()
        case .finishRestore:
            let request: Claviger_V1_FinishBackupRequest = try decode(call)
            return try await restores.finish(Array(request.session), in: context).message
        case .startRestore:
            let request: Claviger_V1_StartRestoreRequest = try decode(call)
            var reply = message(of: try await start(request, reach: admission.reach(of: call), in: context))
            reply.asCopy = request.asCopy
            return reply
        case .startPartialRestore: return message(of: try await startPartial(decode(call), in: context))
        case .writePartialChunk:
            let request: Claviger_V1_PartialChunkRequest = try decode(call)
            let restored = try await restores.takePartial(
                Array(request.chunk), as: Int(request.number), of: Array(request.session), in: context)
            return restored.message
        case .describeRestore: return try await advance(call, in: context) { _ in .describe }
        case .abandonRestore: return try await advance(call, in: context) { _ in .abandon }
        case .repeatChanges: return try await advance(call, in: context) { .redo($0.changes, holds: $0.hold) }
        case .finishRedo: return try await advance(call, in: context) { _ in .finishRedo }
        case .openPlacement: return try await advance(call, in: context) { _ in .open }
        case .forgoRestore: return try await advance(call, in: context) { _ in .forgo }
        case .startEmpty:
            let request: Claviger_V1_RestoreStageRequest = try decode(call)
            return try await restores.startEmpty(request.placement, in: context).message
        }
    }

    private func start(
        _ request: Claviger_V1_StartRestoreRequest, reach: @escaping RevocationReachOf, in context: RequestContext
    ) async throws(KMSError) -> StartedRestore {
        guard request.tenant.isEmpty, request.key.isEmpty, request.changes.isEmpty else {
            throw KMSError(.invalidRequest, "only StartPartialRestore accepts a tenant, a key or changes")
        }
        var options = RestoreOptions(request.rehearsal ? .rehearsal : .real, reach: reach)
        options.skippedRevocations = request.skipRevocations
        options.skippedPolicies = request.skipPolicies
        options.opening = Restoration.Opening(redoes: request.redo, holds: request.hold)
        options.replaces = request.replace
        options.givesWay = request.giveWay
        options.generation = request.generation
        options.asCopy = request.asCopy
        guard request.remnant.isEmpty else {
            guard let name = SourceName(request.remnant), name.isRemnant, request.manifest.isEmpty else {
                throw KMSError(.invalidRequest, "a remnant is named NODE/ID, and comes without a manifest")
            }
            // No rule compares a survivor's rows with a remnant's, so they always give way.
            options.givesWay = true
            return try await restores.begin(
                remnant: name, of: request.placement, votes: request.approvals.map(\.vote), options: options,
                in: context)
        }
        return try await restores.begin(
            Array(request.manifest), shares: request.shares.map(Array.init), options: options, in: context)
    }

    private func startPartial(
        _ request: Claviger_V1_StartRestoreRequest, in context: RequestContext
    ) async throws(KMSError) -> StartedRestore {
        guard !request.redo, !request.hold, !request.replace else {
            throw KMSError(.invalidRequest, "only StartRestore accepts redo, hold and replace")
        }
        guard !request.asCopy else { throw KMSError(.invalidRequest, "only StartRestore accepts as_copy") }
        return try await restores.beginPartial(
            Array(request.manifest), shares: request.shares.map(Array.init), tenant: request.tenant, key: request.key,
            changes: request.changes, isRehearsal: request.rehearsal, in: context)
    }

    private func message(of started: StartedRestore) -> Claviger_V1_StartRestoreResponse {
        var reply = Claviger_V1_StartRestoreResponse()
        reply.session = Data(started.session)
        reply.node = node
        reply.missingApprovals = started.missingApprovals
        reply.chunks = UInt32(started.chunks)
        if let request = started.remnantRequest { reply.remnantRequest = request }
        return reply
    }

    private func advance(
        _ call: UnaryCall, in context: RequestContext, by step: (Claviger_V1_RestoreStageRequest) -> StageRequest
    ) async throws(KMSError) -> Claviger_V1_RestoreState {
        let request: Claviger_V1_RestoreStageRequest = try decode(call)
        return try await restores.advance(
            request.placement, by: step(request), attempt: request.attempt,
            idempotencyKey: Array(request.idempotencyKey), in: context
        ).message
    }
}

extension RestoreState {
    fileprivate var message: Claviger_V1_RestoreState {
        var reply = Claviger_V1_RestoreState()
        reply.stage = record.stageName
        reply.keys = UInt64(keys)
        reply.resources = Claviger_V1_ResourceCount.list(resources)
        reply.backup = record.restoring
        reply.abandonRefusal = abandonRefusal?.nativeMessage ?? ""
        reply.skippedChanges = skipped.map(\.text)
        reply.mayLackRevocations = record.mode.mayLackRevocations
        guard let restoration = record.restoration else { return reply }
        reply.attempt = restoration.attempt
        reply.holds = restoration.holds
        reply.backup = restoration.origin.backup
        reply.group = restoration.origin.group
        reply.generation = restoration.origin.position.generation
        reply.term = restoration.origin.position.term
        reply.index = restoration.origin.position.index
        reply.time = restoration.origin.time
        return reply
    }
}

extension RestoredKey {
    fileprivate var message: Claviger_V1_RestoredKeys.Key {
        var row = Claviger_V1_RestoredKeys.Key()
        row.name = name.description
        row.added = added.map(\.rawValue)
        row.returned = returned.map(\.rawValue)
        row.goneForGood = goneForGood.map(\.rawValue)
        row.differing = differing.map(\.rawValue)
        row.present = present.map(\.rawValue)
        row.grants = UInt32(grants)
        row.omittedGrants = UInt32(omittedGrants)
        return row
    }
}

extension FinishedRestore {
    fileprivate var message: Claviger_V1_RestoreResult {
        var reply = Claviger_V1_RestoreResult()
        reply.versionsOpened = UInt64(versions)
        reply.resources = Claviger_V1_ResourceCount.list(resources)
        if let protections {
            reply.protections.approvers = protections.approvers.members.map(\.principal)
            reply.protections.requiredApprovals = protections.approvers.required
            reply.protections.auditRetentionMs = protections.auditRetention
        }
        guard let federation else { return reply }
        reply.federation.revocations = federation.revocations.map(\.subject)
        reply.federation.installsPolicies = federation.installsPolicies
        reply.federation.topology = federation.topology
        if federation.trail.root != nil { reply.federation.trail = federation.trail.message }
        reply.federation.time = federation.time
        reply.federation.isOfOtherFederation = federation.isOfOtherFederation
        reply.federation.isCopy = federation.isCopy
        reply.federation.policies = federation.policies.map { policy in
            .with {
                $0.name = policy.name
                $0.statements = policy.statements.map(\.line)
            }
        }
        return reply
    }
}

extension RestoredChunk {
    fileprivate var message: Claviger_V1_RestoredKeys {
        var reply = Claviger_V1_RestoredKeys()
        reply.keys = keys.map(\.message)
        reply.resources = resources.map { resource in
            var row = Claviger_V1_RestoredKeys.Resource()
            row.kind = resource.kind
            row.name = resource.path
            row.added = resource.isAdded
            row.obstacle = resource.obstacle ?? ""
            return row
        }
        return reply
    }
}

extension Claviger_V1_ResourceCount {
    /// In the order of the names of their kinds.
    static func list(_ counts: [String: Int]) -> [Claviger_V1_ResourceCount] {
        counts.keys.sorted().map { kind in
            var row = Claviger_V1_ResourceCount()
            row.kind = kind
            row.count = UInt64(counts[kind] ?? 0)
            return row
        }
    }
}

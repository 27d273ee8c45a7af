import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft

/// Puts commands into the logs of placements and of the directory.
///
/// A command is proposed until it has one outcome or the time is up. Its idempotency key gives it that one outcome
/// however often it stands in the log. Every function throws the state machine's refusal.
package struct Proposer: Sendable {
    let core: NodeCore

    /// Proposes a caller's command to the placement that the call was admitted to. The entry carries the call's record,
    /// so that one sync of the log makes both durable. An `expectedGeneration` of zero stands for any. Only a command
    /// that may stand in the log twice can do without `idempotency`.
    package func propose(
        _ body: KeyCommand.Body, idempotency: Idempotency?, expectedGeneration: UInt64 = 0,
        overriding clusters: [String] = [], evenIfCached: Bool = false, call: inout Call
    ) async throws(KMSError) -> Written<CommandOutcome> {
        let entry = try entry(
            body, idempotency: idempotency, expectedGeneration: expectedGeneration, overriding: clusters,
            evenIfCached: evenIfCached, call: &call)
        let applied = try await core.cluster.submit(entry.payload, to: entry.group, deadline: call.context.deadline)
        return try entry.outcome(applied, call: &call)
    }

    /// As above for a command that stands for its request, and so must have no random part. Such commands exist from
    /// feature level `keyLifecycle` on. An empty `idempotencyKey` stands for a fresh one.
    @discardableResult
    package func propose(
        _ body: KeyCommand.Body, idempotencyKey: [UInt8], expectedGeneration: UInt64 = 0,
        overriding clusters: [String] = [], evenIfCached: Bool = false, call: inout Call
    ) async throws(KMSError) -> Written<CommandOutcome> {
        let level = clusters.isEmpty ? FeatureLevel.keyLifecycle : FeatureLevel.clusterRecords
        try await core.requireFeatureLevel(level, at: call.admittedPlacement(), in: call.context)
        var request = KeyCommand(body, header: CommandHeader(proposedAt: 0, principal: ""))
        request.header.overriddenClusters = clusters
        request.header.evenIfCached = evenIfCached
        return try await propose(
            body, idempotency: try idempotency(idempotencyKey, request: KeyCommandCodec.encode(request)),
            expectedGeneration: expectedGeneration, overriding: clusters, evenIfCached: evenIfCached, call: &call)
    }

    /// The entry of a caller's command, with the call's record where the group and the audit log allow it.
    package func entry(
        _ body: KeyCommand.Body, idempotency: Idempotency?, expectedGeneration: UInt64 = 0,
        overriding clusters: [String] = [], evenIfCached: Bool = false, call: inout Call
    ) throws(KMSError) -> CommandEntry {
        let runtime = try call.admittedPlacement()
        guard !call.context.isDryRun else { throw KMSError(.internalError, "a dry run tried to make a change") }
        var header = CommandHeader(
            proposedAt: core.wallClock(), principal: call.context.principal, idempotency: idempotency,
            expectedGeneration: expectedGeneration)
        header.overriddenClusters = clusters
        // Below that level no key has caches to disregard, and a replica may not know the field.
        header.evenIfCached = evenIfCached && runtime.view.featureLevel >= FeatureLevel.cachedDataKeys
        if body.keyName != nil, runtime.view.featureLevel >= FeatureLevel.transitKeys {
            header.expectedKey = KeyID(call.record.keyID)
        }
        call.recordState = .unwritten
        call.record.change = nil
        call.record.mark = nil
        call.record.notes = (call.resolvedName.map { [$0.note] } ?? []) + body.auditNotes
        let holdersWriteRecords = core.changes != nil && runtime.view.featureLevel >= FeatureLevel.keyLifecycle
        // While the audit log fails, the call has to write its own record, and is refused like all others.
        if holdersWriteRecords, !core.audit.statistics.isFailing {
            call.record.latencyNanoseconds = monotonicNow() &- call.context.receivedAt
            header.auditRecord = call.record.carried
        }
        return CommandEntry(body, header: header, at: runtime, in: core.directory.state.cluster?.provenance)
    }

    /// Proposes a caller's command that may stand in the log twice, and so needs no idempotency record.
    package func proposeRepeatable(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {
        let header = CommandHeader(proposedAt: core.wallClock(), principal: context.principal)
        try await propose(KeyCommand(body, header: header), at: runtime, deadline: context.deadline)
    }

    /// As above for several commands, which share the waits for the log. They enter it in their order unless the leader
    /// changes. Throws the first failure.
    package func proposeRepeatable(
        all bodies: [KeyCommand.Body], at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {
        let header = CommandHeader(proposedAt: core.wallClock(), principal: context.principal)
        let payloads = bodies.map { KeyCommandCodec.encode(KeyCommand($0, header: header)) }
        for result in await core.cluster.submit(all: payloads, to: runtime.group, deadline: context.deadline) {
            if let refusal = try result.get().commandOutcome().refusal { throw refusal }
        }
    }

    /// Proposes a command whose entry carries no record.
    func propose(
        _ command: KeyCommand, at runtime: PlacementRuntime, deadline: ContinuousClock.Instant
    ) async throws(KMSError) {
        let applied = try await core.cluster.submit(
            KeyCommandCodec.encode(command), to: runtime.group, deadline: deadline)
        if let refusal = try applied.commandOutcome().refusal { throw refusal }
    }

    /// Proposes a command of the directory for a caller.
    @discardableResult
    package func proposeToDirectory(
        _ body: DirectoryCommand.Body, expectedGeneration: UInt64 = 0, in context: RequestContext
    ) async throws(KMSError) -> Written<DirectoryOutcome> {
        let header = CommandHeader(
            proposedAt: core.wallClock(), principal: context.principal, expectedGeneration: expectedGeneration)
        return try await core.cluster.submit(DirectoryCommand(body, header: header), deadline: context.deadline)
    }

    /// As above, and marks the call's record with the command.
    @discardableResult
    package func proposeToDirectory(_ body: DirectoryCommand.Body, expectedGeneration: UInt64 = 0, call: inout Call)
        async throws(KMSError) -> Written<DirectoryOutcome>
    {
        let written = try await proposeToDirectory(body, expectedGeneration: expectedGeneration, in: call.context)
        core.mark(&call.record, after: body, at: written.token.index)
        return written
    }

    /// The caller's idempotency key, or a fresh one that lets the node itself repeat the write. It comes with a digest
    /// of the request, so that one key does not stand for two requests.
    package func idempotency(_ key: [UInt8], request: [UInt8]) throws(KMSError) -> Idempotency {
        let key = key.isEmpty ? try core.randomBytes(16) : key
        return Idempotency(key: key, requestDigest: try sha256(of: request))
    }

    /// As above for a request that a text describes.
    package func idempotency(_ key: [UInt8], request: String) throws(KMSError) -> Idempotency {
        try idempotency(key, request: Array(request.utf8))
    }
}

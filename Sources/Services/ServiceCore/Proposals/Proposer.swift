import Audit
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft

extension KeyService {
    /// Proposes a command until it has one outcome or the time is up. A write whose fate is unknown is proposed again:
    /// its idempotency key gives it one outcome however often it stands in the log.
    func propose(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, principal: String, idempotency: Idempotency,
        deadline: ContinuousClock.Instant
    ) async throws(KMSError) -> Written<CommandOutcome> {
        let header = CommandHeader(proposedAt: wallClock(), principal: principal, idempotency: idempotency)
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        return try Self.written(
            await Self.submit(payload, to: runtime.group, of: cluster, deadline: deadline), at: runtime)
    }

    /// As above for a caller, with the call's record inside the entry: the one sync of the log makes both durable.
    func propose(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, idempotency: Idempotency, expected: UInt64 = 0,
        in context: RequestContext, record: inout AuditRecord
    ) async throws(KMSError) -> Written<CommandOutcome> {
        let entry = entry(body, at: runtime, idempotency: idempotency, expected: expected, in: context, record: &record)
        let applied = try await Self.submit(entry.payload, to: runtime.group, of: cluster, deadline: context.deadline)
        return try entry.outcome(applied, at: runtime, record: &record)
    }

    /// The entry of a caller's command, with the call's record where the group and the audit log allow it.
    func entry(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, idempotency: Idempotency?, expected: UInt64 = 0,
        in context: RequestContext, record: inout AuditRecord
    ) -> CommandEntry {
        var header = CommandHeader(
            proposedAt: wallClock(), principal: context.principal, idempotency: idempotency,
            expectedGeneration: expected)
        record.outcome = .done
        record.change = nil
        record.notes = body.auditNotes
        // While the audit log fails the call takes the other way, and is refused like all others.
        if changes != nil, runtime.view.featureLevel >= FeatureLevel.keyLifecycle, !audit.statistics.isFailing {
            close(&record, nil, in: context)
            header.auditRecord = CarriedRecord.encode(record)
        }
        return CommandEntry(body, header: header)
    }

    /// The outcome of an entry that carries no record. Throws the state machine's refusal.
    static func written(
        _ applied: AppliedProposal, at runtime: PlacementRuntime
    ) throws(KMSError) -> Written<CommandOutcome> {
        guard let outcome = applied.outcome as? CommandOutcome else {
            throw KMSError(.internalError, "the write had an outcome of another kind")
        }
        if let refusal = outcome.refusal { throw refusal }
        return Written(
            outcome, token: ConsistencyToken(group: runtime.group.rawValue, index: applied.position.index.rawValue))
    }

    /// Sets what only the outcome of a change tells. Where the record has left with its entry, this node adds a second
    /// one, for which nobody waits.
    func amend(_ record: inout AuditRecord, effect: String) {
        record.effect = effect
        guard record.isInLog else { return }
        // The call succeeds although its last entry may have been refused, and this record says so.
        record.outcome = .done
        var second = record
        second.change?.term = 0
        audit.append(batch: [second]) { _ in }
    }

    /// Proposes a caller's command of feature level `keyLifecycle`. The command itself stands for the request, so it
    /// must have no random part.
    func change(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, expected: UInt64 = 0, _ idempotencyKey: [UInt8],
        _ context: RequestContext, _ record: inout AuditRecord
    ) async throws(KMSError) -> Written<CommandOutcome> {
        try await requireLifecycle(at: runtime, in: context)
        let request = KeyCommand(body, header: CommandHeader(proposedAt: 0, principal: ""))
        return try await propose(
            body, at: runtime, idempotency: try idempotency(idempotencyKey, request: KeyCommandCodec.encode(request)),
            expected: expected, in: context, record: &record)
    }

    /// Proposes a command of the node itself; `purpose` stands in its idempotency record.
    func propose(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, for purpose: String
    ) async throws(KMSError) -> CommandOutcome {
        try await propose(
            body, at: runtime, principal: "node/\(node)", idempotency: try idempotency([], request: purpose.utf8),
            deadline: .now + .seconds(5)
        ).value
    }

    /// Proposes a command of the directory for a caller.
    func proposeToDirectory(
        _ body: DirectoryCommand.Body, expectedGeneration: UInt64 = 0, in context: RequestContext
    ) async throws(KMSError) -> Written<DirectoryOutcome> {
        let header = CommandHeader(
            proposedAt: wallClock(), principal: context.principal, expectedGeneration: expectedGeneration)
        return try await DirectoryController.propose(
            DirectoryCommand(body, header: header), on: cluster, deadline: context.deadline)
    }

    /// Proposes a command of the directory for the node itself.
    func proposeToDirectory(_ body: DirectoryCommand.Body) async throws(KMSError) {
        _ = try await proposeToDirectory(body, in: ownContext)
    }

    /// For what the node does of its own accord.
    var ownContext: RequestContext {
        RequestContext(
            requestID: "", principal: "node/\(node)", source: "", door: "node", receivedAt: monotonicNow(),
            deadline: .now + .seconds(5), token: nil)
    }

    /// As `propose`, for payloads of any group.
    static func submit(
        _ payload: [UInt8], to group: GroupID, of cluster: ClusterNode, deadline: ContinuousClock.Instant
    )
        async throws(KMSError) -> AppliedProposal
    {
        var wasProposed = false
        while true {
            let remaining = deadline - .now
            guard remaining > .zero else { throw timedOut(wasProposed: wasProposed) }
            do {
                return try await cluster.propose(payload, to: group, timeout: min(remaining, longestTry))
            } catch .outcomeUnknown {
                wasProposed = true
            } catch .noLeader, .overloaded {
                try? await Task.sleep(for: retryPause)
            } catch {
                throw kmsError(error, wasProposed: wasProposed)
            }
        }
    }

    /// A leader that died takes a proposal with it; a short try notices and repeats it.
    static let longestTry = Duration.seconds(2)
    static let retryPause = Duration.milliseconds(20)

    static func timedOut(wasProposed: Bool) -> KMSError {
        wasProposed
            ? KMSError(
                .outcomeUnknown,
                "the write was proposed, but its outcome is not known: repeat it with the same idempotency key")
            : KMSError(.noLeader, "the group has no leader now")
    }

    static func kmsError(_ error: ClusterError, wasProposed: Bool) -> KMSError {
        switch error {
        case .noSuchGroup, .halted, .quarantined, .fenced:
            KMSError(wasProposed ? .outcomeUnknown : .noLeader, "this node does not serve the group now", cause: error)
        case .outcomeUnknown: KMSError(.outcomeUnknown, "the outcome of the write is not known", cause: error)
        case .tooLarge: KMSError(.invalidRequest, "the request is too large", cause: error)
        case .overloaded: KMSError(.overloaded, "too many writes are waiting", cause: error)
        case .noLeader, .timedOut: KMSError(.noLeader, "the group has no leader now", cause: error)
        case .shuttingDown:
            KMSError(wasProposed ? .outcomeUnknown : .noLeader, "the node is shutting down", cause: error)
        case .refused, .groupExists: KMSError(.invalidKeyState, "\(error)", cause: error)
        case .noSpace:
            KMSError(
                wasProposed ? .outcomeUnknown : .overloaded,
                "the disk of this node is nearly full, and it takes no writes", cause: error)
        case .storage: KMSError(.overloaded, "the node's disk refuses writes", cause: error)
        }
    }

    /// The caller's idempotency key, or a fresh one that lets the node itself repeat the write; with a digest of what
    /// was asked, so that one key does not stand for two requests.
    func idempotency(_ key: [UInt8], request: some Sequence<UInt8>) throws(KMSError) -> Idempotency {
        Idempotency(key: key.isEmpty ? try randomBytes(16) : key, requestDigest: try Self.digest(Array(request)))
    }

    /// SHA-256.
    static func digest(_ bytes: [UInt8]) throws(KMSError) -> [UInt8] {
        do {
            return try SHA256Digest.hash(bytes)
        } catch {
            throw KMSError(.internalError, "the cryptographic library failed", cause: error)
        }
    }

    func randomBytes(_ count: Int) throws(KMSError) -> [UInt8] {
        do {
            return try random(count)
        } catch {
            throw KMSError(.internalError, "no random bytes could be drawn", cause: error)
        }
    }
}

extension AuditRecord {
    /// Whether a log entry carries the record. Only then is the term of its change known.
    var isInLog: Bool { change?.term ?? 0 != 0 }
}

import Audit
import KeyCrypto
package import KeyModel
import KeyReplication

/// Read, decide, propose, and start again if another write came first.
extension ResourceTable {
    /// Each lost attempt means that another write has succeeded, so the caller of the last one may simply retry.
    private static let maximumAttempts = 16

    /// Runs `decide` and proposes its changes as one entry, which carries the call's record. Returns the generation of
    /// the puts, or zero if there were none.
    ///
    /// `decide` may run several times, and must have allowed the call when it returns. `request` describes all that the
    /// caller has asked for, and must not contain a secret. An empty `idempotencyKey` stands for a fresh one.
    @discardableResult
    package func write(
        request: String, idempotencyKey: [UInt8], call: inout Call,
        decide: (inout ResourceTransaction, inout Call) async throws -> Void
    ) async throws -> Written<UInt64> {
        let idempotency = try core.proposer.idempotency(idempotencyKey, request: request)
        var attempts = 0
        while true {
            attempts += 1
            let wrapGuard = runtime.view.wrapGuard
            var transaction = ResourceTransaction(self)
            call.requireOwnRecord()
            do {
                try await decide(&transaction, &call)
            } catch {
                // The call may be a retry whose first attempt has changed what `decide` has just read.
                guard call.isAllowed, !idempotencyKey.isEmpty, let id = transaction.seen.keys.min(),
                    let outcome = await earlierOutcome(of: idempotency, about: id, in: call.context),
                    let earlier = try? Self.generation(of: outcome, at: runtime.appliedToken)
                else { throw error }
                call.record.effect = .call(.retry)
                return earlier
            }
            do throws(KMSError) {
                return try await commit(transaction, idempotency: idempotency, wrapGuard: wrapGuard, call: &call)
            } catch {
                let wasOvertaken = error.code == .generationConflict || error.code == .stale
                guard wasOvertaken, attempts < Self.maximumAttempts, .now < call.context.deadline else { throw error }
            }
        }
    }

    private func commit(
        _ transaction: ResourceTransaction, idempotency: Idempotency, wrapGuard: UInt64, call: inout Call
    ) async throws(KMSError) -> Written<UInt64> {
        guard try call.admittedPlacement() === runtime else { throw KMSError.unauthorizedCall }
        call.record.effect = .resource(.changed(transaction.summary))
        guard !transaction.writes.isEmpty else { return Written(0, token: runtime.appliedToken) }
        try await requireFeatureLevel(for: Array(transaction.seen.keys), in: call.context)
        let (changes, parts) = try await self.changes(of: transaction, in: call.context)
        var entries = try ResourceChange.entries(of: changes, after: parts, for: runtime.view)
        if !entries.uploads.isEmpty {
            try await upload(parts, in: call.context)
            // A restore or a recovery during the upload may have given the tenant key's number to other material.
            entries.last = try await self.changes(of: transaction, in: call.context).changes
        }
        let written = try await core.proposer.propose(
            .resources(entries.last), idempotency: idempotency, expectedGeneration: wrapGuard, call: &call)
        return try Self.generation(of: written.value, at: written.token)
    }

    /// Stores parts that a later entry is to publish. Storing a part twice does no harm.
    package func upload(_ parts: [ResourcePart], in context: RequestContext) async throws(KMSError) {
        let bodies = parts.map { KeyCommand.Body.resources([.putPart($0)]) }
        try await core.proposer.proposeRepeatable(all: bodies, at: runtime, in: context)
    }

    /// An older program halts at a command or a kind that it does not know, so the level is checked before the log.
    private func requireFeatureLevel(for ids: [ResourceID], in context: RequestContext) async throws(KMSError) {
        let levels = ids.compactMap { runtime.view.resourceCatalog.kind($0.kind)?.featureLevel }
        try await core.requireFeatureLevel(levels.reduce(FeatureLevel.resources, max), at: runtime, in: context)
    }

    /// Deletes come first, because a redo reads them from an audit record whose end may be cut off.
    private func changes(
        of transaction: ResourceTransaction, in context: RequestContext
    ) async throws(KMSError) -> (changes: [ResourceChange], parts: [ResourcePart]) {
        var deletes: [ResourceChange] = []
        var others: [ResourceChange] = []
        var parts: [ResourcePart] = []
        for (id, seen) in transaction.seen.sorted(by: { $0.key < $1.key }) {
            let expected = seen?.generation ?? 0
            switch transaction.writes[id] {
            case nil: others.append(.require(id, expectedGeneration: expected))
            case .delete?: deletes.append(.delete(id, expectedGeneration: expected))
            case .put(var resource, let dataKey, let storedBytes)?:
                if let dataKey { resource.dataKey = try await wrap(dataKey, for: id, in: context) }
                if let storedBytes, let body = resource.storedBody { parts += body.parts(of: storedBytes, for: id) }
                others.append(.put(resource, expectedGeneration: expected))
            }
        }
        return (deletes + others, parts)
    }

    private func wrap(
        _ dataKey: SharedSecret, for id: ResourceID, in context: RequestContext
    ) async throws(KMSError) -> WrappedKeyMaterial {
        guard let tenant = id.tenant else { throw KMSError(.internalError, "a data key requires a tenant") }
        let tenantKey = try await core.tenantKeys.ensure(tenant, at: runtime, in: context)
        return try KeyWrapper(core.materials, at: runtime).wrap(dataKey: dataKey, of: id, under: tenantKey)
    }

    /// Asks the log for the idempotency record, by a command that no resource satisfies and that leaves no record.
    /// Without a record the outcome is a refusal.
    package func earlierOutcome(
        of idempotency: Idempotency, about id: ResourceID, in context: RequestContext
    ) async -> CommandOutcome? {
        let changes = [ResourceChange.require(id, expectedGeneration: .max)]
        guard (try? ResourceChange.entries(of: changes, after: [], for: runtime.view)) != nil else { return nil }
        let header = CommandHeader(proposedAt: core.wallClock(), principal: context.principal, idempotency: idempotency)
        let payload = KeyCommandCodec.encode(KeyCommand(.resources(changes), header: header))
        let applied = try? await core.cluster.submit(payload, to: runtime.group, deadline: context.deadline)
        return try? applied?.commandOutcome()
    }

    private static func generation(
        of outcome: CommandOutcome, at token: ConsistencyToken
    ) throws(KMSError) -> Written<UInt64> {
        guard case .resources(let generation) = outcome else {
            throw KMSError(.internalError, "the write had an unexpected outcome")
        }
        return Written(generation, token: token)
    }
}

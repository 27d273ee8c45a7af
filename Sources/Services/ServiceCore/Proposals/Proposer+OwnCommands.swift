import Audit
import Cluster
import KeyModel
import KeyReplication

/// What a node does of its own accord.
extension KeyService {
    /// Proposes once. Without an idempotency key, since thousands of them would push callers' records out.
    @discardableResult
    func maintain(_ runtime: PlacementRuntime, by body: KeyCommand.Body) async throws(KMSError) -> CommandOutcome? {
        let command = KeyCommand(body, header: CommandHeader(proposedAt: wallClock(), principal: "node/\(node)"))
        let outcome: CommandOutcome?
        do {
            let payload = KeyCommandCodec.encode(command)
            outcome =
                try await cluster.propose(payload, to: runtime.group, timeout: .seconds(5)).outcome as? CommandOutcome
        } catch {
            throw Self.kmsError(error, wasProposed: false)
        }
        if let refusal = outcome?.refusal { throw refusal }
        return outcome
    }

    /// As above for several commands, which enter the log in their order and share its syncs. Throws the first failure.
    func maintain(_ runtime: PlacementRuntime, byAll bodies: [KeyCommand.Body], wrapGuard: UInt64 = 0)
        async throws(KMSError)
    {
        let header = CommandHeader(proposedAt: wallClock(), principal: "node/\(node)", expectedGeneration: wrapGuard)
        let (results, sink) = AsyncStream<KMSError?>.makeStream()
        for body in bodies {
            let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
            cluster.propose(payload, to: runtime.group, timeout: .seconds(5)) { result in
                switch result {
                case .success(let applied): sink.yield((applied.outcome as? CommandOutcome)?.refusal)
                case .failure(let error): sink.yield(Self.kmsError(error, wasProposed: false))
                }
            }
        }
        var failure: KMSError?
        for await result in results.prefix(bodies.count) { failure = failure ?? result }
        if let failure { throw failure }
    }

    /// What would leave a record waits while none can be written.
    func requireAudit() throws(KMSError) {
        if audit.statistics.isFailing { throw KMSError(.auditUnavailable, "the audit log cannot be written") }
    }

    /// Runs a step that leaves an audit record.
    func auditedByItself(
        _ action: Action, at runtime: PlacementRuntime, _ body: (inout AuditRecord) async throws -> Void
    ) async throws(KMSError) {
        try await audited(action, in: ownContext) { record in
            (record.placement, record.authentication) = (runtime.name.rawValue, "")
            (record.decision, record.rules) = (.allow, ["lifecycle"])
            try await body(&record)
        }
    }
}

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

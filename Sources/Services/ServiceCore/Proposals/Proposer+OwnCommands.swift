import Cluster
package import KeyModel
import KeyReplication

/// The commands that a node proposes without a caller.
extension Proposer {
    private static let ownTimeout = Duration.seconds(5)

    /// Proposes until the command has one outcome. `purpose` stands in its idempotency record.
    package func proposeOwn(
        _ body: KeyCommand.Body, at runtime: PlacementRuntime, purpose: String
    ) async throws(KMSError) {
        var header = ownHeader()
        header.idempotency = try idempotency([], request: purpose)
        try await propose(KeyCommand(body, header: header), at: runtime, deadline: .now + Self.ownTimeout)
    }

    /// Proposes once. The command has no idempotency key, since thousands of them would push callers' records out.
    package func proposeOnce(_ body: KeyCommand.Body, at runtime: PlacementRuntime) async throws(KMSError) {
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: ownHeader()))
        let applied: AppliedProposal
        do {
            applied = try await core.cluster.propose(payload, to: runtime.group, timeout: Self.ownTimeout)
        } catch {
            throw KMSError(error, wasProposed: false)
        }
        if let refusal = (applied.outcome as? CommandOutcome)?.refusal { throw refusal }
    }

    /// As above for several commands, which enter the log in their order and share its syncs. Throws the first failure.
    package func proposeOnce(
        all bodies: [KeyCommand.Body], at runtime: PlacementRuntime, wrapGuard: UInt64 = 0
    ) async throws(KMSError) {
        var header = ownHeader()
        header.expectedGeneration = wrapGuard
        let (results, sink) = AsyncStream<KMSError?>.makeStream()
        for body in bodies {
            let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
            core.cluster.propose(payload, to: runtime.group, timeout: Self.ownTimeout) { result in
                switch result {
                case .success(let applied): sink.yield((applied.outcome as? CommandOutcome)?.refusal)
                case .failure(let error): sink.yield(KMSError(error, wasProposed: false))
                }
            }
        }
        var failure: KMSError?
        for await result in results.prefix(bodies.count) { failure = failure ?? result }
        if let failure { throw failure }
    }

    private func ownHeader() -> CommandHeader {
        CommandHeader(proposedAt: core.wallClock(), principal: "node/\(core.node)")
    }
}

package import Cluster
package import KeyModel
import KeyReplication
package import Raft

/// Proposals that are retried until they have one outcome or their deadline has passed.
extension ClusterNode {
    /// A leader that died takes a proposal with it. A short attempt notices that, and the next one repeats it.
    private static let attemptTimeout = Duration.seconds(2)
    private static let retryPause = Duration.milliseconds(20)

    func submit(
        _ payload: [UInt8], to group: GroupID, deadline: ContinuousClock.Instant
    ) async throws(KMSError) -> AppliedProposal {
        var wasProposed = false
        while true {
            let remaining = deadline - .now
            guard remaining > .zero else { throw KMSError.timedOut(wasProposed: wasProposed) }
            do {
                return try await propose(payload, to: group, timeout: min(remaining, Self.attemptTimeout))
            } catch .outcomeUnknown {
                wasProposed = true
            } catch .noLeader, .overloaded {
                try? await Task.sleep(for: Self.retryPause)
            } catch {
                throw KMSError(error, wasProposed: wasProposed)
            }
        }
    }

    /// Submits several payloads, which share the waits for the log. Returns a result for each, in their order.
    package func submit(
        all payloads: [[UInt8]], to group: GroupID, deadline: ContinuousClock.Instant
    ) async -> [Result<AppliedProposal, KMSError>] {
        typealias Proposal = (index: Int, wasProposed: Bool)
        var results = [Result<AppliedProposal, KMSError>](repeating: .failure(.abandoned), count: payloads.count)
        var open: [Proposal] = payloads.indices.map { (index: $0, wasProposed: false) }
        while !open.isEmpty, deadline > .now {
            let answers = await propose(
                open.map { payloads[$0.index] }, to: group, timeout: min(deadline - .now, Self.attemptTimeout))
            var retries: [Proposal] = []
            var needsPause = false
            for (proposal, answer) in zip(open, answers) {
                switch answer {
                case .success(let applied): results[proposal.index] = .success(applied)
                case .failure(.outcomeUnknown): retries.append((index: proposal.index, wasProposed: true))
                case .failure(.noLeader), .failure(.overloaded):
                    retries.append(proposal)
                    needsPause = true
                case .failure(let error):
                    results[proposal.index] = .failure(KMSError(error, wasProposed: proposal.wasProposed))
                }
            }
            open = retries
            // A caller that has left repeats its items by itself, and a cancelled task would not pause.
            if Task.isCancelled { break }
            if needsPause { try? await Task.sleep(for: Self.retryPause) }
        }
        for proposal in open { results[proposal.index] = .failure(.timedOut(wasProposed: proposal.wasProposed)) }
        return results
    }

    /// Submits a command of the directory. Throws the state machine's refusal.
    package func submit(
        _ command: DirectoryCommand, deadline: ContinuousClock.Instant
    ) async throws(KMSError) -> Written<DirectoryOutcome> {
        let applied = try await submit(DirectoryCommandCodec.encode(command), to: .directory, deadline: deadline)
        guard let outcome = applied.outcome as? DirectoryOutcome else {
            throw KMSError(.internalError, "the directory had an outcome of another kind")
        }
        if let refusal = outcome.refusal { throw refusal }
        let token = ConsistencyToken(group: GroupID.directory.rawValue, index: applied.position.index.rawValue)
        return Written(outcome, token: token)
    }

    /// Waits up to 2 s until this node has all that the group has committed.
    package func quorumRead(of group: GroupID) async throws(KMSError) {
        do {
            _ = try await barrier(group, timeout: .seconds(2))
        } catch {
            throw KMSError(error, wasProposed: false)
        }
    }
}

extension AppliedProposal {
    func commandOutcome() throws(KMSError) -> CommandOutcome {
        guard let outcome = outcome as? CommandOutcome else {
            throw KMSError(.internalError, "the write had an outcome of another kind")
        }
        return outcome
    }
}

extension KMSError {
    fileprivate static func timedOut(wasProposed: Bool) -> KMSError {
        guard wasProposed else { return KMSError(.noLeader, "the group has no leader now") }
        return KMSError(
            .outcomeUnknown,
            "the write was proposed, but its outcome is not known: retry it with the same idempotency key")
    }

    /// What a caller is told of a failure of consensus. `wasProposed` says that an earlier attempt may be in the log.
    package init(_ error: ClusterError, wasProposed: Bool) {
        self =
            switch error {
            case .noSuchGroup, .halted, .quarantined, .diverged, .fenced:
                KMSError(
                    wasProposed ? .outcomeUnknown : .noLeader, "this node does not serve the group now", cause: error)
            case .outcomeUnknown: KMSError(.outcomeUnknown, "the outcome of the write is not known", cause: error)
            case .tooLarge: KMSError(.invalidRequest, "the request is too large", cause: error)
            case .overloaded: KMSError(.overloaded, "too many writes are waiting", cause: error)
            case .noLeader, .timedOut: KMSError(.noLeader, "the group has no leader now", cause: error)
            case .shuttingDown:
                KMSError(wasProposed ? .outcomeUnknown : .noLeader, "the node is shutting down", cause: error)
            case .refused, .groupExists: KMSError(reason: .groupRefused, "\(error)", cause: error)
            case .noSpace:
                KMSError(
                    wasProposed ? .outcomeUnknown : .overloaded,
                    "the disk of this node is nearly full, so the node accepts no writes", cause: error)
            case .storage: KMSError(.overloaded, "the node's disk refuses writes", cause: error)
            }
    }
}

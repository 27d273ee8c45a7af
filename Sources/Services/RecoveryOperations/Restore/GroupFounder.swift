import Cluster
import FederationOperations
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import Synchronization

/// Gives a restore a working group, as `FoundingStep` decides.
struct GroupFounder: Sendable {
    let core: NodeCore

    /// Makes every check that `prepare` makes, and changes nothing.
    @discardableResult
    func check(_ runtime: PlacementRuntime, for backup: HistoryPosition) async throws(KMSError) -> FoundingStep {
        try await core.decide(at: runtime) { evidence throws(KMSError) in
            try FoundingStep.next(for: backup, of: runtime.name, given: evidence)
        }
    }

    /// Founds the group anew where all its replicas are empty, and returns when it works with all of them.
    ///
    /// - Parameter close: closes the placement for the backup. In a new group it runs before there is an epoch key,
    ///   since a key that a client made there would keep the backup out.
    func prepare<Value>(
        _ runtime: PlacementRuntime, for backup: HistoryPosition, in context: RequestContext,
        close: () async throws -> Value
    ) async throws -> Value {
        guard case .found(let claim) = try await check(runtime, for: backup) else {
            try await wait(at: runtime, until: isReady, in: context)
            return try await close()
        }
        let closed = try await whileFounding(runtime) {
            try await found(runtime, for: backup, claim: claim, in: context)
            try await wait(at: runtime, until: hasFeatureLevel, in: context)
            return try await close()
        }
        try await wait(at: runtime, until: isReady, in: context)
        return closed
    }

    private func whileFounding<Value>(
        _ runtime: PlacementRuntime, _ body: () async throws -> Value
    ) async throws -> Value {
        guard core.founding.begin(runtime.group) else { throw FoundingStep.busy(core.node) }
        defer { core.founding.end(runtime.group) }
        return try await body()
    }

    private func wait(
        at runtime: PlacementRuntime, until isReached: (PlacementRuntime) -> Bool, in context: RequestContext
    ) async throws(KMSError) {
        while !isReached(runtime) {
            guard context.remaining > .seconds(1), !Task.isCancelled else {
                throw KMSError(.noLeader, "placement \(runtime.name) is not ready on all its holders yet")
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    private func found(
        _ runtime: PlacementRuntime, for backup: HistoryPosition, claim: GroupClaim?, in context: RequestContext
    ) async throws(KMSError) {
        var granted: Term?
        if let claim { granted = try await core.proposer.claim(claim, in: context) }
        let start = try await core.decide(at: runtime) { evidence throws(KMSError) in
            try FoundingStep.start(for: backup, of: runtime.name, granted: granted, given: evidence)
        }
        try await core.cluster.goOnAlone(with: runtime.group, start)
    }

    private func hasFeatureLevel(_ runtime: PlacementRuntime) -> Bool {
        runtime.view.featureLevel >= core.directory.state.cluster?.featureLevel ?? FeatureLevel.keyLifecycle
    }

    private func isReady(_ runtime: PlacementRuntime) -> Bool {
        hasFeatureLevel(runtime)
            && runtime.view.epochStatus.current.flatMap { try? core.materials.epochKey($0, at: runtime) } != nil
            && core.directory.state.group(runtime.group.rawValue)?.isSettled == true
    }
}

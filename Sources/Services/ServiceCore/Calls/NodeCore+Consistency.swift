import Cluster
package import KeyModel
import KeyReplication
package import Raft

/// How recent the rows must be from which a call is answered. Each level includes the caller's consistency token.
///
/// Another holder may just have made a key that this node does not find. So no caller is told that a key does not exist
/// before a quorum was asked.
package enum Consistency: Sendable {
    /// The rows of this replica. A missing key is looked for again if a quorum answers in time.
    case local
    /// As `local`, but only a quorum can say that a key is missing. A node that is cut off must not refuse a change
    /// for what it has not heard of.
    case localForChange
    /// As `localForChange`, after a quorum read if a quorum answers in time.
    case quorumIfAvailable
    /// Everything that was acknowledged anywhere before the call.
    case quorum
    /// The rows of this replica, for the use of a key. The service calls `requireFresh`, and a missing key makes
    /// the whole call run again.
    case withinMaximumStaleness
}

/// The second check of a call, and the waits that it consists of.
extension NodeCore {
    /// The longest wait for a quorum that a call can do without.
    private static let optionalQuorumTimeout = Duration.seconds(1)
    /// The directory has no `maxStaleness`, so the default of placements holds for it.
    private static let directoryStaleness = Duration.seconds(60)

    func catchUp(
        with runtime: PlacementRuntime, for subject: CallSubject, reading consistency: Consistency, call: inout Call
    ) async throws(KMSError) {
        let context = call.context
        try await waitForToken(of: context)
        switch consistency {
        case .withinMaximumStaleness: return
        case .local, .localForChange: break
        case .quorumIfAvailable: await tryQuorumRead(of: [runtime.name], in: context)
        case .quorum:
            // A caller whose certificate does not count here must not cause work at other nodes.
            try requireJurisdiction(in: runtime.name, call: &call)
            try await quorumRead(of: runtime, in: context)
        }
        if runtime.view.placement == nil, subject.isWithinTenant || call.action == .listKeys {
            // An empty replica would deny rights and keys that other holders have. Restores must still reach it.
            await tryQuorumRead(of: [runtime.name], in: context)
            _ = try placementRecord(of: runtime)
        }
        guard case .key(.name(let name)) = subject, runtime.view.key(named: name) == nil else { return }
        // A change requires a quorum also for a name that stands for a key, since it may stand for another one by now.
        let needsCertainty = consistency == .localForChange || consistency == .quorumIfAvailable
        if !needsCertainty, resolution(of: name, in: runtime.view) != nil { return }
        let isConfirmed = await tryQuorumRead(of: [runtime.name], in: context).confirmation == .confirmed
        if needsCertainty, !isConfirmed, runtime.view.key(named: name) == nil {
            throw KMSError(
                .noLeader,
                "this node does not know the key, and no quorum of placement \(runtime.name) is available to "
                    + "confirm that it does not exist")
        }
    }

    /// Whether this node has applied what the caller has seen.
    package func hasApplied(_ token: ConsistencyToken?) -> Bool {
        guard let token, let status = cluster.publishedStatus(of: GroupID(token.group)) else { return true }
        return status.applied.rawValue >= token.index
    }

    /// Waits until `hasApplied`, at most until the call's deadline.
    package func waitForToken(of context: RequestContext) async throws(KMSError) {
        guard let token = context.token, cluster.publishedStatus(of: GroupID(token.group)) != nil else { return }
        do {
            try await cluster.waitApplied(LogIndex(token.index), of: GroupID(token.group), timeout: context.remaining)
        } catch {
            throw KMSError(.stale, "this node has not caught up with the caller's consistency token", cause: error)
        }
    }

    /// Waits until this replica has all that was acknowledged. Throws `noLeader` if no quorum answers in time.
    package func quorumRead(of runtime: PlacementRuntime, in context: RequestContext) async throws(KMSError) {
        do {
            _ = try await cluster.barrier(runtime.group, timeout: context.remaining)
        } catch {
            throw KMSError(
                .noLeader, "no quorum is available to confirm the state of placement \(runtime.name)", cause: error)
        }
    }

    /// As `quorumRead`, but gives up after a second or half of the caller's time. Returns the context for a retry,
    /// which says whether a quorum answered.
    @discardableResult
    package func tryQuorumRead(of names: [PlacementName], in context: RequestContext) async -> RequestContext {
        var context = context
        context.confirmation = .confirmed
        for name in names {
            guard let runtime = placements[name] else { continue }
            if await !tryQuorumRead(of: runtime.group, in: context) { context.confirmation = .unconfirmed }
        }
        return context
    }

    /// As above for any group. Returns whether a quorum answered.
    @discardableResult
    package func tryQuorumRead(of group: GroupID, in context: RequestContext) async -> Bool {
        let timeout = min(Self.optionalQuorumTimeout, context.remaining / 2)
        return (try? await cluster.barrier(group, timeout: timeout)) != nil
    }

    /// Refuses the use of keys whose rows were confirmed too long ago, or whose plaintext this region may not see.
    /// Returns the age of the rows. Times are monotonic nanoseconds.
    package func requireFresh(_ runtime: PlacementRuntime, now: UInt64) throws(KMSError) -> UInt64 {
        let record = try placementRecord(of: runtime)
        if let refusal = record.restoreRefusal { throw KMSError(refusal) }
        let age = try age(of: runtime, within: record.placement.maxStaleness, now: now)
        try requirePlaintextRegion(under: record.placement)
        return age
    }

    /// The part of `requireFresh` that holds however old the rows are.
    package func requirePlaintextRegion(of runtime: PlacementRuntime) throws(KMSError) {
        try requirePlaintextRegion(under: placementRecord(of: runtime).placement)
    }

    private func requirePlaintextRegion(under rule: Placement) throws(KMSError) {
        guard rule.permitsPlaintext(region: region) || !locks.enforces(.admission) else {
            // Clients of 0.3 know this refusal by the beginning of its sentence, and go on to another holder.
            throw KMSError(
                reason: .plaintextServedAt(endpoints: endpoints(servingPlaintextUnder: rule)),
                "plaintext of placement \(rule.name) is not served in region \(region.name)")
        }
    }

    private func placementRecord(of runtime: PlacementRuntime) throws(KMSError) -> PlacementRecord {
        guard let record = runtime.view.placement else {
            throw KMSError(.noLeader, "placement \(runtime.name) is being set up")
        }
        return record
    }

    /// The part of `requireFresh` that holds for answers without plaintext.
    package func requireWithinMaximumStaleness(_ runtime: PlacementRuntime, now: UInt64) throws(KMSError) {
        _ = try age(of: runtime, within: runtime.view.placement?.placement.maxStaleness ?? 0, now: now)
    }

    /// The replica that has answered the call although it is beyond its staleness. Operators read a lone survivor in a
    /// disaster, so many reads answer then, and their callers have to be told.
    func unconfirmedReplica(of call: Call) -> CallTrail.Replica? {
        guard !call.isRecordInLog else { return nil }
        guard let runtime = call.placement else {
            guard call.hasEnteredDirectory else { return nil }
            let isConfirmed = cluster.freshness(of: GroupID.directory).map { $0 <= Self.directoryStaleness }
            return isConfirmed == true ? nil : .directory
        }
        guard let age = runtime.age(now: call.context.receivedAt) else { return .placement(runtime.name) }
        // No `maxStaleness` is below five seconds, so a usual call takes no lock to read the rule.
        let milliseconds = Int64(age / 1_000_000)
        guard milliseconds > 5_000 else { return nil }
        return milliseconds > runtime.view.placement?.placement.maxStaleness ?? 0 ? .placement(runtime.name) : nil
    }

    private func age(of runtime: PlacementRuntime, within milliseconds: Int64, now: UInt64) throws(KMSError) -> UInt64 {
        guard let age = runtime.age(now: now), age <= UInt64(milliseconds) * 1_000_000 else {
            throw KMSError(
                .stale, "the state of placement \(runtime.name) was not confirmed within its maximum staleness")
        }
        return age
    }

    /// Throws unless the placement has this feature level. A holder may lag behind an upgrade that the caller has
    /// seen, so a quorum is asked first.
    package func requireFeatureLevel(
        _ level: UInt32, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {
        guard runtime.view.featureLevel < level else { return }
        try await quorumRead(of: runtime, in: context)
        await tryQuorumRead(of: GroupID.directory, in: context)
        // An upgrade raises the directory first, and each placement's leader follows a moment later.
        let end = ContinuousClock.now + context.remaining / 2
        while runtime.view.featureLevel < level, directory.state.cluster?.featureLevel ?? 0 >= level, .now < end,
            !Task.isCancelled
        {
            try? await Task.sleep(for: .milliseconds(20))
        }
        try FeatureLevel.require(level, inForce: runtime.view.featureLevel)
    }
}

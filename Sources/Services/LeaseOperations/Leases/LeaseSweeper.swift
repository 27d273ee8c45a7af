import Audit
import Cluster
package import KeyModel
import KeyReplication
import LoginOperations
package import ServiceCore

/// Ends the leases whose time is up or whose token has ended. Only a committed end has an account removed, so a renewal
/// and an expiry never both succeed.
package struct LeaseSweeper: Sendable {
    /// A token, as leases name it.
    private struct TokenName: Hashable {
        let tenant: TenantName
        let accessor: String
    }

    private struct Due {
        let lease: AccountLease
        let cause: AccountLease.Cause
    }

    private static let rowsAtOnce = 256
    private static let restFactor = 9
    private static let longestRest = Duration.seconds(2)
    private static let timeForWrites = Duration.seconds(5)

    private let core: NodeCore
    private let tokens: TokenService
    private let observe: @Sendable (any Error, PlacementName) -> Void

    package init(core: NodeCore, trustDomain: String, observe: @escaping @Sendable (any Error, PlacementName) -> Void) {
        self.core = core
        self.observe = observe
        tokens = TokenService(core: core, trustDomain: trustDomain)
    }

    /// How long the leader rests after it has read all leases. That keeps its share of a core to a tenth, unless
    /// accounts would then outlive their leases by 5 s.
    package static func rest(afterReadingFor time: Duration) -> Duration { min(time * restFactor, longestRest) }

    /// Works for all placements that this node leads, until cancelled. A token ends in many ways, some of which write
    /// nothing to the placement, so each round reads all leases.
    package func run(every pause: Duration = .milliseconds(500)) async {
        await core.controlEach(pause: pause) { runtime, _ in
            var earliest = ContinuousClock.now
            return {
                do throws(KMSError) {
                    return try await pass(at: runtime, notBefore: &earliest)
                } catch {
                    observe(error, runtime.name)
                    return .soon
                }
            }
        }
    }

    private func pass(at runtime: PlacementRuntime, notBefore earliest: inout ContinuousClock.Instant)
        async throws(KMSError) -> NextPass
    {
        let view = runtime.view
        let kinds: [ResourceKindNumber] = [.pendingLease, .activeLease, .leaseRenewal]
        guard runtime.status.isLeader, view.rules.stage == nil, view.damage == nil,
            kinds.contains(where: { view.resourceCount(of: $0) > 0 })
        else { return .settled }
        guard earliest <= ContinuousClock.now else { return .soon }
        var readingTime = Duration.zero
        let due = try await dueLeases(at: runtime, adding: &readingTime)
        earliest = ContinuousClock.now + Self.rest(afterReadingFor: readingTime)
        if !due.isEmpty {
            // An end cannot be undone, so it does not rest on rows that lack the renewal of a token.
            try await core.quorumRead(of: runtime, in: core.ownContext)
            for tenant in Set(due.map(\.lease.tenant)).sorted() {
                try await end(due.filter { $0.lease.tenant == tenant }, of: tenant, at: runtime)
            }
        }
        try await removeStrayRenewals(at: runtime)
        return .soon
    }

    /// `readingTime` leaves out the waits for a thread, or a busy node would rest nine times as long as those too.
    private func dueLeases(at runtime: PlacementRuntime, adding readingTime: inout Duration) async throws(KMSError)
        -> [Due]
    {
        var due: [Due] = []
        var validity: [TokenName: Bool] = [:]
        for kind in [ResourceKindNumber.pendingLease, .activeLease] {
            var page: [Resource] = []
            repeat {
                let began = ContinuousClock.now
                page = runtime.view.resources(.all(kind), after: page.last?.id, limit: Self.rowsAtOnce)
                // One damaged row must not keep the other leases from ending.
                for lease in page.compactMap({ AccountLease(stored: $0) }) {
                    guard let cause = try reasonToEnd(lease, at: runtime, knowing: &validity) else { continue }
                    due.append(Due(lease: lease, cause: cause))
                }
                readingTime += ContinuousClock.now - began
                if page.count == Self.rowsAtOnce { await Task.yield() }
            } while page.count == Self.rowsAtOnce
        }
        return due
    }

    private func reasonToEnd(
        _ lease: AccountLease, at runtime: PlacementRuntime, knowing validity: inout [TokenName: Bool]
    ) throws(KMSError) -> AccountLease.Cause? {
        if let cause = lease.lapse(at: core.wallClock()) { return cause }
        let token = TokenName(tenant: lease.tenant, accessor: lease.tokenAccessor)
        if validity[token] == nil {
            validity[token] = try tokens.isValid(accessor: token.accessor, of: token.tenant, at: runtime)
        }
        return validity[token] == true ? nil : .tokenEnded
    }

    private func end(_ due: [Due], of tenant: TenantName, at runtime: PlacementRuntime) async throws(KMSError) {
        let table = LeaseTable(core: core, runtime: runtime, tenant: tenant)
        for expected in AccountLease.Cause.allCases {
            let ids = due.filter { $0.cause == expected }.map(\.lease.id)
            let writer = LeaseWriter(own: table, within: Self.timeForWrites)
            // The next pass goes on, so that one tenant's leases do not hold up those of the others.
            let end = ContinuousClock.now + Self.timeForWrites / 4
            try await writer.edit(ids, outcome: .ended(expected), until: end) {
                (lease, _) throws(KMSError) -> LeaseEdit? in
                var validity: [TokenName: Bool] = [:]
                guard try reasonToEnd(lease, at: runtime, knowing: &validity) == expected else { return nil }
                return LeaseEdit.ending(lease, because: expected, now: core.wallClock())
            }
        }
    }

    /// A redo from incomplete audit files can delete a lease and leave the mark of its renewal.
    private func removeStrayRenewals(at runtime: PlacementRuntime) async throws(KMSError) {
        for mark in runtime.view.resources(.all(.leaseRenewal), limit: Self.rowsAtOnce) {
            let lease = ResourceID(kind: .activeLease, tenant: mark.id.tenant, name: mark.id.name)
            // An end deletes both rows at once, so a mark that is still there after the lease has gone is stray.
            guard runtime.view.resource(lease) == nil, runtime.view.resource(mark.id) != nil else { continue }
            let removal = ResourceChange.delete(mark.id, expectedGeneration: mark.generation)
            try await core.proposer.proposeOnce(.resources([removal]), at: runtime)
        }
    }
}

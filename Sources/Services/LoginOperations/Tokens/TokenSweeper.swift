import AccessOperations
import Cluster
package import KeyModel
import KeyReplication
package import ServiceCore

/// Removes the rows of tokens and secret ids whose parent, credential or role is gone. They count for nothing from
/// that moment, but would take their tenant's room until they expire.
package struct TokenSweeper: Sendable {
    /// How far the leader has read the rows of one placement.
    private struct Round {
        /// The kinds that are left, the current one first.
        var kinds: [String] = []
        var last: ResourceID?
        /// The log's position when the round began. No row is left behind while the log stands still.
        var position: ConsistencyToken?
        var earliestNext = ContinuousClock.now
    }

    private static let sweptKinds = [
        TokenRow.kindName, UserTokenRow.kindName, SecretIDRow.kindName, CountedSecretIDRow.kindName,
    ]
    private static let rowsInPass = 1024
    /// A token has up to three rows, which go in one entry.
    private static let tokensInEntry = ResourceLimits.changesInEntry / 3

    private let tokens: TokenService
    private let observe: @Sendable (any Error, PlacementName) -> Void
    private var core: NodeCore { tokens.core }

    package init(core: NodeCore, trustDomain: String, observe: @escaping @Sendable (any Error, PlacementName) -> Void) {
        tokens = TokenService(core: core, trustDomain: trustDomain)
        self.observe = observe
    }

    /// Works for all placements that this node leads, until cancelled. `rest` is the time between two rounds.
    package func run(every pause: Duration = .milliseconds(500), rest: Duration = .seconds(10)) async {
        await core.controlEach(pause: pause) { runtime, _ in
            var round = Round()
            return {
                do throws(KMSError) {
                    return try await pass(at: runtime, rest: rest, &round)
                } catch {
                    observe(error, runtime.name)
                    round.position = nil
                    return .soon
                }
            }
        }
    }

    private func pass(at runtime: PlacementRuntime, rest: Duration, _ round: inout Round) async throws(KMSError)
        -> NextPass
    {
        let view = runtime.view
        guard runtime.status.isLeader, view.rules.stage == nil, view.damage == nil else { return .settled }
        if round.kinds.isEmpty {
            let kinds = Self.sweptKinds.filter { name in
                view.resourceCatalog.kind(named: name).map { view.resourceCount(of: $0.number) > 0 } ?? false
            }
            guard !kinds.isEmpty, round.position != runtime.appliedToken else { return .settled }
            guard round.earliestNext <= .now else { return .after(round.earliestNext - .now) }
            round = Round(kinds: kinds, position: runtime.appliedToken)
        }
        guard let kind = round.kinds.first.flatMap({ view.resourceCatalog.kind(named: $0) }) else { return .settled }
        let page = view.resources(.all(kind.number), after: round.last, limit: Self.rowsInPass)
        round.last = page.count == Self.rowsInPass ? page.last?.id : nil
        if round.last == nil { round.kinds.removeFirst() }
        round.earliestNext = .now + rest
        try await remove(page, of: kind, at: runtime)
        return .soon
    }

    private func remove(_ page: [Resource], of kind: ResourceKind, at runtime: PlacementRuntime) async throws(KMSError)
    {
        let now = core.wallClock()
        var ended: [[ResourceChange]] = []
        // Expired rows are left to the expiry of resources, which does not trust the date alone.
        for resource in page where !resource.isExpired(at: now) {
            guard try hasEnded(resource, of: kind, at: runtime) else { continue }
            let rows = try [resource] + (kind.name == TokenRow.kindName ? companions(of: resource, at: runtime) : [])
            ended.append(rows.map { .delete($0.id, expectedGeneration: $0.generation) })
        }
        let entries = stride(from: 0, to: ended.count, by: Self.tokensInEntry).map { start in
            KeyCommand.Body.resources(Array(ended[start...].prefix(Self.tokensInEntry).joined()))
        }
        if !entries.isEmpty { try await core.proposer.proposeOnce(all: entries, at: runtime) }
    }

    /// A revoked name or certificate is no reason, because it can be taken off the list again.
    private func hasEnded(_ resource: Resource, of kind: ResourceKind, at runtime: PlacementRuntime) throws(KMSError)
        -> Bool
    {
        switch kind.name {
        case TokenRow.kindName:
            let row = try StoredResource<TokenRow>(resource).value
            guard try tokens.exists(row.origin, at: runtime) else { return true }
            return try tokens.ancestors(of: row, at: runtime, now: 0) == nil
        case UserTokenRow.kindName:
            let row = try StoredResource<UserTokenRow>(resource).value
            let credential = try tokens.credentials.credential(row.credential, of: .token, at: runtime)
            return credential?.resource.generation != row.generation
        default:
            guard let record = SecretIDRecord(body: resource.body), let tenant = resource.id.tenant else {
                return false
            }
            let method = SecretIDRecord.method(inName: resource.id.name)
            let table = ResourceTable(of: runtime, at: core)
            return try table.generation(ofRole: record.role, in: method, of: tenant) != record.roleGeneration
        }
    }

    private func companions(of token: Resource, at runtime: PlacementRuntime) throws(KMSError) -> [Resource] {
        let table = ResourceTable(of: runtime, at: core)
        let ids = [
            try table.id(of: TokenTenantRow.self, tenant: nil, name: token.id.name),
            try table.id(of: WrappedAnswerRow.self, tenant: token.id.tenant, name: token.id.name),
        ]
        return ids.compactMap { runtime.view.resource($0) }
    }
}

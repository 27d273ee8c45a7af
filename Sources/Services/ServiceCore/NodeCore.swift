package import Audit
package import Cluster
package import KeyModel
package import KeyReplication
package import Raft

/// What all services of a node share: its placements, its key material, and the way through a call.
///
/// A service runs each call inside `serve`, which writes the audit record. It begins with `admit`, which makes the
/// checks in their one order, and changes replicated state through `proposer`.
package final class NodeCore: Sendable {
    package let node: String
    package let region: Region
    package let clusterID: [UInt8]
    package let cluster: ClusterNode
    package let placements: PlacementTable
    package let directory: DirectoryView
    package let materials: KeyUnwrapper
    package let audit: AuditLog
    /// Nil where each call writes the record of its change itself.
    package let changes: ChangeAuditor?
    package let failures: FailureLog
    package let locks: SovereigntyLocks
    /// The kinds of resource in placements that this node joins. Only tests have others than the shipped ones.
    package let resourceCatalog: ResourceCatalog
    /// Milliseconds since 1970.
    package let wallClock: @Sendable () -> Int64

    package let access: AccessRules
    package let recorder: CallRecorder
    package let usage = UsageTracker()
    package let founding = FoundingGroups()
    package let absences = PlannedAbsences()
    let nameResolvers: [KeyNameResolver]
    private let random: @Sendable (Int) throws -> [UInt8]

    package init(
        node: String, region: Region, clusterID: [UInt8], cluster: ClusterNode, placements: PlacementTable,
        directory: DirectoryView, materials: KeyUnwrapper, audit: AuditLog, changes: ChangeAuditor? = nil,
        failures: FailureLog = FailureLog(), locks: SovereigntyLocks = .all,
        resourceCatalog: ResourceCatalog = .shipped,
        nameResolvers: [KeyNameResolver] = [],
        random: @escaping @Sendable (Int) throws -> [UInt8], wallClock: @escaping @Sendable () -> Int64
    ) {
        self.node = node
        self.region = region
        self.clusterID = clusterID
        self.cluster = cluster
        self.placements = placements
        self.directory = directory
        self.materials = materials
        self.audit = audit
        self.changes = changes
        self.failures = failures
        self.locks = locks
        self.resourceCatalog = resourceCatalog
        self.nameResolvers = nameResolvers
        self.random = random
        self.wallClock = wallClock
        access = AccessRules(placements: placements, directory: directory, wallClock: wallClock)
        recorder = CallRecorder(audit: audit, failures: failures)
    }

    package var proposer: Proposer { Proposer(core: self) }
    package var tenantKeys: TenantKeys { TenantKeys(core: self) }

    /// Bytes from the system's generator.
    package func randomBytes(_ count: Int) throws(KMSError) -> [UInt8] {
        do {
            return try random(count)
        } catch {
            throw KMSError(.internalError, "no random bytes could be drawn", cause: error)
        }
    }

    /// The context of a step that the node takes without a caller. It expires after 5 s.
    package var ownContext: RequestContext {
        RequestContext(
            requestID: "", principal: "node/\(node)", authentication: .ownStep, source: "", door: "node",
            receivedAt: monotonicNow(), deadline: .now + .seconds(5))
    }

    /// The placement, if this node serves it. Otherwise the error names the holders' endpoints where it can.
    package func runtime(of name: PlacementName) throws(KMSError) -> PlacementRuntime {
        if let runtime = placements[name] {
            guard runtime.status.isFenced else { return runtime }
            throw KMSError(
                .stale, "the replica of placement \(name) at node \(node) is fenced: see `claviger recover`")
        }
        let state = directory.state
        let groups = state.groups(of: name)
        // A node that comes back without its disk serves nothing yet; the other holders do.
        let isAssigned = groups.contains { $0.holders.contains(cluster.replica.rawValue) }
        guard state.cluster != nil, !isAssigned else {
            throw KMSError(.stale, "node \(node) has not joined placement \(name) yet")
        }
        guard state.placement(name) != nil else {
            throw KMSError(reason: .notFound(.placement), "there is no placement \(name)")
        }
        // Clients that have not heard of a move yet must go on to the other holders.
        let hasLeft = groups.contains { $0.departure(of: cluster.replica.node) != nil }
        guard !hasLeft else {
            throw KMSError(
                reason: .movedTo(endpoints: endpoints(of: name)), "node \(node) no longer holds placement \(name)")
        }
        throw KMSError(
            reason: .servedAt(endpoints: endpoints(of: name)),
            "keys of placement \(name) are not served by node \(node) in region \(region.name)")
    }

    /// Throws until this node has the directory's rows, so that its callers go on to other nodes.
    package func requireDirectory() throws(KMSError) {
        guard directory.state.cluster != nil else {
            throw KMSError(.stale, "node \(node) has not joined the federation yet")
        }
    }

    /// The API endpoints of a placement's holders.
    func endpoints(of name: PlacementName) -> [String] {
        let state = directory.state
        return state.groups(of: name).flatMap(\.replicas).compactMap { state.node(replica: $0)?.apiEndpoint }
    }

    /// The API endpoints of those holders whose regions may see the placement's plaintext.
    func endpoints(servingPlaintextUnder rule: Placement) -> [String] {
        let state = directory.state
        let holders = state.groups(of: rule.name).flatMap(\.holders).compactMap { state.node(replica: $0) }
        let serving = holders.filter { state.region(named: $0.region).map(rule.permitsPlaintext(region:)) ?? false }
        return serving.map(\.apiEndpoint)
    }
}

extension GroupID {
    /// The group that all nodes share.
    package static let directory = GroupID(1)
}

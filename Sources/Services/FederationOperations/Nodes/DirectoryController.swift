package import Cluster
package import KeyModel
package import KeyReplication
import Raft
package import ServiceCore
import Synchronization

/// This node's part in the directory: starts the cluster's record if nobody has, keeps its own entry there, and as the
/// leader makes the members of the directory's group what its rows say.
package final class DirectoryController: Sendable {

    private let cluster: ClusterNode
    private let view: DirectoryView
    private let start: Start
    private let wallClock: @Sendable () -> Int64
    private let observe: @Sendable (KMSError) -> Void

    /// Assigned endpoints at which this process listens.
    private let opened = Mutex<[EndpointPair]>([])
    private let trigger = Trigger()

    /// What the topology file says of the beginning, and what this node says of itself.
    package struct Start: Sendable {
        package var clusterID: [UInt8]
        package var regions: [Region]
        package var operators: [String]
        package var node: DirectoryNode

        package init(clusterID: [UInt8], regions: [Region], operators: [String], node: DirectoryNode) {
            self.clusterID = clusterID
            self.regions = regions
            self.operators = operators
            self.node = node
        }
    }

    package init(
        cluster: ClusterNode, view: DirectoryView, start: Start, wallClock: @escaping @Sendable () -> Int64,
        observe: @escaping @Sendable (KMSError) -> Void
    ) {
        self.cluster = cluster
        self.view = view
        self.start = start
        self.wallClock = wallClock
        self.observe = observe
    }

    /// Works until cancelled: less often once this node's entry is in the directory as it should be.
    package func run() async {
        await cluster.watchDirectory(trigger).run(pause: .milliseconds(isRegistered ? 500 : 200)) { _ in
            await attemptPass(observe: observe, reconcile)
        }
    }

    private func reconcile() async throws(KMSError) -> NextPass {
        try await register()
        return try await reconcileMembers().or(isRegistered ? .settled : .soon)
    }

    /// Whether the directory knows this node with its present store and key, at endpoints where it listens.
    package var isRegistered: Bool {
        guard let entry = view.state.node(start.node.number) else { return false }
        return entry.incarnation == start.node.incarnation && entry.storeID == start.node.storeID
            && entry.sealingKey == start.node.sealingKey && listens(at: entry.endpoints)
    }

    /// This node as it describes itself.
    package var ownEntry: DirectoryNode { start.node }

    private func listens(at endpoints: EndpointPair) -> Bool {
        endpoints == start.node.endpoints || opened.withLock { $0.contains(endpoints) }
    }

    /// The operator's endpoints for this node, unless its own file has been changed since.
    private var override: EndpointOverride? {
        guard let override = view.state.node(start.node.number)?.override, override.replaced == start.node.endpoints,
            override.assigned != override.replaced
        else { return nil }
        return override
    }

    /// Endpoints that an operator has assigned and at which this node does not listen yet.
    package var endpointsToOpen: EndpointPair? { override.flatMap { listens(at: $0.assigned) ? nil : $0.assigned } }

    /// Notes that the node is reached there: others are told now.
    package func didOpen(_ endpoints: EndpointPair) {
        opened.withLock { $0.append(endpoints) }
        trigger.fire()
    }

    /// This node's entry as it should be; nil if the directory has it so.
    private var changedEntry: DirectoryNode? {
        let present = view.state.node(start.node.number)
        var entry = start.node
        if let override, let present {
            entry.override = override
            entry.endpoints = [override.assigned, present.endpoints].first(where: listens) ?? entry.endpoints
        }
        return entry == present || present?.isRemoved == true ? nil : entry
    }

    private func register() async throws(KMSError) {
        guard let status = cluster.publishedStatus(of: GroupID.directory), status.leader != .none else { return }
        if view.state.cluster == nil {
            guard status.isLeader else { return }
            try await propose(
                .bootstrap(
                    cluster: start.clusterID, regions: start.regions, nodes: [start.node], operators: start.operators))
        }
        guard changedEntry != nil, view.state.cluster != nil else { return }
        // An entry made from old rows would drop endpoints that were assigned since.
        try await cluster.quorumRead(of: GroupID.directory)
        guard let entry = changedEntry else { return }
        try await propose(view.state.node(entry.number) == nil ? .registerNode(entry) : .renewNode(entry))
    }

    private func reconcileMembers() async throws(KMSError) -> NextPass {
        guard cluster.publishedStatus(of: GroupID.directory)?.isLeader == true, view.state.cluster != nil,
            let status = await cluster.statuses().first(where: { $0.group == GroupID.directory })
        else { return .settled }
        let step = MembershipPlan(directory: view.state, members: status.membership).next(from: status)
        try await cluster.take(step, in: GroupID.directory)
        // No event tells that a learner has caught up.
        return step == .done ? .settled : .soon
    }

    /// Proposes a directory command and returns its outcome; a refusal is thrown.
    @discardableResult
    package func propose(
        _ body: DirectoryCommand.Body, principal: String? = nil, deadline: ContinuousClock.Instant = .now + .seconds(5)
    ) async throws(KMSError) -> Written<DirectoryOutcome> {
        let header = CommandHeader(proposedAt: wallClock(), principal: principal ?? "node/\(start.node.name)")
        return try await cluster.submit(DirectoryCommand(body, header: header), deadline: deadline)
    }

}

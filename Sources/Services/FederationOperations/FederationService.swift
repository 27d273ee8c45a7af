import Audit
import Cluster
import KeyCrypto
package import KeyModel
package import KeyReplication
package import Peering
import Raft
package import ServiceCore

/// The use cases of the cluster itself: what it is, what it should be, who leads, who leaves and who comes back.
package final class FederationService: Sendable {
    package let core: NodeCore
    package let controller: DirectoryController
    let network: any PeerNetwork
    private let hints: LeaderHints
    private let startDrain: @Sendable () -> Void
    let drainReservation: DrainReservation
    /// The isolation of this node for drills.
    package let isolation: NodeIsolation

    package init(
        core: NodeCore, controller: DirectoryController, network: any PeerNetwork, hints: LeaderHints,
        startDrain: @escaping @Sendable () -> Void, isDraining: @escaping @Sendable () -> Bool, isolation: NodeIsolation
    ) {
        self.core = core
        self.controller = controller
        self.network = network
        self.hints = hints
        self.startDrain = startDrain
        self.isolation = isolation
        drainReservation = DrainReservation(on: network, among: core.absences, isDraining: isDraining)
        ProgramSurvey.serve(on: network)
    }

    package var directory: DirectoryState { core.directory.state }

    /// Why this node is fenced; nil while it is in service.
    package var fence: String? { core.cluster.fence }

    /// Whether a node is this one or connected to it.
    package func isReachable(_ node: DirectoryNode) -> Bool {
        node.name == core.node || network.isConnected(to: ReplicaID(node.replica))
    }

    // MARK: What is

    /// The groups that this node holds, as they are now.
    package func groups() async -> [GroupCondition] {
        let state = directory
        return await core.cluster.statuses().map { status in
            let placement =
                state.group(status.group.rawValue)?.placement.rawValue
                ?? (status.group == GroupID.directory ? "" : "?")
            let matches = status.matches
            let replicas = (status.membership.voters + status.membership.learners).map { replica in
                GroupCondition.Member(
                    node: Self.name(of: replica.rawValue, in: state),
                    isVoter: status.membership.voters.contains(replica),
                    match: matches.first { $0.replica == replica }?.match.rawValue ?? 0)
            }
            let freshness = core.cluster.freshness(of: status.group)
            // A fenced replica's last word on its leader may be of an abandoned history.
            let hasLeader = status.leader != .none && !status.isFenced && !status.hasDiverged
            return GroupCondition(
                id: status.group.rawValue, placement: placement,
                leader: hasLeader ? Self.name(of: status.leader.rawValue, in: state) : "",
                term: status.term.rawValue,
                commit: status.commit.rawValue, applied: status.applied.rawValue, members: replicas,
                freshnessMilliseconds: freshness.map { UInt64(max(0, $0 / .milliseconds(1))) }, stopped: status.stopped,
                featureLevel: self.featureLevel(of: status.group.rawValue, in: state), isFenced: status.isFenced,
                lastTerm: status.lastTerm.rawValue, lastIndex: status.lastIndex.rawValue,
                forgottenPlacement: self.forgottenPlacement(of: status.group, in: state),
                hasDiverged: status.hasDiverged, leadsAlone: status.isLeader && status.mode != .both)
        }
    }

    private func forgottenPlacement(of group: GroupID, in state: DirectoryState) -> String {
        guard state.group(group.rawValue) == nil else { return "" }
        return core.placements.all.first { $0.group == group }?.name.rawValue ?? ""
    }

    private func featureLevel(of group: UInt64, in state: DirectoryState) -> UInt32 {
        guard let name = state.group(group)?.placement else { return state.cluster?.featureLevel ?? 0 }
        return core.placements[name]?.view.featureLevel ?? 0
    }

    /// The leader of a group that this node does not hold, as its holders say; empty when nobody has said.
    package func foreignLeader(of group: UInt64) -> String {
        directory.node(replica: hints.leader(of: group))?.name ?? ""
    }

    private static func name(of replica: UInt64, in state: DirectoryState) -> String {
        state.node(replica: replica)?.name
            ?? "replica-\(ReplicaID(replica).node).\(ReplicaID(replica).incarnation)"
    }

    /// The nodes to which clients go for a group. During a change these are the former holders, and the new ones that
    /// this node sees voting. A fenced node is left out until its next incarnation has come. The non-voters come last,
    /// and only those that have the epoch keys in use.
    package func holders(of group: DirectoryGroup, among conditions: [GroupCondition]) -> [String] {
        let state = directory
        let voters = conditions.first { $0.id == group.id }?.members.filter(\.isVoter).map(\.node) ?? []
        let former = group.previous.compactMap { state.node(ReplicaID($0).node) }.filter(\.hasJoined).map(\.name)
        let wanted = group.replicas.compactMap { state.node(replica: $0)?.name }
        let joined = wanted.filter { name in
            let isNewVoter = voters.contains(name) && !former.contains(name)
            return group.isSettled || isNewVoter
        }
        let serving = core.placements[group.placement]?.view.servingNonVoters ?? hints.servingNonVoters(of: group.id)
        let nonVoters = group.nonVoters.filter(serving.contains).compactMap { state.node(replica: $0)?.name }
        return former + joined + nonVoters.filter { !former.contains($0) }
    }

    /// Where a placement of the directory serves plaintext. Only holders know of a stricter rule that stays in force
    /// until approvers have agreed.
    package func plaintextJurisdictions(of declared: Placement) -> [String] {
        guard let own = core.placements[declared.name]?.view.placement?.placement else {
            return declared.servePlaintextAt
        }
        return declared.noLooser(than: own).servePlaintextAt
    }

    /// The incarnation of this node's disk.
    package var incarnation: UInt16 { core.cluster.replica.incarnation }

    /// How many restores a replica's history has. Nil for the directory, and if the rows have moved on since.
    package func generation(of group: GroupCondition) -> UInt64? {
        guard let name = try? PlacementName(group.placement), let view = core.placements[name]?.view else { return nil }
        let generation = view.placement?.generation
        return view.position.index.rawValue <= group.applied ? generation : nil
    }

    /// The rows of a replica. Nil for the directory, and while the replica is empty.
    package func rows(of group: GroupCondition) -> KeyView? {
        core.placements.all.first { $0.group.rawValue == group.id && $0.view.placement != nil }?.view
    }

    /// Epoch keys in this node's own store, by placement.
    package func heldEpochs() -> [(placement: String, epochs: [UInt32])] {
        var result: [(placement: String, epochs: [UInt32])] = []
        for listing in core.materials.epochs.list() {
            if let place = result.firstIndex(where: { $0.placement == listing.id.placement }) {
                result[place].epochs.append(listing.id.epoch)
            } else {
                result.append((listing.id.placement, [listing.id.epoch]))
            }
        }
        return result
    }

    /// The last epoch of a placement up to which all keys count as wiped. Nil if this node's rows have none.
    package func wipedThrough(in placement: String) -> EpochNumber? {
        guard let name = try? PlacementName(placement) else { return nil }
        return core.placements[name]?.view.wipedThrough
    }

    /// Every client needs the cluster's id, regions, nodes and placements: whoever has a certificate may read them.
    package func authenticate(_ context: RequestContext) throws(KMSError) {
        guard !context.principal.isEmpty else { throw KMSError(.unauthenticated, "a client certificate is required") }
    }

    /// The placements of this node that know the authority of a partner's caller.
    package func placements(ofPartnerIn context: RequestContext) -> [String] {
        core.placements.all.filter { core.partner(of: context, at: $0) != nil }.map(\.name.rawValue)
    }

    /// What nodes and groups are doing is open to the same callers, unless a policy of the directory forbids it.
    package func authorizeRead(in context: RequestContext) throws(KMSError) {
        try authenticate(context)
        guard mayReadCluster(context) else { throw KMSError.denied(.readCluster, on: .cluster, to: context.principal) }
    }

    /// Whether no policy of the directory keeps the caller from what nodes and groups are doing.
    package func mayReadCluster(_ context: RequestContext) -> Bool {
        core.access.allowsInFederation(.readCluster, in: context)
    }

    // MARK: Leading, leaving, coming back

    /// Hands a group's leadership to a node, or to the best successor when the name is empty.
    package func transferLeadership(of group: UInt64, to node: String, in context: RequestContext)
        async throws(KMSError)
    {
        try await core.serve(.transferLeadership, in: context) { call in
            try await core.admitToFederation(call: &call)
            let target = try node.isEmpty ? nil : self.known(node).replica
            call.record.effect = .federation(.leadershipTransferred(group: group, to: node.isEmpty ? nil : node))
            do throws(ClusterError) {
                try await self.core.cluster.transferLeadership(of: GroupID(group), to: target.map { ReplicaID($0) })
            } catch {
                var failure = KMSError(error, wasProposed: false)
                if case .refused = error, let target, let row = self.directory.group(group),
                    row.nonVoters.contains(target)
                {
                    failure.message = "\(node) is a non-voter of placement \(row.placement), and cannot lead it"
                }
                throw failure
            }
        }
    }

    /// Hands this node's leaderships over and lets it finish; only the node itself can be asked.
    package func drain(_ node: String, in context: RequestContext) async throws(KMSError) {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            try self.requireSelf(node)
            call.record.effect = .federation(.draining(node: node))
            try await self.awaitBothRegions(in: context)
            self.startDrain()
        }
    }

    func requireSelf(_ node: String) throws(KMSError) {
        guard node == core.node else {
            throw KMSError(.invalidRequest, "send this call to node \(node) itself; this is node \(core.node)")
        }
    }

    /// Takes this node out of service for so many seconds, 0: back into it; only the node itself can be asked.
    package func isolate(_ node: String, seconds: UInt32, in context: RequestContext) async throws(KMSError) {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            try self.requireSelf(node)
            guard seconds <= NodeIsolation.longestSeconds else {
                throw KMSError(.invalidRequest, "a node is isolated for at most \(NodeIsolation.longestSeconds) s")
            }
            call.record.effect = .federation(seconds == 0 ? .backInService : .isolated(seconds: seconds))
            if seconds == 0 {
                self.isolation.end()
            } else {
                try await self.isolation.begin(seconds: seconds)
            }
        }
    }

    func known(_ name: String) throws(KMSError) -> DirectoryNode {
        guard let node = directory.node(named: name) else {
            throw KMSError(reason: .notFound(.node), "there is no node \(name)")
        }
        return node
    }

}

/// One group as a node sees it.
package struct GroupCondition: Hashable, Sendable {
    /// One member of a group.
    package struct Member: Hashable, Sendable {
        package var node: String
        package var isVoter: Bool
        /// The last index that the member is known to have. Only the leader knows it, and other nodes report zero.
        package var match: UInt64
    }

    package var id: UInt64
    /// The name of the placement, which is empty for the directory.
    package var placement: String
    package var leader: String
    package var term: UInt64
    package var commit: UInt64
    package var applied: UInt64
    package var members: [Member]
    package var freshnessMilliseconds: UInt64?
    package var stopped: String?
    /// The feature level of the group, or zero if this node does not know it.
    package var featureLevel: UInt32
    package var isFenced = false
    /// Where the log of this replica ends.
    package var lastTerm: UInt64 = 0
    package var lastIndex: UInt64 = 0
    /// The name that the replica has for its placement, if the directory does not know the group.
    package var forgottenPlacement = ""
    package var hasDiverged = false
    /// Whether this node leads, and its region commits without the other one.
    package var leadsAlone = false
}

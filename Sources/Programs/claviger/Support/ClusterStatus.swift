import ClientAPI

/// What `cluster status` shows.
struct ClusterStatus: Encodable {
    struct NodeRow: Encodable {
        let node: String
        let number: UInt32
        let region: String
        @Nullable var cloud: String?
        let jurisdictions: [String]
        let health: NodeHealth
        @Nullable var version: String?
        @Nullable var started: String?
        /// Why the node has not answered, or is degraded.
        let problem: String?
    }

    struct ReplicaRow: Encodable {
        let node: String
        let isVoter: Bool
        /// Nil if the node has not answered.
        let applied: UInt64?
        /// Why the replica takes no part any more; nil if it does.
        let stopped: String?
    }

    struct GroupRow: Encodable {
        let group: UInt64
        let name: String
        @Nullable var leader: String?
        let term: UInt64
        let commit: UInt64
        /// The least of the replicas that answered.
        let applied: UInt64
        /// Entries that the slowest replica that answered has still to apply.
        let lag: UInt64
        /// Of the stalest replica that answered; nil if no quorum ever confirmed its state, or if it stopped.
        @Nullable var freshnessMilliseconds: UInt64?
        let replicas: [ReplicaRow]
    }

    let answeredBy: String
    let nodes: [NodeRow]
    let groups: [GroupRow]

    init(_ survey: FederationSurvey) {
        answeredBy = survey.federation.answeredBy
        nodes = survey.federation.nodes.map { Self.row(of: $0, survey) }
        var views: [UInt64: [(node: String, group: Claviger_V1_Group)]] = [:]
        for node in survey.federation.nodes {
            for group in survey.answer(of: node.name)?.status.groups ?? [] {
                views[group.id, default: []].append((node.name, group))
            }
        }
        var known = survey.federation.groups.map(\.id)
        for id in views.keys.sorted() where !known.contains(id) { known.append(id) }
        groups = known.sorted().compactMap { id in
            Self.row(of: id, views[id] ?? [], described: survey.federation.groups.first { $0.id == id }, survey)
        }
    }

    private static func row(of node: Claviger_V1_Node, _ survey: FederationSurvey) -> NodeRow {
        let region = survey.region(named: node.region)
        let status = survey.answer(of: node.name)?.status
        var complaints = status.map { NodeHealth.complaints(of: $0, survey.federation.placements) } ?? []
        if let status, max(1, status.highestFeatureLevel) < survey.featureLevel {
            complaints.append("its program does not know feature level \(survey.featureLevel)")
        }
        return NodeRow(
            node: node.name, number: node.number, region: node.region, cloud: region?.cloud,
            jurisdictions: region?.jurisdictions ?? [],
            health: NodeHealth(status, wasAsked: survey.answers[node.name] != nil, complaints: complaints),
            version: status?.version.unlessEmpty, started: status.flatMap { Timestamp.text($0.started) },
            problem: survey.silence(of: node.name) ?? complaints.joined(separator: "; ").unlessEmpty)
    }

    private static func row(
        of id: UInt64, _ views: [(node: String, group: Claviger_V1_Group)], described: Claviger_V1_Group?,
        _ survey: FederationSurvey
    ) -> GroupRow? {
        // The newest term says who leads, and the leader's own answer which replicas there are.
        let newest = views.max { $0.group.term < $1.group.term }?.group ?? described
        guard let newest else { return nil }
        let ofLeader = views.first { $0.node == newest.leader }?.group ?? newest
        let placement = survey.federation.placements.first { $0.group == id }
        let commit = views.map(\.group.commit).max() ?? newest.commit
        let applied = views.map(\.group.applied).min() ?? newest.applied
        let members =
            ofLeader.replicas.isEmpty
            ? views.map { row(of: $0.node, isVoter: true, $0.group) }
            : ofLeader.replicas.map { replica in
                row(of: replica.node, isVoter: replica.isVoter, views.first { $0.node == replica.node }?.group)
            }
        let freshness = views.map(\.group.freshnessMilliseconds).max() ?? newest.freshnessMilliseconds
        return GroupRow(
            group: id, name: placement?.name ?? (newest.placement.isEmpty ? "directory" : newest.placement),
            leader: newest.leader.unlessEmpty, term: newest.term, commit: commit, applied: applied,
            lag: commit > applied ? commit - applied : 0,
            freshnessMilliseconds: freshness == .max ? nil : freshness, replicas: members)
    }

    private static func row(of node: String, isVoter: Bool, _ group: Claviger_V1_Group?) -> ReplicaRow {
        ReplicaRow(node: node, isVoter: isVoter, applied: group?.applied, stopped: group?.stopped.unlessEmpty)
    }
}

extension ClusterStatus {
    static let nodeColumns: [Column<NodeRow>] = [
        Column("node") { $0.node }, Column("region") { $0.region }, Column("cloud") { $0.cloud ?? "" },
        Column("jurisdictions") { $0.jurisdictions.joined(separator: ",") }, Column("health") { $0.health.rawValue },
        Column("version") { $0.version ?? "-" }, Column("started") { $0.started ?? "-" },
        Column("problem") { $0.problem ?? "" },
    ]

    static let groupColumns: [Column<GroupRow>] = [
        Column("group") { "\($0.group) \($0.name)" }, Column("leader") { $0.leader ?? "-" },
        Column("term") { "\($0.term)" }, Column("commit") { "\($0.commit)" }, Column("applied") { "\($0.applied)" },
        Column("lag") { "\($0.lag)" }, Column("freshness") { $0.freshnessMilliseconds.map { "\($0) ms" } ?? "-" },
        Column("replicas") { $0.replicas.map(text).joined(separator: ", ") },
    ]

    private static func text(_ replica: ReplicaRow) -> String {
        let applied = replica.applied.map { "\($0)" } ?? "?"
        return
            "\(replica.node)\(replica.isVoter ? "" : " learner") \(applied)\(replica.stopped == nil ? "" : " stopped")"
    }
}

/// The health of a node according to its own answer.
enum NodeHealth: String, Encodable {
    case good, sealed, draining, isolated
    /// It answers, and a replica on it does not serve, or will stop at the next command.
    case degraded
    case unreachable
    /// It was not asked.
    case unknown

    /// `status`: nil for a node that has not answered.
    init(_ status: Claviger_V1_NodeStatusResponse?, wasAsked: Bool, complaints: [String]) {
        self =
            switch status {
            case nil: wasAsked ? .unreachable : .unknown
            case .some(let status) where status.isSealed: .sealed
            case .some(let status) where status.isDraining: .draining
            case .some(let status) where status.isolatedSeconds > 0: .isolated
            case .some: complaints.isEmpty ? .good : .degraded
            }
    }

    /// What is wrong with the node's replicas, a phrase for each.
    static func complaints(
        of status: Claviger_V1_NodeStatusResponse, _ placements: [Claviger_V1_Placement]
    ) -> [String] {
        status.groups.compactMap { group in
            let placement = placements.first { $0.group == group.id }
            let name = placement?.name ?? group.placement.unlessEmpty ?? "directory"
            if !group.stopped.isEmpty { return "\(name) stopped here: \(group.stopped)" }
            if group.leader.isEmpty { return "\(name) has no leader here" }
            guard let placement, placement.maximumStalenessMilliseconds > 0 else { return nil }
            if group.freshnessMilliseconds == .max { return "\(name) was never confirmed by a quorum here" }
            guard group.freshnessMilliseconds > placement.maximumStalenessMilliseconds else { return nil }
            return "\(name) was last confirmed \(group.freshnessMilliseconds) ms ago here"
        }
    }
}

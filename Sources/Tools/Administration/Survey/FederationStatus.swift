package import ClientAPI
package import Verification

/// What `federation status` shows.
package struct FederationStatus: Encodable {
    /// A node of the directory, and how it is.
    package struct NodeRow: Encodable, Sendable {
        package let node: String
        package let number: UInt32
        package let region: String
        @Nullable package var cloud: String?
        package let jurisdictions: [String]
        package let health: NodeHealth
        @Nullable package var version: String?
        @Nullable package var started: String?
        /// Why the node has not answered, or is degraded.
        package let problem: String?
    }

    /// One replica of a group.
    package struct ReplicaRow: Encodable, Sendable {
        package let node: String
        package let isVoter: Bool
        /// Nil if the node has not answered.
        package let applied: UInt64?
        /// Why the replica takes no part any more; nil if it does.
        package let stopped: String?
        /// Whether it is assigned to have no vote. Other replicas without a vote are learners that will get one.
        package var isNonVoter = false
        /// Of a non-voter that has answered: the committed entries that it has still to apply.
        package var lag: UInt64?
    }

    /// The directory or a placement, from the answers of its replicas.
    package struct GroupRow: Encodable, Sendable {
        package let group: UInt64
        package let name: String
        @Nullable package var leader: String?
        package let term: UInt64
        package let commit: UInt64
        /// The least of the replicas that answered.
        package let applied: UInt64
        /// Entries that the slowest replica that answered has still to apply.
        package let lag: UInt64
        /// Of the stalest replica that answered; nil if no quorum ever confirmed its state, or if it stopped.
        @Nullable package var freshnessMilliseconds: UInt64?
        package let replicas: [ReplicaRow]
    }

    package let answeredBy: String
    package let nodes: [NodeRow]
    package let groups: [GroupRow]
    /// The warnings and failures of `claviger doctor`, without those about clocks and the caller's own identity.
    package let findings: [Diagnosis.Finding]

    package init(_ survey: FederationSurvey) {
        answeredBy = survey.federation.answeredBy
        let health = survey.health
        let now = Diagnosis.now
        nodes = zip(survey.federation.nodes, health.nodes).map { Self.row(of: $0, $1.findings(now: now), survey) }
        findings = Self.findings(of: health, survey, now: now).filter { $0.severity >= .warning }
        var views: [UInt64: [(node: String, group: Claviger_V1_Group)]] = [:]
        for node in survey.federation.nodes where survey.takesPart(node) {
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

    /// With `--only`, majorities cannot be judged, so the one node's own findings stand alone.
    private static func findings(of health: FederationHealth, _ survey: FederationSurvey, now: Int64)
        -> [Diagnosis.Finding]
    {
        let isAnswered = { (node: FederationHealth.Node) in survey.answer(of: node.name) != nil }
        // A caller without the right to ask learns nothing, which must not read as an outage.
        guard survey.answers.count == health.nodes.count, health.nodes.contains(where: isAnswered) else {
            return health.nodes.filter(isAnswered).flatMap { $0.findings(now: now) }
        }
        var diagnosis = Diagnosis()
        diagnosis.examine(health, now: now)
        return diagnosis.findings
    }

    private static func row(of node: Claviger_V1_Node, _ findings: [Diagnosis.Finding], _ survey: FederationSurvey)
        -> NodeRow
    {
        let region = survey.region(named: node.region)
        let status = survey.answer(of: node.name)?.status
        var complaints = status == nil ? [] : NodeHealth.complaints(among: findings)
        if let status, max(1, status.highestFeatureLevel) < survey.featureLevel {
            complaints.append("the node's release does not support feature level \(survey.featureLevel)")
        }
        return NodeRow(
            node: node.name, number: node.number, region: node.region, cloud: region?.cloud,
            jurisdictions: region?.jurisdictions ?? [],
            health: NodeHealth(status, wasAsked: survey.answers[node.name] != nil, complaints: complaints),
            version: status?.version.unlessEmpty, started: status.flatMap { Timestamp.text($0.started) },
            problem: survey.silence(of: node.name).map(Diagnosis.printable)
                ?? complaints.joined(separator: "; ").unlessEmpty)
    }

    private static func row(
        of id: UInt64, _ views: [(node: String, group: Claviger_V1_Group)], described: Claviger_V1_Group?,
        _ survey: FederationSurvey
    ) -> GroupRow? {
        // The newest term says who leads, and the leader's own answer which replicas there are.
        let running = views.filter { $0.group.stopped.isEmpty }
        let newest = (running.isEmpty ? views : running).max { $0.group.term < $1.group.term }?.group ?? described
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
            leader: newest.stopped.isEmpty ? newest.leader.unlessEmpty : nil, term: newest.term, commit: commit,
            applied: applied,
            lag: commit > applied ? commit - applied : 0,
            freshnessMilliseconds: freshness == .max ? nil : freshness,
            replicas: marking(placement?.nonVoters ?? [], among: members, commit: commit))
    }

    /// A non-voter that has not joined is no member yet, and is listed all the same.
    private static func marking(_ nonVoters: [String], among members: [ReplicaRow], commit: UInt64) -> [ReplicaRow] {
        let absent = nonVoters.filter { name in !members.contains { $0.node == name } }
        return (members + absent.map { row(of: $0, isVoter: false, nil) }).map { member in
            var member = member
            member.isNonVoter = !member.isVoter && nonVoters.contains(member.node)
            if member.isNonVoter { member.lag = member.applied.map { commit - min(commit, $0) } }
            return member
        }
    }

    private static func row(of node: String, isVoter: Bool, _ group: Claviger_V1_Group?) -> ReplicaRow {
        ReplicaRow(node: node, isVoter: isVoter, applied: group?.applied, stopped: group?.stopped.unlessEmpty)
    }
}

extension FederationStatus {
    package static let nodeColumns: [Column<NodeRow>] = [
        Column("node") { $0.node }, Column("region") { $0.region }, Column("cloud") { $0.cloud ?? "" },
        Column("jurisdictions") { $0.jurisdictions.joined(separator: ",") }, Column("health") { $0.health.rawValue },
        Column("version") { $0.version ?? "-" }, Column("started") { $0.started ?? "-" },
        Column("problem") { $0.problem ?? "" },
    ]

    package static let groupColumns: [Column<GroupRow>] = [
        Column("group") { "\($0.group) \($0.name)" }, Column("leader") { $0.leader ?? "-" },
        Column("term") { "\($0.term)" }, Column("commit") { "\($0.commit)" }, Column("applied") { "\($0.applied)" },
        Column("lag") { "\($0.lag)" }, Column("freshness") { $0.freshnessMilliseconds.map { "\($0) ms" } ?? "-" },
        Column("replicas") { $0.replicas.map(text).joined(separator: ", ") },
    ]

    package static let findingColumns: [Column<Diagnosis.Finding>] = [
        Column("result") { $0.severity.rawValue }, Column("check") { $0.check.rawValue }, Column("of") { $0.subject },
        Column("finding") { $0.text },
    ]

    private static func text(_ replica: ReplicaRow) -> String {
        let applied = replica.applied.map { "\($0)" } ?? "?"
        let role = replica.isVoter ? "" : replica.isNonVoter ? " non-voter" : " learner"
        let lag = replica.lag.map { " lag \($0)" } ?? ""
        return "\(replica.node)\(role) \(applied)\(lag)\(replica.stopped == nil ? "" : " stopped")"
    }
}

/// The health of a node according to its own answer.
package enum NodeHealth: String, Encodable, Sendable {
    case good, sealed, draining, isolated
    /// The federation has gone on without its disk, and it refuses all calls.
    case fenced
    /// It answers, and does not serve all that it should, or will not after its next start or the next command.
    case degraded
    case unreachable
    /// It was not asked.
    case unknown

    /// `status`: nil for a node that has not answered.
    package init(_ status: Claviger_V1_NodeStatusResponse?, wasAsked: Bool, complaints: [String]) {
        self =
            switch status {
            case nil: wasAsked ? .unreachable : .unknown
            case .some(let status) where !status.fence.isEmpty || status.health.standing == .fenced: .fenced
            case .some(let status) where status.isSealed: .sealed
            case .some(let status) where status.isDraining: .draining
            case .some(let status) where status.isolatedSeconds > 0: .isolated
            case .some: complaints.isEmpty ? .good : .degraded
            }
    }

    /// What is wrong with a node, a phrase for each. Backups, exports and a host's reserves say nothing of its service.
    package static func complaints(among findings: [Diagnosis.Finding]) -> [String] {
        let isAboutService = { (finding: Diagnosis.Finding) in
            switch finding.check {
            case .node, .membership, .seal, .serving: finding.severity >= .warning
            case .audit, .disk, .certificate: finding.severity == .failure
            default: false
            }
        }
        var phrases: [String] = []
        for finding in findings where isAboutService(finding) {
            let phrase = finding.text
            if !phrases.contains(phrase) { phrases.append(phrase) }
        }
        return phrases
    }
}

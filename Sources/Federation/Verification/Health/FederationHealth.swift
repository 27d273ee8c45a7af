package import Sovereignty

/// What the nodes of a federation said of themselves at one moment. Times are milliseconds since 1970.
package struct FederationHealth: Sendable {
    /// A node's clock, which was read between two readings of the asker's.
    package struct ClockReading: Sendable {
        /// How far it is ahead at the least, or behind if negative: a slow answer is no wrong clock.
        let offset: Double
        let roundTrip: Double

        package init(_ clock: Int64, asked: Int64, answered: Int64) {
            offset = Double(clock) - Double(min(max(clock, asked), answered))
            roundTrip = max(0, Double(answered) - Double(asked))
        }
    }

    /// A node of the directory.
    package struct Node: Sendable {
        let region: String
        let cloud: String
        /// Why it has not answered; nil if it has.
        package var silence: String?
        /// As far as its answer has them.
        package var facts: NodeFacts
        /// Its own judgement, from all of its facts. Nil from an older version.
        package var report: [Diagnosis.Finding]?
        /// Whether its judgement names the exporters that get partial answers. That of 0.3 does not, and also lacks
        /// the states of `Diagnosis+Alerts`.
        package var namesPartialExporters = true
        package var version = ""
        package var highestLevel: UInt32 = 1
        package var clock: ClockReading?
        /// Empty from an older version.
        package var seals: [AutomaticSeal] = []

        package init(_ name: String, region: String, cloud: String) {
            facts = NodeFacts(name)
            self.region = region
            self.cloud = cloud
        }

        package var name: String { facts.name }
        var hasAnswered: Bool { silence == nil }
        var isFenced: Bool { if case .fenced = facts.standing { true } else { false } }
        /// Whether what it says of its groups counts.
        package var takesPart: Bool { hasAnswered && !isFenced && facts.standing != .turnedAway }

        /// Its own judgement, or for an older version the same judgement of what it tells.
        package func findings(now: Int64) -> [Diagnosis.Finding] {
            let derived = Diagnosis(of: facts, now: now).findings
            guard let report else { return derived }
            // The directory may know that the node is fenced before the node does.
            let isUnaware = isFenced && !report.contains { $0.check == .membership && $0.severity == .failure }
            guard !isUnaware else { return derived }
            return namesPartialExporters ? report : Self.completing(report, from: derived)
        }

        /// A node of 0.3 does not judge a replica that is cut off and still serves, but its status has the age.
        private static func completing(_ report: [Diagnosis.Finding], from derived: [Diagnosis.Finding])
            -> [Diagnosis.Finding]
        {
            let isComplaint = { (finding: Diagnosis.Finding) in finding.check == .node && finding.severity >= .warning }
            let missed = derived.filter { finding in
                isComplaint(finding) && !report.contains { isComplaint($0) && $0.placement == finding.placement }
            }
            return missed.isEmpty ? report : report.filter { $0.check != .node || isComplaint($0) } + missed
        }
    }

    /// The directory or a placement, as the directory has it.
    package struct Group: Sendable {
        package let id: UInt64
        /// Empty for the directory.
        let placement: String
        /// They count as its voters where no replica names those.
        let holders: [String]
        /// Nil for the directory, and where an older node does not tell it.
        let survive: FailureDomain?
        /// They are not among the `holders`.
        let nonVoters: [String]
        /// The former holders that have confirmed the wipe of their replicas.
        let wiped: [String]
        /// Nil unless the placement is in two regions.
        package var witness: WitnessFacts?

        package init(
            id: UInt64, placement: String, holders: [String], survive: FailureDomain? = nil, nonVoters: [String] = [],
            wiped: [String] = []
        ) {
            self.id = id
            self.placement = placement
            self.holders = holders
            self.survive = survive
            self.nonVoters = nonVoters
            self.wiped = wiped
        }
    }

    package var nodes: [Node]
    package var groups: [Group]
    /// In force in the directory.
    package var featureLevel: UInt32
    /// What the asker has found in the placements' policies.
    package var policyFindings: [Diagnosis.Finding] = []
    /// A note for each question that a node has left open, although it has answered others.
    package var unchecked: [Diagnosis.Finding] = []
    package var recovery = RecoveryHints()

    package init(nodes: [Node], groups: [Group], featureLevel: UInt32) {
        self.nodes = nodes
        self.groups = groups
        self.featureLevel = featureLevel
    }
}

/// One group, from the answers of all nodes.
package struct GroupHealth {
    typealias View = (node: String, replica: NodeFacts.Replica)

    private static let directoryGroup: UInt64 = 1

    let group: FederationHealth.Group
    /// The replicas that run, on nodes that take part.
    let running: [View]
    package let voters: [String]
    /// The replicas that wait for a recovery, also at fenced nodes.
    private let waiting: [View]
    /// A node that is turned away although it has counted more restores than those that turn it away.
    package let displaced: (restored: String, former: [String])?
    /// By the names of voters. Empty unless the placement is in two regions.
    package let regions: [String: String]
    /// The directory's voters, and those of them that do not work. Nil unless the placement is in two regions.
    private let witness: (voters: [String], absent: [String])?

    package init(_ group: FederationHealth.Group, among nodes: [FederationHealth.Node]) {
        let directory = group.witness.map { _ in
            GroupHealth(.init(id: Self.directoryGroup, placement: "", holders: nodes.map(\.name)), among: nodes)
        }
        witness = directory.map { ($0.voters, $0.absent) }
        let places =
            group.witness == nil
            ? [] : nodes.flatMap { [($0.name, $0.region), (Self.formerVoter(of: $0.name), $0.region)] }
        regions = Dictionary(places) { first, _ in first }
        func views(at nodes: [FederationHealth.Node]) -> [View] {
            nodes.compactMap { node in node.facts.replicas.first { $0.group == group.id }.map { (node.name, $0) } }
        }
        let counted = views(at: nodes.filter(\.takesPart))
        let running = counted.filter { $0.replica.stopped == nil }
        // The newest term says who leads, and the leader's own answer who votes.
        let newest = running.filter { !$0.replica.voters.isEmpty }.max { $0.replica.term < $1.replica.term }?.replica
        let ofLeader = running.first { $0.node == newest?.leader && !$0.replica.voters.isEmpty }?.replica ?? newest
        self.group = group
        self.running = running
        // A replica that has missed a move still names voters that have left.
        let hasMissedMove = ofLeader.map { $0.leader.isEmpty && $0.voters.contains(where: group.wiped.contains) }
        voters = (hasMissedMove == true ? nil : ofLeader?.voters) ?? group.holders
        waiting = counted.filter(\.replica.isFenced) + views(at: nodes.filter(\.facts.standing.mayReturnWithStores))
        let unfenced = views(at: nodes.filter { $0.hasAnswered && !$0.isFenced }).filter { $0.replica.applied > 0 }
        let rejected = views(at: nodes.filter { $0.facts.standing == .turnedAway })
        displaced =
            rejected.lazy.compactMap { view in
                let former = unfenced.filter { $0.replica.generation ?? 0 < view.replica.generation ?? 0 }
                return former.isEmpty ? nil : (view.node, former.map(\.node))
            }.first
    }

    /// The name of a voter whose node has a later incarnation by now.
    package static func formerVoter(of node: String) -> String { "the former \(node)" }

    var hasCloudGoal: Bool { group.survive?.covers(.cloud) == true }
    var isDirectory: Bool { group.placement.isEmpty }
    var name: String { isDirectory ? "directory" : group.placement }

    /// The voters whose replica does not run, knows no leader, or was confirmed too long ago.
    package var absent: [String] { voters.filter { !works($0) } }

    /// The voters that may know a leader and serve, but that no quorum has confirmed of late. They would not carry one.
    var unconfirmed: [String] {
        let patience = QuorumStanding.usualPatience
        let late = running.filter { view in view.replica.age.map { .milliseconds($0) > patience } ?? true }
        return late.map(\.node).filter(voters.contains)
    }

    /// The non-voters whose replica does not work in that sense.
    var absentNonVoters: [String] { group.nonVoters.filter { !works($0) } }

    private func works(_ node: String) -> Bool {
        running.contains { $0.node == node && !$0.replica.leader.isEmpty && !$0.replica.isStale }
    }

    /// The voters as they stand now, and after the loss of these nodes. The witness loses those too.
    package func electorate(without lost: [String] = []) -> Electorate<String> {
        var electorate = Electorate(voters, mode: group.witness?.mode) { regions[$0] }
        if let witness {
            let works = { (voter: String) in !lost.contains(voter) && !witness.absent.contains(voter) }
            electorate.witnesses = (witness.voters.filter(works), Electorate(witness.voters).margin(with: works))
        }
        electorate.hasWitness = hasWitness(without: lost + absentWitnesses)
        electorate.loneLeader = running.first { $0.replica.leadsAlone && works($0.node) }?.node
        return electorate
    }

    /// How many more voters may fail; negative without a quorum.
    package func margin(without lost: [String]) -> Int { electorate(without: lost).margin { !lost.contains($0) } }

    /// Whether the group would go on without these nodes if all others were well, as its topology means it to.
    func isMeantToSurvive(lossOf lost: [String]) -> Bool {
        var electorate = Electorate(voters, mode: group.witness.map { _ in .both }) { regions[$0] }
        electorate.hasWitness = hasWitness(without: lost)
        return electorate.canGoOn { !lost.contains($0) }
    }

    /// Whether the directory could grant a term now.
    var hasWitness: Bool { hasWitness(without: witness?.absent ?? []) }

    /// The directory's voters that do not work, for a placement in two regions.
    var absentWitnesses: [String] { witness?.absent ?? [] }

    private func hasWitness(without lost: [String]) -> Bool {
        witness.map { Electorate($0.voters).canGoOn { !lost.contains($0) } } ?? false
    }

    var hasMajority: Bool { margin(without: absent) >= 0 }

    /// The leaders, if more than one can acknowledge writes. A leader that has just lost its office is none of them:
    /// each node gave one answer, so two majorities of the same voters cannot follow different leaders.
    var rivals: [View] {
        let leaders = running.filter { $0.replica.leader == $0.node }
        let rivals = leaders.filter { leader in
            let followers = running.filter {
                $0.replica.leader == leader.node && $0.replica.term == leader.replica.term
            }
            var electorate = Electorate(leader.replica.voters, mode: group.witness?.mode) { regions[$0] }
            electorate.hasWitness = false
            electorate.loneLeader = leader.replica.leadsAlone ? leader.node : nil
            let sharesTerm = leaders.count { $0.replica.term == leader.replica.term } > 1
            return sharesTerm || electorate.canGoOn(with: followers.map(\.node).contains)
        }
        return rivals.count > 1 ? rivals : []
    }

    /// Whether two histories of the group are in service.
    package var hasRivals: Bool { !rivals.isEmpty }

    /// A node whose replica has stopped in a later history than the one in service. Holders that missed a recovery go
    /// on below its term.
    var holderOfLaterHistory: String? {
        guard !isDirectory, hasMajority, let term = running.map(\.replica.term).max() else { return nil }
        return waiting.filter { $0.replica.lastTerm > term }.max { $0.replica.lastTerm < $1.replica.lastTerm }?.node
    }

    /// Two replicas that have applied equally much, and count different numbers of restores.
    var diverged: (View, View)? {
        let known = running.filter { $0.replica.generation != nil && $0.replica.applied > 0 }
        for view in known {
            let other = known.first {
                $0.replica.applied == view.replica.applied && $0.replica.generation != view.replica.generation
            }
            if let other { return (view, other) }
        }
        return nil
    }
}

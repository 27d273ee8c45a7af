import Administration
import ClientAPI
import KeyModel
import Verification

/// What the nodes n0 to n4 answer. All hold the directory, the first three vote in it, and those also hold `eu`.
struct Statuses {
    static let directory = FederationSurvey.directoryGroup
    static let eu: UInt64 = 2
    private static let names = ["n0", "n1", "n2", "n3", "n4"]

    var placement = Claviger_V1_Placement()
    /// A node without an entry is silent.
    private var nodes: [String: Claviger_V1_NodeStatusResponse] = [:]

    /// The last two nodes hold `eu` without a vote if `withNonVoters` is set.
    init(withNonVoters: Bool = false) {
        let voters = Array(Self.names.prefix(3))
        placement.name = "eu"
        placement.group = Self.eu
        placement.holders = withNonVoters ? Self.names : voters
        placement.nonVoters = withNonVoters ? ["n3", "n4"] : []
        for name in Self.names {
            var status = Claviger_V1_NodeStatusResponse()
            status.node = name
            status.highestFeatureLevel = FeatureLevel.highest
            status.groups = [Self.replica(of: Self.directory, voters: voters)]
            if placement.holders.contains(name) { status.groups.append(Self.replica(of: Self.eu, voters: voters)) }
            nodes[name] = status
        }
    }

    private static func replica(of id: UInt64, voters: [String]) -> Claviger_V1_Group {
        var group = Claviger_V1_Group()
        group.id = id
        group.placement = id == eu ? "eu" : ""
        group.leader = "n0"
        (group.term, group.lastTerm, group.applied, group.lastIndex) = (3, 3, 10, 10)
        group.generation = 0
        group.featureLevel = FeatureLevel.highest
        group.setVoters(voters)
        if id == eu { group.rows = .init() }
        return group
    }

    mutating func silence(_ names: String...) { for name in names { nodes[name] = nil } }

    mutating func change(_ name: String, _ body: (inout Claviger_V1_NodeStatusResponse) -> Void) {
        guard var status = nodes[name] else { return }
        body(&status)
        nodes[name] = status
    }

    /// Changes the replicas of a group, by default at all nodes.
    mutating func change(
        group id: UInt64, at names: [String] = Statuses.names, _ body: (inout Claviger_V1_Group) -> Void
    ) {
        for name in names {
            change(name) { status in
                for place in status.groups.indices where status.groups[place].id == id { body(&status.groups[place]) }
            }
        }
    }

    /// Gives the directory other voters, of which the last one leads.
    mutating func moveDirectory(to voters: [String]) {
        change(group: Self.directory) {
            $0.setVoters(voters)
            $0.leader = voters[voters.count - 1]
        }
    }

    mutating func fence(_ name: String, because reason: String = "replaced") {
        change(name) { status in
            status.fence = reason
            for place in status.groups.indices { status.groups[place].keep() }
        }
    }

    var survey: FederationSurvey {
        var federation = Claviger_V1_DescribeFederationResponse()
        federation.placements = [placement]
        for (number, name) in Self.names.enumerated() {
            var node = Claviger_V1_Node()
            (node.name, node.region, node.number) = (name, name, UInt32(number + 1))
            federation.nodes.append(node)
        }
        let answers = Self.names.map { name -> (String, Result<FederationSurvey.Answer, ClientError>) in
            guard let status = nodes[name] else { return (name, .failure(ClientError(.unreachable, "refused"))) }
            return (name, .success(.init(status: status, inventory: .init())))
        }
        return FederationSurvey(federation: federation, answers: Dictionary(uniqueKeysWithValues: answers))
    }

    /// The doctor's warnings and failures.
    var findings: [Diagnosis.Finding] { FederationStatus(survey).findings }
    var allAdvice: String { findings.compactMap(\.advice).joined(separator: "\n") }
    var plan: [String] { findings.filter { $0.check == .recovery }.map(\.text) }

    func advice(_ check: Diagnosis.Check, _ subject: String) -> String {
        findings.first { $0.check == check && $0.subject == subject }?.advice ?? "no such finding"
    }
}

extension Claviger_V1_Group {
    mutating func setVoters(_ names: [String]) {
        replicas = names.map { name in
            var replica = Claviger_V1_Replica()
            (replica.node, replica.isVoter) = (name, true)
            return replica
        }
    }

    /// Stops the replica with its log intact.
    mutating func keep() {
        (isFenced, leader) = (true, "")
        stopped = "fenced: this replica is kept for a recovery"
    }

    mutating func empty() { (leader, applied, lastTerm, lastIndex) = ("", 0, 0, 0) }
}

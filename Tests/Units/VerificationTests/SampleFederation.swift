import Files
import Verification

/// Nodes n0, n1, … that all vote in the placement `eu`, which n0 or the first node that is up leads.
struct SampleFederation {
    static let minute: Int64 = 60_000
    static let hour = 60 * minute
    static let day = 24 * hour

    var nodes: [FederationHealth.Node]
    var groups: [FederationHealth.Group]
    var featureLevel: UInt32 = 1
    /// The nodes that send no judgement of their own.
    var older: Set<String> = []

    /// Each region is in a cloud of its own, unless `cloud` names one for all.
    init(
        _ regions: [String] = ["a", "b", "c"], down: Set<String> = [], cloud: String? = nil, withDirectory: Bool = false
    ) {
        let names = regions.indices.map { "n\($0)" }
        let ids: [(id: UInt64, placement: String)] = withDirectory ? [(1, ""), (2, "eu")] : [(2, "eu")]
        groups = ids.map { FederationHealth.Group(id: $0.id, placement: $0.placement, holders: names) }
        nodes = zip(names, regions).map { name, region in
            var node = FederationHealth.Node(name, region: region, cloud: cloud ?? region)
            node.silence = down.contains(name) ? "refused" : nil
            node.facts.host = Self.host
            node.facts.replicas = ids.map { group in
                var replica = NodeFacts.Replica(group: group.id, placement: group.placement)
                replica.leader = names.first { !down.contains($0) } ?? ""
                replica.term = 3
                replica.applied = 10
                replica.voters = names
                replica.generation = 0
                replica.age = 0
                return replica
            }
            var placement = NodeFacts.Placement("eu", service: .serves)
            placement.backups = Self.backups
            node.facts.placements = [placement]
            return node
        }
    }

    private static var host: HostState {
        var host = HostState()
        host.store = .init(free: 50 << 30, total: 100 << 30)
        host.audit = host.store
        host.descriptorLimit = 16_384
        host.lockLimit = 8 << 20
        return host
    }

    /// An hourly backup at time 1, whose three shares were found since.
    static var backups: BackupFacts {
        var backups = BackupFacts()
        backups.hasCustodians = true
        backups.required = 2
        backups.interval = hour
        backups.lastBackupAt = 1
        backups.escrows = [.init(epoch: 1, shares: ["ann", "bob", "cleo"].map { .init(custodian: $0, checkedAt: 1) })]
        return backups
    }

    func findings(without regions: [String] = []) -> [Diagnosis.Finding] {
        var nodes = nodes
        for index in nodes.indices where !older.contains(nodes[index].name) && nodes[index].report == nil {
            nodes[index].report = Diagnosis(of: nodes[index].facts, now: 0).findings
        }
        var diagnosis = Diagnosis()
        diagnosis.examine(
            FederationHealth(nodes: nodes, groups: groups, featureLevel: featureLevel), without: regions, now: 0)
        return diagnosis.findings
    }

    /// Everything but what is `ok`, as "severity check subject".
    func complaints(without regions: [String] = []) -> [String] {
        findings(without: regions).filter { $0.severity != .ok }.map { "\($0.severity) \($0.check) \($0.subject)" }
    }

    func advice(_ check: Diagnosis.Check, _ subject: String) -> String {
        findings().first { $0.check == check && $0.subject == subject }?.advice ?? ""
    }

    /// Changes every replica of a node.
    mutating func changeReplicas(of index: Int, _ change: (inout NodeFacts.Replica) -> Void) {
        for place in nodes[index].facts.replicas.indices { change(&nodes[index].facts.replicas[place]) }
    }
}

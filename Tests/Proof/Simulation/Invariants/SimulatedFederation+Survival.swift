import Bytes
import KeyModel
import KeyReplication
import Raft
import Sovereignty

/// What must hold of a placement with `survive: cloud`. The checks count for themselves, and use no rule of production.
extension SimulatedFederation {
    /// I54 for the newest directory and the newest members.
    func checkCloudGoals() {
        for group in target.directory.groups where rule(of: GroupID(group.id))?.survive == .cloud {
            checker.require(
                survivesAnyCloud(group.nodes.map(Int.init)), "I54",
                "group \(group.id) is assigned to \(group.nodes), which do not survive the loss of a cloud")
            guard let members = checker.groups[GroupID(group.id)]?.membership.value else { continue }
            checkCloudGoal(of: GroupID(group.id), with: members)
        }
    }

    /// I54: the voters survive the loss of any cloud, in both halves of a joint configuration.
    func checkCloudGoal(of group: GroupID, with members: Membership) {
        guard rule(of: group)?.survive == .cloud, target.directory.group(group.rawValue)?.replicas.isEmpty == false
        else { return }
        for half in [members.voters, members.votersOutgoing] {
            checker.require(
                survivesAnyCloud(half.map(SimulatedNode.number)), "I54",
                "group \(group.rawValue) has \(InvariantChecker.text(members)), and would not survive every cloud")
        }
    }

    /// I55: holders in two clouds have stored each epoch key that wraps anything.
    func checkEpochClouds(in group: GroupID, _ history: WrapHistory) {
        guard let record = history.view.placement, record.placement.survive == .cloud else { return }
        let founders = plan.placements.first { $0.group == group }?.holders.map { SimulatedNode.replica(of: $0, 1) }
        for epoch in history.view.openEpochs where epoch.state == .active && epoch.isNeeded {
            let copies = (history.copies[epoch.keyCheckValue.bigEndian(at: 0)] ?? [])
                .union(epoch.number == .first ? founders ?? [] : [])
            let regions = history.view.holders.filter { copies.contains(ReplicaID($0.replica)) }.map(\.region)
            let clouds = Set(record.regions.filter { regions.contains($0.name) }.map(\.cloud))
            checker.require(
                clouds.count >= 2, "I55",
                "group \(group.rawValue): the key of epoch \(epoch.number) is only in \(clouds)")
        }
    }
}

import Cluster
import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("What the leader of a group in two regions does with its members and epochs")
struct RegionLeaderTests {
    @Test func `only a group that the directory has in two regions is founded with them`() throws {
        var scene = try RegionScene()
        #expect(Membership(founding: scene.group, in: scene.state) == RegionScene.members)
        scene.group.regions = []
        #expect(Membership(founding: scene.group, in: scene.state) == Scene.members(1, 2))
    }

    @Test func `members that have their regions need no step, and others get them`() throws {
        var scene = try RegionScene()
        let view = try RegionScene.rows().replica.view
        #expect(LeaderStep(for: scene.group, in: scene.state, view: view, status: scene.status) == nil)
        scene.status.membership.regions = []
        let plan = MembershipPlan(of: scene.group, in: scene.state, view: view)
        let step = plan.next(
            from: scene.status.membership, leader: RegionScene.replica, caughtUp: RegionScene.members.voters)
        let update = MembershipChange.Change(.updateReplica, RegionScene.replica)
        #expect(step == MembershipPlan.Step.change([update], regions: RegionScene.members.regions))
    }

    @Test func `the rows keep the rule of two regions for as long as one of them can go alone`() throws {
        var scene = try RegionScene()
        let rows = try RegionScene.rows()
        let view = rows.replica.view
        let ordinary = Placement(name: Scene.name, version: 2, allowedJurisdictions: ["EU"])
        scene.state.placements = [ordinary]
        scene.group = DirectoryGroup(id: 2, placement: Scene.name, replicas: Scene.replicas(1, 2, 3), version: 2)
        let during = LeaderStep(for: scene.group, in: scene.state, view: view, status: scene.status)
        scene.status.membership = Scene.members(1, 2, 3)
        let after = LeaderStep(for: scene.group, in: scene.state, view: view, status: scene.status)

        let assignment = ReplicaAssignment(version: 2, replicas: Scene.replicas(1, 2, 3))
        #expect(during == LeaderStep.propose(.assignReplicas(assignment, regions: scene.state.regions)))
        #expect(after == LeaderStep.propose(.updatePlacement(ordinary, regions: scene.state.regions)))

        try rows.apply(.beginMode(.alone(region: RegionScene.own, term: 1)))
        #expect(LeaderStep(for: scene.group, in: scene.state, view: view, status: scene.status) == during)
    }

    @Test func `no epoch begins while one region is alone`() throws {
        let rows = try RegionScene.rows()
        func dueSteps() -> [EpochStep] {
            EpochStep.due(
                in: rows.replica.view, replica: RegionScene.replica.rawValue, isLeader: true,
                stored: [(epoch: EpochNumber.first, checkValue: [9])], now: 1000 * Milliseconds.day)
        }
        try rows.apply(.beginMode(.alone(region: RegionScene.own, term: 1)))
        #expect(dueSteps().isEmpty)
        try rows.apply(.beginMode(.both(term: 1, RegionScene.lineage)))
        #expect(dueSteps() == [EpochStep.begin(EpochNumber(2))])
    }
}

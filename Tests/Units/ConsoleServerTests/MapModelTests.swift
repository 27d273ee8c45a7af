import ClientAPI
import ConsoleServer
import SwiftProtobuf
import Testing

/// The placement `eu` on the nodes a, b and c, of which a and b share a cloud. The node d is outside the EU.
private struct Site {
    var model = MapModel(jurisdictions: [])
    var timeline = Timeline()
    var now: Int64 = 1_000_000

    init(jurisdictions: [String] = [], mayRead: Bool = true) {
        model = MapModel(jurisdictions: jurisdictions)
        describe(mayRead: mayRead)
        guard mayRead else { return }
        for node in ["a", "b", "c"] { answer(node) }
        model.record(Claviger_V1_NodeStatusResponse(), of: "d", at: now)
        model.record(Claviger_V1_InventoryResponse(), of: "d", at: now)
    }

    var picture: MapPicture { model.picture(at: now) }
    var row: MapPicture.Row { picture.rows[0] }

    mutating func describe(mayRead: Bool = true, down: [String] = [], nonVoters: [String] = []) {
        var federation = Claviger_V1_DescribeFederationResponse()
        for (index, name) in ["a", "b", "c", "d"].enumerated() {
            var region = Claviger_V1_Region()
            region.name = name
            region.cloud = index < 2 ? "aws" : "gcp"
            region.jurisdictions = [name == "d" ? "US" : "EU"]
            var node = Claviger_V1_Node()
            node.name = name
            node.region = name
            node.number = UInt32(index + 1)
            node.health = down.contains(name) ? .down : .good
            federation.regions.insert(region, at: 0)
            federation.nodes.append(node)
        }
        var placement = Claviger_V1_Placement()
        placement.name = "eu"
        placement.group = 2
        placement.jurisdictions = ["EU"]
        placement.holders = ["a", "b", "c"]
        placement.nonVoters = nonVoters
        placement.maximumStalenessMilliseconds = 60_000
        federation.placements = [placement]
        if mayRead { federation.groups = [.with { $0.id = 1 }] }
        model.record(federation, at: now)
    }

    mutating func answer(
        _ node: String, leader: String = "a", term: UInt64 = 1, applied: UInt64 = 10, freshness: UInt64 = 50,
        learner: String? = nil
    ) {
        var group = Claviger_V1_Group()
        group.id = 2
        group.leader = leader
        group.term = term
        group.commit = applied
        group.applied = applied
        group.freshnessMilliseconds = freshness
        for name in ["a", "b", "c"] {
            var replica = Claviger_V1_Replica()
            replica.node = name
            replica.isVoter = name != learner
            group.replicas.append(replica)
        }
        model.record(Claviger_V1_NodeStatusResponse.with { $0.groups = [group] }, of: node, at: now)
    }

    mutating func miss(_ nodes: String..., code: ClientError.Code = .unreachable) {
        for node in nodes { model.record(ClientError(code, "no answer"), of: node, at: now) }
    }

    mutating func observe() { timeline.observe(picture) }
}

@Suite("The model of the map")
struct MapModelTests {
    @Test("a healthy row has roles, lag and the losses that it survives") func healthy() {
        var site = Site()
        site.answer("c", applied: 7, freshness: 900)
        let replicas = site.row.cells.flatMap(\.replicas)

        #expect(site.picture.regions.map(\.name) == ["a", "b", "c", "d"])
        #expect(site.row.state == .healthy)
        #expect(replicas.map(\.role) == [.leader, .voter, .voter])
        #expect(replicas.map(\.lag) == [0, 0, 3])
        #expect(replicas.map(\.freshness) == [50, 50, 900])
        #expect(site.row.survives?.anyNode == true)
        #expect(site.row.survives?.fatalRegions == [])
        #expect(site.row.survives?.fatalClouds == ["aws"])
        #expect(site.row.cells.map(\.loss) == [.election, .fewerVoters, .fewerVoters, .nothing])
    }

    @Test("a learner does not count towards a majority") func learner() {
        var site = Site()
        for node in ["a", "b", "c"] { site.answer(node, learner: "c") }

        #expect(site.row.cells[2].replicas.first?.role == .learner)
        #expect(site.row.survives?.fatalRegions == ["a", "b"])
    }

    @Test("a non-voter has its own role, and its loss leaves the row healthy") func nonVoter() {
        var site = Site()
        site.describe(nonVoters: ["c"])
        for node in ["a", "b"] { site.answer(node, learner: "c") }
        site.miss("c")

        #expect(site.row.cells[2].replicas.first?.role == .nonVoter)
        #expect(site.row.state == .healthy && site.row.voters == 2)
        #expect(site.row.cells[2].loss == .nothing)
    }

    @Test("a failover passes through a row without a leader, and leaves its events") func failover() {
        var site = Site()
        site.observe()
        let earlier = site.timeline.events.count
        site.now += 500
        site.miss("a")
        site.observe()
        #expect(site.row.state == .noLeader)
        #expect(site.row.survives == nil)

        site.now += 500
        for node in ["b", "c"] { site.answer(node, leader: "b", term: 2) }
        site.observe()
        let events = site.timeline.events.dropFirst(earlier).filter { $0.subject != "directory" }
        let sentences = events.map { "\($0.subject) \($0.after.text)" }

        #expect(sentences == ["a does not answer", "eu has no leader that answers", "eu is led by b"])
        #expect(site.row.state == .degraded)
        #expect(site.row.cells[0].replicas.first?.age == 1000)
        #expect(site.row.cells[0].replicas.first?.lag == nil)
        #expect(site.row.cells.map(\.loss) == [.nothing, .noQuorum, .noQuorum, .nothing])
    }

    @Test("a full time line drops its oldest events, and no longer claims their time") func capacity() {
        var site = Site()
        site.observe()
        #expect(site.timeline.since == site.now)
        for round in 0...Timeline.capacity {
            site.now += 1
            if round.isMultiple(of: 2) { site.miss("c") } else { site.answer("c") }
            site.observe()
        }

        #expect(site.timeline.events.count == Timeline.capacity)
        #expect(site.timeline.since == site.now - Int64(Timeline.capacity))
    }

    @Test("a deposed leader that does not know it yet is shown as a voter") func deposed() {
        var site = Site()
        for node in ["b", "c"] { site.answer(node, leader: "b", term: 2) }

        #expect(site.row.cells.flatMap(\.replicas).map(\.role) == [.voter, .leader, .voter])
    }

    @Test("a minority has no quorum and no leader, and gets the doctor's advice") func minority() {
        var site = Site()
        site.miss("b", "c")

        #expect(site.row.state == .noQuorum)
        #expect(site.row.leader == nil)
        #expect(site.row.advice?.contains("b, c") == true)
    }

    @Test("voters that only this machine misses are unknown, not lost") func outOfSight() {
        var site = Site()
        site.miss("b", "c")
        site.now += 2000
        site.answer("a", freshness: 2100)
        #expect(site.row.state == .noQuorum)

        site.answer("a", freshness: 100)
        #expect(site.row.state == .unknown)
    }

    @Test("a group without any answer is lost only if another node misses its voters too") func allSilent() {
        var site = Site()
        site.miss("a", "b", "c")
        #expect(site.row.state == .unknown)

        site.describe(down: ["a", "b", "c"])
        #expect(site.row.state == .noQuorum)
    }

    @Test("old answers make everything unknown, and keep their age") func old() {
        var site = Site()
        site.now += 10_000

        #expect(site.row.state == .unknown)
        #expect(site.row.cells[0].replicas.first?.isCurrent == false)
        #expect(site.row.cells[3].emptyAge == 10_000)
    }

    @Test("a forbidden cell names a node that holds anything of the placement", arguments: 0..<3)
    func violation(kind: Int) {
        var site = Site()
        #expect(site.row.cells.map(\.isAllowed) == [true, true, true, false])
        var inventory = Claviger_V1_InventoryResponse()
        if kind == 0 { inventory.groups = [.with { $0.id = 2 }] }
        if kind == 1 { inventory.placements = ["eu"] }
        if kind == 2 { inventory.epochs = [.with { $0.placement = "eu" }] }
        site.model.record(inventory, of: "d", at: site.now)

        #expect(site.row.cells[3].violators == ["d"])
        #expect(site.row.cells[3].emptyAge == nil)
    }

    @Test("nodes are not asked what they would deny and record") func denials() {
        let limited = Site(mayRead: false)
        #expect(limited.model.nodesToAsk(at: limited.now).isEmpty)
        #expect(limited.row.state == .unknown)
        #expect(limited.row.cells[3].emptyAge == nil)

        var site = Site()
        site.miss("a", code: .permissionDenied)
        #expect(site.model.nodesToAsk(at: site.now + 1) == ["b", "c", "d"])
        #expect(site.model.nodesToAsk(at: site.now + MapModel.pauseAfterDenial).count == 4)
    }

    @Test("a placement is open only if it allows every jurisdiction of the machine") func jurisdictions() {
        #expect(Site(jurisdictions: ["EU"]).row.isOpen)
        #expect(!Site(jurisdictions: ["EU", "US"]).row.isOpen)
    }
}

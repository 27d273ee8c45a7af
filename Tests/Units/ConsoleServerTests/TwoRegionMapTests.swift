import ClientAPI
import ConsoleServer
import SwiftProtobuf
import Testing

/// The nodes a, b and w are each in a region of their name, and vote in the directory. The first two hold `eu`.
@Suite("The map of a placement in two regions")
struct TwoRegionMapTests {
    private static let nodes = ["a", "b", "w"]
    private static let now: Int64 = 1_000_000

    private func federation(eitherMayGoOn: Bool, aloneIn: String) -> Claviger_V1_DescribeFederationResponse {
        var federation = Claviger_V1_DescribeFederationResponse()
        for (index, name) in Self.nodes.enumerated() {
            var region = Claviger_V1_Region()
            region.name = name
            region.cloud = "cloud-\(name)"
            region.jurisdictions = [name == "w" ? "US" : "EU"]
            var node = Claviger_V1_Node()
            node.name = name
            node.region = name
            node.number = UInt32(index + 1)
            node.health = .good
            federation.regions.append(region)
            federation.nodes.append(node)
        }
        var placement = Claviger_V1_Placement()
        placement.name = "eu"
        placement.group = 2
        placement.jurisdictions = ["EU"]
        placement.holders = ["a", "b"]
        placement.maximumStalenessMilliseconds = 60_000
        placement.twoRegions.regions = ["a", "b"]
        placement.twoRegions.eitherMayGoOn = eitherMayGoOn
        placement.twoRegions.aloneIn = aloneIn
        federation.placements = [placement]
        federation.groups = [group(1, voters: Self.nodes, leader: "a")]
        return federation
    }

    private func group(_ id: UInt64, voters: [String], leader: String) -> Claviger_V1_Group {
        var group = Claviger_V1_Group()
        group.id = id
        group.leader = leader
        group.term = 1
        group.commit = 10
        group.applied = 10
        group.freshnessMilliseconds = 50
        for name in voters {
            var replica = Claviger_V1_Replica()
            replica.node = name
            replica.isVoter = true
            group.replicas.append(replica)
        }
        return group
    }

    /// Node a leads the placement, unless it is the one that is down.
    private func row(eitherMayGoOn: Bool = false, aloneIn: String = "", down: String = "") throws -> MapPicture.Row {
        var model = MapModel(jurisdictions: [])
        model.record(federation(eitherMayGoOn: eitherMayGoOn, aloneIn: aloneIn), at: Self.now)
        for node in Self.nodes where node != down {
            var replica = group(2, voters: ["a", "b"], leader: down == "a" ? "" : "a")
            replica.leadsAlone = node == aloneIn
            var status = Claviger_V1_NodeStatusResponse()
            status.groups = [group(1, voters: Self.nodes, leader: down == "a" ? "b" : "a")]
            if node != "w" { status.groups.append(replica) }
            model.record(status, of: node, at: Self.now)
        }
        if !down.isEmpty { model.record(ClientError(.unreachable, "no answer"), of: down, at: Self.now) }
        let found = model.picture(at: Self.now).rows.first { !$0.isDirectory }
        return try #require(found)
    }

    @Test func `with both regions on record, the loss of either leaves the other alone`() throws {
        let both = try row(eitherMayGoOn: true)
        #expect(both.state == .healthy && both.mode == nil)
        #expect(both.cells.map(\.loss) == [.goesAlone, .goesAlone, .nothing])
        #expect(both.survives?.anyNode == true)
        #expect(both.survives?.fatalRegions == [])
    }

    @Test func `without a failover, the row is degraded although all voters work`() throws {
        let unrecorded = try row()
        #expect(unrecorded.state == .degraded && unrecorded.mode == "no region may go on alone")
        #expect(unrecorded.survives?.fatalRegions == ["a", "b"])
    }

    @Test func `without the third region, the loss of either takes the witness along`() throws {
        let unwitnessed = try row(eitherMayGoOn: true, down: "w")
        #expect(unwitnessed.cells.map(\.loss) == [.noQuorum, .noQuorum, .nothing])
        #expect(unwitnessed.survives?.anyNode == false)
    }

    @Test func `a region that is alone serves, and depends on nobody else`() throws {
        let alone = try row(aloneIn: "a", down: "b")
        #expect(alone.state == .degraded && alone.mode == "alone in a")
        #expect(alone.cells.map(\.loss) == [.noQuorum, .nothing, .nothing])
    }

    @Test func `the outdated region has no quorum, and the region on record only lacks a leader`() throws {
        #expect(try row(aloneIn: "a", down: "a").state == .noQuorum)
        #expect(try row(eitherMayGoOn: true, down: "a").state == .noLeader)
    }
}

import FoundationEssentials
package import KeyModel
import SwiftProtobuf

extension DirectoryNode: StoredRow {
    package init(_ proto: ProtoNodeRow) throws(CodecError) {
        self.init(
            name: proto.name, number: try nodeNumber(proto.number),
            incarnation: try required(UInt16(exactly: proto.incarnation), "a node's incarnation"), region: proto.region,
            storeID: [UInt8](proto.storeID), sealingKey: [UInt8](proto.sealingKey), peerEndpoint: proto.peerEndpoint,
            apiEndpoint: proto.apiEndpoint, isRemoved: proto.removed)
        guard proto.hasAssigned else { return }
        override = EndpointOverride(assigned: EndpointPair(proto.assigned), replaced: EndpointPair(proto.replaced))
    }

    package var proto: ProtoNodeRow {
        var row = ProtoNodeRow()
        row.name = name
        row.number = UInt32(number)
        row.incarnation = UInt32(incarnation)
        row.region = region
        row.storeID = .init(storeID)
        row.sealingKey = .init(sealingKey)
        row.peerEndpoint = peerEndpoint
        row.apiEndpoint = apiEndpoint
        row.removed = isRemoved
        if let override {
            row.assigned = override.assigned.proto
            row.replaced = override.replaced.proto
        }
        return row
    }
}

func nodeNumber(_ stored: UInt32) throws(CodecError) -> UInt16 {
    try required(UInt16(exactly: stored), "a node's number")
}

extension EndpointPair: StoredRow {
    package init(_ proto: ProtoEndpointsRow) { self.init(peer: proto.peer, api: proto.api) }

    package var proto: ProtoEndpointsRow {
        .with {
            $0.peer = peer
            $0.api = api
        }
    }
}

extension Departure: StoredRow {
    package init(_ proto: ProtoDepartureRow) throws(CodecError) {
        self.init(
            node: try nodeNumber(proto.node), version: proto.version,
            state: try required(State(rawValue: proto.state), "a departure's state"))
    }

    package var proto: ProtoDepartureRow {
        .with {
            $0.node = UInt32(node)
            $0.version = version
            $0.state = state.rawValue
        }
    }
}

extension DirectoryGroup: StoredRow {
    package init(_ proto: ProtoGroupRow) throws(CodecError) {
        self.init(
            id: proto.id, placement: try legal(proto.placement, PlacementName.init(_:)),
            replicas: proto.replicas, version: proto.version)
        nonVoters = proto.nonVoters
        previous = proto.previous
        departures = try proto.departures.map(Departure.init(_:))
        if proto.founder != 0 { founder = Founder(replica: proto.founder, term: proto.foundingTerm) }
        regions = proto.regions
        witness = try WitnessRecord(proto.witness)
    }

    package var proto: ProtoGroupRow {
        var row = ProtoGroupRow()
        row.id = id
        row.placement = placement.rawValue
        row.replicas = replicas
        row.nonVoters = nonVoters
        row.version = version
        row.previous = previous
        row.departures = departures.map(\.proto)
        row.founder = founder?.replica ?? 0
        row.foundingTerm = founder?.term ?? 0
        row.regions = regions
        if witness != WitnessRecord() { row.witness = witness.proto }
        return row
    }
}

extension ClusterRecord: StoredRow {
    package init(_ proto: ProtoClusterRow) throws(CodecError) {
        self.init(
            cluster: [UInt8](proto.cluster), operators: proto.operators, nextGroup: proto.nextGroup, clock: proto.clock,
            featureLevel: max(proto.featureLevel, FeatureLevel.first))
        voters = try proto.voters.map(nodeNumber)
        revocations = proto.revocations.map(Revocation.init(_:))
        lineage = proto.lineage
        firstLineage = proto.hasFirstLineage ? proto.firstLineage : lineage
        recoveries = proto.recoveries
        lostStores = proto.lostStores.map { [UInt8]($0) }
        restoringPolicies = proto.restoringPolicies
        earlierMarks = try Trail(proto.earlierMarks)
        if proto.hasTrailHead { trailHead = try TrailHead(proto.trailHead) }
        succession = try Succession(proto.succession)
        lifts = try proto.lifts.map(Lift.init)
        if proto.hasLastNarrowing { lastNarrowing = try TrailPlace(proto.lastNarrowing) }
    }

    package var proto: ProtoClusterRow {
        var row = ProtoClusterRow()
        row.cluster = .init(cluster)
        row.operators = operators
        row.nextGroup = nextGroup
        row.clock = clock
        row.voters = voters.map(UInt32.init)
        row.revocations = revocations.map(\.proto)
        row.lineage = lineage
        if firstLineage != lineage { row.firstLineage = firstLineage }
        row.recoveries = recoveries
        row.lostStores = lostStores.map { Data($0) }
        row.restoringPolicies = restoringPolicies
        if earlierMarks != Trail() { row.earlierMarks = earlierMarks.proto }
        if let trailHead { row.trailHead = trailHead.proto }
        if succession != Succession() { row.succession = succession.proto }
        row.lifts = lifts.map(\.proto)
        if let lastNarrowing { row.lastNarrowing = lastNarrowing.proto }
        // The first level is not written: programs that know no other read these rows too.
        if featureLevel != FeatureLevel.first { row.featureLevel = featureLevel }
        return row
    }
}

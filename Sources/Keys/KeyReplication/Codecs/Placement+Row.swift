import FoundationEssentials
package import KeyModel
import Sovereignty

extension Placement: StoredRow {
    package init(_ proto: ProtoPlacementRow) throws(CodecError) {
        guard let survive = FailureDomain.allCases.first(where: { $0.storedNumber == proto.survive }) else {
            throw CodecError("a placement's survival is out of range")
        }
        self.init(
            name: try legal(proto.name, PlacementName.init(_:)), version: proto.version,
            allowedJurisdictions: proto.allowedJurisdictions, replicas: Int(proto.replicas),
            leaderPreference: proto.leaderPreference, survive: survive, maxStaleness: proto.maxStalenessMs,
            servePlaintextAt: proto.servePlaintextAt)
        regions = proto.regions
        newKeysWhileAlone = proto.newKeysWhileAlone
    }

    package var proto: ProtoPlacementRow {
        var row = ProtoPlacementRow()
        row.name = name.rawValue
        row.version = version
        row.allowedJurisdictions = allowedJurisdictions
        row.replicas = UInt32(clamping: replicas)
        row.leaderPreference = leaderPreference
        row.survive = survive.storedNumber
        row.maxStalenessMs = maxStaleness
        row.servePlaintextAt = servePlaintextAt
        row.regions = regions
        row.newKeysWhileAlone = newKeysWhileAlone
        return row
    }
}

extension FailureDomain {
    fileprivate var storedNumber: UInt32 {
        switch self {
        case .region: 1
        case .node: 2
        case .cloud: 3
        }
    }
}

extension Region: StoredRow {
    package init(_ proto: ProtoRegionRow) throws(CodecError) {
        self.init(name: proto.name, cloud: proto.cloud, jurisdictions: proto.jurisdictions)
    }

    package var proto: ProtoRegionRow {
        var row = ProtoRegionRow()
        row.name = name
        row.cloud = cloud
        row.jurisdictions = jurisdictions
        return row
    }
}

extension PlacementRecord: StoredRow {
    package init(_ proto: ProtoPlacementRecordRow) throws(CodecError) {
        self.init(placement: try Placement(proto.placement), regions: try proto.regions.map(Region.init(_:)))
        if proto.hasAssignment { assignment = ReplicaAssignment(proto.assignment) }
        isClosed = proto.closed
        restoring = proto.restoring
        generation = proto.generation
        if proto.hasRestoration { restoration = try Restoration(proto.restoration) }
        if proto.hasPartialRestore { partialRestore = try PartialRestore(proto.partialRestore) }
        leavingNonVoters = proto.leavingNonVoters
        mode = ModeRecord(proto.mode)
    }

    package var proto: ProtoPlacementRecordRow {
        var row = ProtoPlacementRecordRow()
        row.placement = placement.proto
        row.regions = regions.map(\.proto)
        if let assignment { row.assignment = assignment.proto }
        row.closed = isClosed
        row.restoring = restoring
        row.generation = generation
        if let restoration { row.restoration = restoration.proto }
        if let partialRestore { row.partialRestore = partialRestore.proto }
        row.leavingNonVoters = leavingNonVoters
        if mode != ModeRecord() { row.mode = mode.proto }
        return row
    }
}

extension ReplicaAssignment: StoredRow {
    package init(_ proto: ProtoAssignmentRow) {
        self.init(version: proto.version, replicas: proto.replicas, nonVoters: proto.nonVoters)
    }

    package var proto: ProtoAssignmentRow {
        var row = ProtoAssignmentRow()
        row.version = version
        row.replicas = replicas
        row.nonVoters = nonVoters
        return row
    }
}

extension Holder: StoredRow {
    package init(_ proto: ProtoHolderRow) throws(CodecError) {
        self.init(
            replica: proto.replica, node: proto.node, region: proto.region, jurisdictions: proto.jurisdictions,
            sealingKey: [UInt8](proto.sealingKey))
    }

    package var proto: ProtoHolderRow {
        var row = ProtoHolderRow()
        row.replica = replica
        row.node = node
        row.region = region
        row.jurisdictions = jurisdictions
        row.sealingKey = .init(sealingKey)
        return row
    }
}

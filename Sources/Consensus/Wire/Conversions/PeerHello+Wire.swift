import FoundationEssentials
import Raft
import SwiftProtobuf

extension PeerHello: WireValue {
    package func proto() throws(WireError) -> ProtoHello {
        try checkShape()
        var proto = ProtoHello()
        proto.cluster = Data(cluster)
        proto.replica = replica.rawValue
        proto.store = Data(store)
        proto.node = node
        proto.region = region
        proto.protocolLow = protocolRange.lowerBound
        proto.protocolHigh = protocolRange.upperBound
        proto.sealingKey = Data(sealingKey)
        proto.lineage = lineage?.present ?? 0
        proto.firstLineage = lineage?.first ?? 0
        proto.recovery = lineage?.recovery ?? 0
        return proto
    }

    package init(_ proto: ProtoHello) throws(WireError) {
        guard proto.protocolLow > 0, proto.protocolLow <= proto.protocolHigh else {
            throw .outOfRange("protocol range")
        }
        self.init(
            cluster: [UInt8](proto.cluster), replica: ReplicaID(proto.replica), store: [UInt8](proto.store),
            node: proto.node, region: proto.region, protocolRange: proto.protocolLow...proto.protocolHigh,
            sealingKey: [UInt8](proto.sealingKey))
        lineage = DirectoryLineage(first: proto.firstLineage, present: proto.lineage, recovery: proto.recovery)
        try checkShape()
    }

    /// Names are well-formed, store and cluster are there, and sizes are in `WireLimits`.
    private func checkShape() throws(WireError) {
        guard !cluster.isEmpty else { throw .missingField("cluster") }
        try Check.size(cluster.count, atMost: WireLimits.clusterBytes, "cluster")
        guard store.count == WireLimits.storeBytes else { throw .outOfRange("store") }
        _ = try Check.nonzero(replica.rawValue, "replica")
        guard replica.isWellFormed else { throw .outOfRange("replica") }
        guard WireLimits.isName(node) else { throw .outOfRange("node") }
        guard WireLimits.isName(region) else { throw .outOfRange("region") }
        guard protocolRange.lowerBound > 0 else { throw .outOfRange("protocol range") }
        try Check.size(sealingKey.count, atMost: WireLimits.sealingKeyBytes, "sealing key")
    }
}

import FoundationEssentials
package import KeyModel
import SwiftProtobuf

/// What a backup keeps of the directory, which has no backup of its own.
package struct FederationImage: Hashable, Sendable {
    package var lineage: UInt64 = 0
    package var revocations: [Revocation] = []
    package var policies: [Policy] = []
    /// The ids of the stores that nodes have or had.
    package var stores: [[UInt8]] = []
    /// A topology file that sets the federation up as it is.
    package var topology = ""
    /// The directory's, which tells the writes that the image has. Empty below feature level `markedHistories`.
    package var trail = Trail()
    /// Zero below that level.
    package var firstLineage: UInt64 = 0

    package init(_ state: DirectoryState, topology: String) {
        lineage = state.cluster?.lineage ?? 0
        revocations = state.cluster?.revocations ?? []
        policies = state.policies
        stores = (state.cluster?.lostStores ?? []) + state.nodes.map(\.storeID).filter { !$0.isEmpty }
        self.topology = topology
        trail = state.cluster?.trail ?? Trail()
        if let cluster = state.cluster, cluster.featureLevel >= FeatureLevel.markedHistories {
            firstLineage = cluster.firstLineage
        }
    }

    /// Whether the image is of this very directory, and not of one that was set up apart from it under the same ID.
    package func isOf(_ cluster: ClusterRecord) -> Bool {
        firstLineage == 0 ? cluster.hasHad(lineage: lineage) : firstLineage == cluster.firstLineage
    }
}

extension FederationImage: StoredRow {
    package init(_ proto: ProtoFederationImageRow) throws(CodecError) {
        lineage = proto.lineage
        revocations = proto.revocations.map(Revocation.init(_:))
        policies = try proto.policies.map(Policy.init(_:))
        stores = proto.stores.map { [UInt8]($0) }
        topology = proto.topology
        trail = try Trail(proto.trail)
        firstLineage = proto.firstLineage
    }

    package var proto: ProtoFederationImageRow {
        var row = ProtoFederationImageRow()
        row.lineage = lineage
        row.revocations = revocations.map(\.proto)
        row.policies = policies.map(\.proto)
        row.stores = stores.map { Data($0) }
        row.topology = topology
        if trail != Trail() { row.trail = trail.proto }
        row.firstLineage = firstLineage
        return row
    }
}

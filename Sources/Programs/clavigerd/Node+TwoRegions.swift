import Cluster
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import Sovereignty
import Telemetry
import Topology
import Verification

extension MetricName {
    static let regionAlone = "claviger_region_alone"
    static let regionFailover = "claviger_region_failover"
    static let unsharedWrites = "claviger_unshared_writes"
}

/// What a node tells of its placements in two regions.
extension Node {
    /// Every node has the directory, so the alerts fire also if no holder can be scraped.
    func registerRegionMetrics() {
        let directory = directory
        let placements = placements
        metrics.observe(MetricName.regionAlone, help: "1 while this region of a placement is alone, by the directory.")
        {
            directory.state.groups.flatMap { group in
                let alone = group.witness.mode.region
                return Set(group.regions + [alone].compactMap(\.self)).sorted().map { region in
                    MetricSample(region == alone ? 1 : 0, ["placement": group.placement.rawValue, "region": region])
                }
            }
        }
        metrics.observe(MetricName.regionFailover, help: "1 while either region of a placement may go on alone.") {
            directory.state.groups.filter(\.hasTwoRegions).map {
                MetricSample($0.witness.mode == .both ? 1 : 0, ["placement": $0.placement.rawValue])
            }
        }
        metrics.observe(MetricName.unsharedWrites, help: "Writes of keys and secrets in one region and in no backup.") {
            placements.all.compactMap { runtime in
                guard let record = runtime.view.placement, record.placement.hasTwoRegions else { return nil }
                return MetricSample(Double(record.mode.unshared.count), ["placement": runtime.name.rawValue])
            }
        }
    }

    /// Whether this node votes in the group, and its region could not go on if the other one stopped now.
    ///
    /// While the directory does not answer, no region could, and waiting would mend nothing.
    func awaitsBothRegions(in group: DirectoryGroup) -> Bool {
        guard group.hasTwoRegions, group.replicas.contains(cluster.replica.rawValue) else { return false }
        // The sole voter after a recovery is all that the placement has.
        guard placements[group.placement]?.status.hasRegions == true else { return false }
        let region = settings.node.region
        guard placements[group.placement]?.view.placement?.mode.aloneIn != region else { return false }
        let patience = QuorumStanding.patience(election: settings.topology.timing.election)
        // After a restart, the record here may be from before the other region went alone.
        guard let age = cluster.freshness(of: GroupID.directory) else { return .now - startedAt <= patience }
        return age <= patience && !group.witness.mode.admits(region)
    }
}

import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft

/// What the judgement of health asks of the key service. Nothing here waits or leaves an audit record.
extension KeyService {
    /// The placements that this node holds, and those that the directory has assigned to it, by name.
    package var assignedPlacements: [PlacementName] {
        let assigned = directory.state.groups.filter { $0.replicas.contains(cluster.replica.rawValue) }
        return Set(assigned.map(\.placement) + placements.all.map(\.name)).sorted()
    }

    /// Throws what an Encrypt in the placement would get here, whatever its key, from a caller who is no operator.
    package func checkServing(_ name: PlacementName) throws(KMSError) {
        let runtime = try runtime(of: name)
        _ = try checkFresh(runtime, now: monotonicNow())
        if let record = runtime.view.placement, record.isHeld { throw KMSError(record.refusal(in: .held)) }
        for epoch in runtime.view.openEpochs where epoch.tenantKeys > 0 {
            _ = try materials.epochKey(epoch.number, at: runtime)
        }
    }

    /// The incarnation of this node's disk.
    package var incarnation: UInt16 { cluster.replica.incarnation }

    /// How many restores a replica's history has. Nil for the directory, and if the rows have moved on since.
    package func generation(of group: GroupCondition) -> UInt64? {
        guard let name = try? PlacementName(group.placement), let view = placements[name]?.view else { return nil }
        let generation = view.placement?.generation
        return view.position.index.rawValue <= group.applied ? generation : nil
    }

    /// Whether the caller may do this in the placement, or without one in the federation.
    package func allows(_ action: Action, in name: PlacementName?, to context: RequestContext) -> Bool {
        var record = record(action, in: context)
        guard let name else {
            return (try? authorize(action, .cluster, by: directory.policies, in: context, record: &record)) != nil
        }
        guard let runtime = placements[name] else { return false }
        let isCustodian = runtime.view.backupSettings.custodians.contains { $0.principal == context.principal }
        if action == .describeBackups, isCustodian { return true }
        let whole = AccessTarget(placement: name)
        if isPartial(action, whole, at: runtime, in: context) { return false }
        return (try? authorize(action, whole, at: runtime, in: context, record: &record)) != nil
    }
}

import Cluster
package import KeyModel
import KeyReplication
import Raft

/// Answers what the judgement of a node's health asks about its placements. Nothing here waits or leaves a record.
package struct NodeHealth: Sendable {
    private let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// The placements that this node holds, and those that the directory has assigned to it, by name.
    package var assignedPlacements: [PlacementName] {
        let assigned = core.directory.state.groups.filter { $0.holders.contains(core.cluster.replica.rawValue) }
        return Set(assigned.map(\.placement) + core.placements.all.map(\.name)).sorted()
    }

    /// Throws what an Encrypt in the placement would get here, whatever its key, from a caller who is no operator.
    package func checkServing(_ name: PlacementName) throws(KMSError) {
        let runtime = try core.runtime(of: name)
        _ = try core.requireFresh(runtime, now: monotonicNow())
        if let record = runtime.view.placement, record.isHeld { throw KMSError(record.refusal(in: .held)) }
        for epoch in runtime.view.openEpochs where epoch.tenantKeys > 0 {
            _ = try core.materials.epochKey(epoch.number, at: runtime)
        }
    }

    /// The names of the holders in whose regions the placement serves plaintext. Empty unless this node holds it.
    package func nodesServingPlaintext(of name: PlacementName) -> [String] {
        guard let view = core.placements[name]?.view, let rule = view.placement?.placement else { return [] }
        return view.holders.filter { $0.jurisdictions.allSatisfy(rule.servePlaintextAt.contains) }.map(\.node)
    }

    /// Whether the caller may do this in the placement, or without one in the federation.
    package func allows(_ action: Action, in name: PlacementName?, to context: RequestContext) -> Bool {
        guard let name else { return core.access.allowsInFederation(action, in: context) }
        guard let runtime = core.placements[name] else { return false }
        let isCustodian = runtime.view.backupSettings.custodians.contains { $0.principal == context.principal }
        if action == .describeBackups, isCustodian, context.narrowing == nil { return true }
        let whole = AccessTarget(placement: name)
        if core.access.isPartial(action, on: whole, at: runtime, in: context) { return false }
        return core.permits(action, on: whole, at: runtime, in: context)
    }
}

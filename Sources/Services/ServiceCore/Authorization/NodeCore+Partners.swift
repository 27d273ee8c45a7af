import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft

/// The checks that keep a partner's callers inside the placements that know their authority. They read the placement's
/// rows for every call, so they also hold on connections that were open before a partner was removed.
extension NodeCore {
    /// The partner whose authority vouches for the caller in this placement. Nil for callers of our own trust domain,
    /// and for those of a partner that the placement does not know.
    package func partner(of context: RequestContext, at runtime: PlacementRuntime) -> Partner? {
        guard let caller = context.foreignCaller else { return nil }
        let now = wallClock()
        guard let partner = runtime.view.partner(vouchingFor: caller, at: now) else { return nil }
        return caller.verdict(of: partner, at: now) == .accepted ? partner : nil
    }

    /// Allows a call that only a partner's node may make, in the placement that the call has entered. The node must
    /// stand in a region that the partner has declared. No policy is asked.
    package func authorizePartnerNode(call: inout Call) throws(KMSError) -> Partner {
        let runtime = try call.enteredPlacement()
        let context = call.context
        try requireOpen(in: runtime.view.rules.stage, call: &call)
        guard let partner = partner(of: context, at: runtime), let region = partner.region(ofNode: context.principal),
            context.jurisdiction.map(region.jurisdictions.contains) ?? true
        else {
            call.record.decision = .deny
            call.record.rules = ["authority"]
            throw KMSError(
                .permissionDenied,
                "\(context.principal) is not a node in a region that a partner of placement \(runtime.name) has "
                    + "declared: repeat `claviger partner describe` and `claviger partner add` after a region was added"
            )
        }
        call.allow(by: "partner:\(partner.name)")
        return partner
    }

    /// Refuses a partner's caller unless this placement knows its authority. Nil stands for the federation, which has
    /// no partners. The refusal does not tell whether a placement exists, or where.
    func requirePartner(in name: PlacementName?, call: inout Call) throws(KMSError) {
        guard let caller = call.context.foreignCaller else { return }
        if let name, let runtime = placements[name] {
            let known = runtime.view.partner(ofTrustDomain: caller.trustDomain)
            let verdict: ChainVerdict = known.map { caller.verdict(of: $0, at: wallClock()) } ?? .refused
            if verdict == .accepted { return }
            if verdict == .outdated {
                throw KMSError(.stale, "the partner's authority has a new certificate: connect again")
            }
        } else if let name, isArrivingAtOrLeaving(name) {
            throw KMSError(.stale, "node \(node) does not serve placement \(name) now")
        }
        call.record.decision = .deny
        call.record.rules = ["authority"]
        throw KMSError(
            .permissionDenied,
            "\(call.context.principal) is refused \(call.record.action): its authority is not that of a partner of "
                + (name.map { "placement \($0) at this node" } ?? "the federation as a whole"))
    }

    /// Whether this node serves copies of partners' keys in a placement, or cannot tell that now. A partner is enough,
    /// because this replica may not have applied a new subscription yet.
    package func mayHaveCopies(in name: PlacementName) -> Bool {
        guard let runtime = placements[name] else { return isArrivingAtOrLeaving(name) }
        return runtime.view.resourceCount(of: .partner) > 0 || runtime.view.resourceCount(of: .subscription) > 0
            || runtime.age(now: monotonicNow()) == nil
    }

    /// A client may know this node as a holder, and must then go on to the other holders.
    private func isArrivingAtOrLeaving(_ name: PlacementName) -> Bool {
        directory.state.groups(of: name).contains {
            $0.holders.contains(cluster.replica.rawValue) || $0.departure(of: cluster.replica.node) != nil
        }
    }
}

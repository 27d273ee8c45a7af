import Audit
package import KeyModel
import KeyReplication

extension NodeCore {
    /// Decides about an answer that shows the caller only a part of the placement. It leaves no record.
    package func outcomeOfPartialAnswer(
        isAccepted: Bool, isExport: Bool = false, showing visibility: Visibility, at runtime: PlacementRuntime
    ) -> PartialAnswer.Outcome {
        let wasComplete = visibility.shows(AccessTarget(placement: runtime.name))
        let answer = PartialAnswer(isAccepted: isAccepted, isExport: isExport, wasComplete: wasComplete)
        return answer.outcome(atFeatureLevel: runtime.view.featureLevel)
    }

    /// Puts the refusal of a partial answer into the record, and returns its error.
    ///
    /// The code is one on which a following exporter of 0.2 exits. It would hide any other behind retries, and skip
    /// the hidden records as soon as the feature level rises.
    package func refusePartialAnswer(call: inout Call) -> KMSError {
        call.record.decision = .deny
        call.record.rules = ["partial"]
        let principal = call.context.principal
        return KMSError(
            .permissionDenied,
            "policies hide tenants or keys from \(principal), and this client may take a partial answer for "
                + "complete: if a part is enough, upgrade the client to version 0.4 (a gRPC client sets "
                + "accepts_partial); if not, allow the caller \(call.action.rawValue) for every tenant and key")
    }
}

extension NodeCore {
    /// Whether a list that shows its entries by this action may lack some of those within the target. This follows
    /// from the statements alone, so it tells nothing about what exists.
    package func mayHideEntries(within target: AccessTarget, from action: Action, in context: RequestContext) -> Bool {
        guard let runtime = target.placement.flatMap({ placements[$0] }) else { return true }
        let forbidding = runtime.view.policies.forbidsWithin(context.request(action, on: target))
        return !forbidding.isEmpty || access.isPartial(action, on: target, at: runtime, in: context)
    }
}

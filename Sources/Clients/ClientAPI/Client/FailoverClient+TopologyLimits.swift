import FoundationEssentials
import NIOCore

extension FailoverClient {
    /// Takes the next steps towards `topology`. The node changes nothing if that needs a removal which is not named, or
    /// if there is a difference outside of the scope. Nil sets no limit.
    package func applyTopology(
        _ topology: String, abandoning: [String], allowingRemovals removals: [String]?,
        scope: Claviger_V1_TopologyScope?
    ) async throws(ClientError) -> Claviger_V1_ApplyTopologyResponse {
        var request = Claviger_V1_ApplyTopologyRequest()
        request.topology = topology
        request.repeats = true
        request.abandon = abandoning
        request.limitsRemovals = removals != nil
        request.allowedRemovals = removals ?? []
        if let scope { request.scope = scope }
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(FederationMethod.applyTopology, request, route: .anywhere, mayHedge: false, timeout: nil)
    }
}

import FoundationEssentials
package import NIOCore
import SwiftProtobuf

extension FailoverClient {
    /// One call about policies: to a placement's holders, or to any node where the placement is empty and the
    /// federation's own policies are meant.
    private func send<Request: Message, Response: Message>(
        _ method: String, _ request: Request, toPoliciesOf placement: String, isWrite: Bool, timeout: TimeAmount?
    ) async throws(ClientError) -> Response {
        let route = placement.isEmpty ? .anywhere : CallRoute.holders(placement: placement, isWrite: isWrite)
        return try await send(method, request, route: route, mayHedge: !isWrite, timeout: timeout)
    }

    /// Stores a policy document, JSON or YAML text, in a placement.
    package func putPolicy(
        placement: String, name: String, document: String, expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_PolicyResponse {
        var request = Claviger_V1_PutPolicyRequest()
        request.placement = placement
        request.ofFederation = placement.isEmpty
        request.name = name
        request.document = document
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(KeyMethod.putPolicy, request, toPoliciesOf: placement, isWrite: true, timeout: timeout)
    }

    /// One policy of a placement by name.
    package func getPolicy(
        placement: String, name: String, token: [UInt8] = [], timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_Policy {
        var request = Claviger_V1_GetPolicyRequest()
        request.placement = placement
        request.ofFederation = placement.isEmpty
        request.name = name
        request.consistencyToken = Data(token)
        let answer: Claviger_V1_PolicyResponse = try await send(
            KeyMethod.getPolicy, request, toPoliciesOf: placement, isWrite: false, timeout: timeout)
        return answer.policy
    }

    /// All policies of a placement.
    package func listPolicies(
        placement: String, token: [UInt8] = [], timeout: TimeAmount? = nil
    ) async throws(ClientError) -> [Claviger_V1_Policy] {
        var request = Claviger_V1_ListPoliciesRequest()
        request.placement = placement
        request.ofFederation = placement.isEmpty
        request.consistencyToken = Data(token)
        let answer: Claviger_V1_ListPoliciesResponse = try await send(
            KeyMethod.listPolicies, request, toPoliciesOf: placement, isWrite: false, timeout: timeout)
        return answer.policies
    }

    /// Removes a policy. `expectedGeneration` 0 means whatever it is.
    package func deletePolicy(
        placement: String, name: String, expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_DeletePolicyResponse {
        var request = Claviger_V1_DeletePolicyRequest()
        request.placement = placement
        request.ofFederation = placement.isEmpty
        request.name = name
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(KeyMethod.deletePolicy, request, toPoliciesOf: placement, isWrite: true, timeout: timeout)
    }

    /// What the document says to no effect about actions that it names. Nothing is stored.
    package func checkPolicy(placement: String, name: String, document: String) async throws(ClientError) -> [String] {
        var request = Claviger_V1_CheckPolicyRequest()
        request.placement = placement
        request.name = name
        request.document = document
        let answer: Claviger_V1_CheckPolicyResponse = try await send(
            AccessMethod.checkPolicy.path, request, toPoliciesOf: placement, isWrite: false, timeout: nil)
        return answer.defects
    }

    /// Whether `identity` may do `action` with a key, a tenant or a placement, and why. `tags` are those of a new key.
    package func explainPolicy(
        key: String, identity: String, action: String, context: [String: String] = [:], tags: [String: String] = [:],
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ExplainPolicyResponse {
        var request = Claviger_V1_ExplainPolicyRequest()
        request.key = key
        request.ofFederation = key.isEmpty
        request.identity = identity
        request.action = action
        request.context = Self.entries(context)
        request.tags = tags
        let route = try key.isEmpty ? .anywhere : route(toScope: key)
        let answer: Claviger_V1_ExplainPolicyResponse
        do throws(ClientError) {
            answer = try await send(KeyMethod.explainPolicy, request, route: route, mayHedge: true, timeout: timeout)
        } catch {
            throw Self.explained(error, ofScope: key)
        }
        guard tags.isEmpty || answer.hasPartial else {
            throw ClientError(.unsupported, "the node runs an older release, which ignores tags here: upgrade it")
        }
        return answer
    }

    /// The holders of the placement with which the name of a key, a tenant or a placement begins.
    func route(toScope scope: String) throws(ClientError) -> CallRoute {
        guard let placement = CiphertextRoute.placement(ofKey: scope + "/") else {
            throw ClientError(
                .invalidRequest, "a name must have the form placement, placement/tenant or placement/tenant/key")
        }
        return .holders(placement: placement, isWrite: false)
    }

    /// Names the cause where a node of 0.2 takes a tenant or a placement for a malformed key.
    static func explained(_ error: ClientError, ofScope scope: String) -> ClientError {
        let isKeyDemanded = error.reason == ReasonName.malformedKeyName
        guard isKeyDemanded, scope.split(separator: "/").count < 3 else { return error }
        return ClientError(.unsupported, "the node runs an older release, which accepts only a key here: upgrade it")
    }
}

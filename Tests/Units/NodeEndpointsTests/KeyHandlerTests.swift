import AccessOperations
import ClientAPI
import KeyModel
import KeyReplication
import NodeEndpoints
import PolicyText
import Testing
import UnaryGRPC

/// Policies as an operator sends them.
@Suite(.serialized, .timeLimit(.minutes(3))) struct KeyHandlerTests {
    private let node: TestNode
    private let client: UnaryClient

    init() async throws {
        node = try await TestNode.started()
        client = try node.client(as: TestNode.operatorID)
    }

    private static let misspelt = """
        statements:
          - id: till
            effect: allow
            principals: [spiffe://claviger.local/workload/till]
            actions: [use]
            keys: {tenants: acme}
        """
    private static let sentence =
        "the policy: line 6: statements[0].keys.tenants: unknown field; did you mean 'tenant'? "
        + "expected one of: placement, tenant, name, tags, mount"

    private static func request(_ document: String) -> Claviger_V1_PutPolicyRequest {
        var request = Claviger_V1_PutPolicyRequest()
        request.placement = "eu"
        request.name = "till"
        request.document = document
        return request
    }

    @Test func `a misspelt selector is refused, and nothing is stored`() async throws {
        let status = await failure {
            try await client.call("PutPolicy", Self.request(Self.misspelt), as: Claviger_V1_PolicyResponse.self)
        }
        #expect(status?.code == .invalidArgument && status?.message.contains(Self.sentence) == true)
        let found = try await node.policies.policies(of: "eu", in: node.context(TestNode.operatorID))
        #expect(found.map(\.name) == ["shop"])
    }

    @Test func `a request without a placement is no request about the federation's own policies`() async throws {
        var request = Claviger_V1_ListPoliciesRequest()
        for (placement, isMeant) in [("", false), ("eu", true)] {
            request.placement = placement
            request.ofFederation = isMeant
            let status = await failure {
                try await client.call("ListPolicies", request, as: Claviger_V1_ListPoliciesResponse.self)
            }
            #expect(status?.code == .invalidArgument, "\(placement)")
        }
    }

    @Test func `one that was stored before allows what it allowed, and whoever looks at it is warned`() async throws {
        // What a node made of the text that took no notice of the word.
        let meant = try PolicyDocument.parse(
            Self.misspelt.replacing("    keys: {tenants: acme}", with: ""), name: "till")
        let policy = Policy(name: "till", statements: meant.statements, document: Self.misspelt)
        _ = try await node.policies.putPolicy(
            policy, placement: "eu", idempotencyKey: [], in: node.context(TestNode.operatorID))

        var request = Claviger_V1_GetPolicyRequest()
        request.placement = "eu"
        request.name = "till"
        let found = try await client.call("GetPolicy", request, as: Claviger_V1_PolicyResponse.self).policy
        #expect(found.document == Self.misspelt)
        #expect(found.warnings == ["\(Self.sentence); the policy was stored without it"])

        let (decision, _, _) = try await node.policies.explain(
            "spiffe://claviger.local/workload/till", .encrypt, key: "eu/bank/orders", entries: [],
            in: node.context(TestNode.operatorID))
        #expect(decision.isAllowed)
    }

    @Test func `a statement that can never apply is stored with a warning`() async throws {
        let document = Self.misspelt.replacing("[use]", with: "[use, manageNodes]")
            .replacing("tenants: acme", with: "tenant: acme")
        let answer = try await client.call(
            "PutPolicy", Self.request(document), as: Claviger_V1_PolicyResponse.self)
        #expect(answer.policy.warnings.count == 1 && answer.policy.warnings[0].contains("manageNodes"))
    }
}

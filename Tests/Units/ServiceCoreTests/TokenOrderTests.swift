import AccessOperations
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("A consistency token and the right that it stands for")
    struct TokenOrder {
        private typealias Call = @Sendable (FederationNode, RequestContext) async throws -> Void

        private static let calls: [String: Call] = [
            "CreateKey": {
                _ = try await $0.keys.createKey("eu/a/b", algorithm: .aes256, tags: [], idempotencyKey: [], in: $1)
            },
            "CreateKeys": {
                let request = KeyRequest("eu/a/c", as: KeySpecification(.aes256), tags: [], idempotencyKey: [])
                _ = try await $0.keys.createKeys([request], in: $1)[0].get()
            },
            "SetAutoRotation": {
                _ = try await $0.lifecycle.setRotation(RotationPolicy(), of: "eu/a", idempotencyKey: [], in: $1)
            },
            "GetAutoRotation": { _ = try await $0.lifecycle.rotation(of: "eu/a", in: $1) },
            "SetCachePolicy": { _ = try await $0.lifecycle.setCaching(.off, of: "eu/a", idempotencyKey: [], in: $1) },
            "GetCachePolicy": { _ = try await $0.lifecycle.caching(of: "eu/a", in: $1) },
            "PutPolicy": {
                _ = try await $0.policies.putPolicy(
                    Policy(name: "p", statements: []), placement: "eu", idempotencyKey: [], in: $1)
            },
            "DeletePolicy": {
                _ = try await $0.policies.deletePolicy(
                    named: "p", placement: "eu", expected: 0, idempotencyKey: [], in: $1)
            },
            "GetPolicy": { _ = try await $0.policies.policy(named: "p", of: "eu", in: $1) },
            "ListPolicies": { _ = try await $0.policies.policies(of: "eu", in: $1) },
            "ExplainPolicy": {
                _ = try await $0.policies.explain(Federation.workload, .encrypt, key: "eu/a/b", entries: [], in: $1)
            },
        ]

        @Test func `a node that has not applied the token refuses no call for want of a right`() async throws {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                let ahead = ConsistencyToken(group: 2, index: 1 << 40)
                for (name, call) in Self.calls {
                    let refused = await refusal { try await call(node, node.context()) }
                    #expect(refused?.code == .permissionDenied, "\(name)")
                    // A batch gives up what it does not reach in time, so a busy machine needs a second try.
                    var waited: KMSError?
                    for limit in [Duration.milliseconds(50), .seconds(5)] where waited?.code != .stale {
                        waited = await refusal { try await call(node, node.context(token: ahead, within: limit)) }
                    }
                    #expect(waited?.code == .stale, "\(name)")
                }
            }
        }
    }
}

import AccessOperations
import Cluster
import FederationOperations
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("Rights over policies, lists and generations")
    struct PolicyRights {
        private static func policy(
            _ name: String, _ effect: PolicyStatement.Effect, _ principal: String, _ actions: [ActionSelector],
            keys: KeySelector = .any
        ) throws -> Policy {
            Policy(
                name: name,
                statements: [
                    PolicyStatement(
                        id: "s", effect: effect, principals: [try PrincipalPattern(parsing: principal)],
                        actions: actions, keys: keys)
                ])
        }

        private static func put(_ policy: Policy, _ placement: String = "eu", at node: FederationNode) async throws {
            _ = try await node.policies.putPolicy(
                policy, placement: placement, idempotencyKey: [], in: node.context(Federation.operatorID))
        }

        @Test("Each key of a list is decided by itself, and a tenant's name ends where it ends")
        func lists() async throws {
            try await Federation.run { federation in
                try await federation.allow()
                let node = federation.nodes[0]
                for name in ["eu/bank/a", "eu/bank/secret", "eu/bank-audit/b", "eu/acme/c"] {
                    _ = try await federation.makeKey(name)
                }
                let teller = "spiffe://claviger.local/workload/teller"
                let bank = KeySelector(tenant: try TenantName("bank"))
                try await Self.put(try Self.policy("t", .allow, teller, [.group(.read)], keys: bank), at: node)
                let secret = KeySelector(name: try NamePattern(parsing: "secret"))
                try await Self.put(try Self.policy("f", .forbid, teller, [.group(.read)], keys: secret), at: node)
                let list = { (prefix: String, principal: String) in
                    try await node.keys.listKeys(
                        prefix: prefix, after: nil, limit: 100, in: node.context(principal)
                    ).keys.map(\.name.description)
                }
                for prefix in ["eu/bank", "eu/bank/", "eu/", "eu/bank*"] {
                    #expect(try await list(prefix, teller) == ["eu/bank/a"], "\(prefix)")
                }
                #expect(try await list("eu/bank", Federation.workload) == ["eu/bank/a", "eu/bank/secret"])
                #expect(try await list("eu/bank*", Federation.workload).count == 3)
                #expect(try await list("eu/bank/se", Federation.workload) == ["eu/bank/secret"])
                #expect(await refusal { try await list("eu/acme", teller) }?.code == .permissionDenied)
                #expect(await refusal { try await list("eu/", "spiffe://claviger.local/x") }?.code == .permissionDenied)
            }
        }

        @Test("A page that ends at a key which the caller may not see does not name it")
        func hiddenEnd() async throws {
            try await Federation.run { federation in
                try await federation.allow()
                for name in ["a", "b", "c"] { _ = try await federation.makeKey("eu/acme/\(name)") }
                let view = try #require(federation.nodes[0].runtime).view
                func page(after token: String?) throws -> KeyPage {
                    try KeyPage(of: view, prefix: "eu/", after: token, limit: 9, lookingAt: 2) {
                        $0.key.name.key == "c"
                    }
                }
                let first = try page(after: nil)
                let token = try #require(first.next)
                #expect(first.keys.isEmpty && !token.contains("acme"))
                let second = try page(after: token)
                #expect(second.keys.map(\.name.key) == ["c"] && second.next == nil)
            }
        }

        @Test("A change at another generation than the caller saw is refused, before an upgrade and after it")
        func generations() async throws {
            try await Federation.run { federation in
                try await federation.allow()
                let key = try await federation.makeKey()
                let node = federation.nodes[1]
                func tag(_ value: String, _ expected: UInt64) async throws -> UInt64 {
                    let tags = [KeyTag(key: "z", value: value), KeyTag(key: "a", value: value)]
                    let written = try await node.keys.setTags(
                        tags, key: "eu/acme/orders", expected: expected, idempotencyKey: Array(value.utf8),
                        in: node.context())
                    try await federation.follow(written.token)
                    return written.value.generation
                }
                var generation = key.generation
                for level in [1, 2] as [UInt32] {
                    if level == 2 { try await upgrade(federation) }
                    let before = generation
                    generation = try await tag("\(level)", before)
                    #expect(try await tag("\(level)", before) == generation, "a repetition has the first outcome")
                    #expect(await refusal { try await tag("x", generation - 1) }?.code == .generationConflict)
                    let disabled = await refusal { try await node.setEnabled(false, expected: generation + 5) }
                    #expect(disabled?.code == .generationConflict)
                }
            }
        }

        /// The directory's level reaches the placement through its leader.
        private func upgrade(_ federation: Federation) async throws {
            _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(2))
            try await eventually("the placement has the level") {
                federation.holders.allSatisfy { $0.runtime?.view.featureLevel == 2 }
            }
        }

        @Test("Nobody can lock everybody out of a placement's policies, and a policy can be deleted")
        func lockout() async throws {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                let forbidding = try Self.policy("f", .forbid, Federation.operatorID, [.group(.admin)])
                #expect(await refusal { try await Self.put(forbidding, at: node) }?.code == .invalidKeyState)
                let deputy = "spiffe://claviger.local/deputy"
                try await Self.put(try Self.policy("d", .allow, deputy, [.group(.admin)]), at: node)
                try await Self.put(forbidding, at: node)
                func delete(
                    _ name: String, as principal: String, expected: UInt64 = 0, key: [UInt8] = []
                ) async -> KMSError? {
                    await refusal {
                        try await node.policies.deletePolicy(
                            named: name, placement: "eu", expected: expected, idempotencyKey: key,
                            in: node.context(principal))
                    }
                }
                #expect(await delete("f", as: Federation.operatorID)?.code == .permissionDenied)
                #expect(await delete("d", as: deputy)?.code == .invalidKeyState)
                #expect(await delete("f", as: deputy, expected: 9)?.code == .generationConflict)
                for _ in 0..<2 { #expect(await delete("f", as: deputy, expected: 1, key: [1]) == nil) }
                for key in [[], [2]] as [[UInt8]] {
                    #expect(await delete("f", as: deputy, key: key)?.code == .keyNotFound)
                }
                #expect(await delete("d", as: Federation.operatorID) == nil)
            }
        }

        @Test("A node that lags counts on nobody whose rights are gone")
        func lockoutAtLaggingNode() async throws {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                let deputy = try Self.policy("d", .allow, "spiffe://claviger.local/deputy", [.group(.admin)])
                let written = try await node.policies.putPolicy(
                    deputy, placement: "eu", idempotencyKey: [], in: node.context(Federation.operatorID))
                try await federation.follow(written.token)
                let late = federation.followers.first { $0.name != node.name }
                let follower = try #require(late)
                await federation.slow(follower, by: .milliseconds(50))
                _ = try await node.policies.deletePolicy(
                    named: "d", placement: "eu", expected: 0, idempotencyKey: [],
                    in: node.context(Federation.operatorID))
                let forbidding = try Self.policy("f", .forbid, Federation.operatorID, [.group(.admin)])
                #expect(await refusal { try await Self.put(forbidding, at: follower) }?.code == .invalidKeyState)
            }
        }

        /// A policy as the first release has it.
        private enum Released {
            struct Policy {
                var name: String
                var version: UInt64
                var statements: [PolicyStatement]
                var document: String
            }
        }

        @Test("A put that is repeated at a node of the first release is the same request there")
        func repeatedPut() throws {
            var policy = try Self.policy("p", .allow, Federation.workload, [.group(.read)])
            policy.document = "# \"All\" that\nis read.\n"
            let released = Released.Policy(
                name: policy.name, version: policy.version, statements: policy.statements, document: policy.document)
            // The statements of the releases have no such fields.
            let text = "\(released)".split(separator: ", secrets: nil").joined().split(separator: ", mount: nil")
                .joined()
            #expect(PolicyService.request(toPut: policy) == "policy\0\(text)")
        }

        @Test("The federation's own policies wait for the upgrade, and then decide")
        func directoryPolicies() async throws {
            try await Federation.run(founds: false) { federation in
                let node = federation.nodes[0]
                let policy = try Self.policy("x", .allow, Federation.workload, [.action(.putPolicy)])
                #expect(await refusal { try await Self.put(policy, "", at: node) }?.code == .invalidKeyState)
                _ = try await node.directoryController.propose(.raiseFeatureLevel(2))
                let workload = { try await node.policies.policies(of: "", in: node.context(Federation.workload)) }
                #expect(await refusal(workload)?.code == .permissionDenied)
                try await Self.put(policy, "", at: node)
                let written = try await node.policies.putPolicy(
                    try Self.policy("y", .allow, Federation.workload, [.group(.read)]), placement: "",
                    idempotencyKey: [], in: node.context(Federation.workload))
                #expect(written.value.version == 1 && written.value.changedAt > 0)
                #expect(try await workload().map(\.name) == ["x", "y"])
            }
        }
    }
}

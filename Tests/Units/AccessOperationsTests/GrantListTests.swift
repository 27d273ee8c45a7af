import AccessOperations
import FederationOperations
import Foundation
import KeyModel
import KeyReplication
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

extension OnFederation {
    @Suite("Lists of grants")
    struct GrantLists {
        private static let till = "spiffe://claviger.local/workload/till"
        private static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1000) }

        private static func upgrade(_ federation: Federation) async throws {
            _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
            try await eventually("the placement has the level") {
                federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.highest }
            }
        }

        @Test func `the status of a grant says whether its calls work, and why not`() async throws {
            try await Federation.runWithKey { federation in
                try await Self.upgrade(federation)
                let node = federation.nodes[0]
                let all: [ActionSelector] = [.group(.use), .group(.manage), .action(.createGrant)]
                try await federation.allow(all)
                let asked = Grant(principal: Self.till, actions: [.encrypt, .decrypt], expiresAt: Self.now + 600_000)
                _ = try await node.grants.createGrant(
                    asked, on: Federation.keyName, idempotencyKey: [], in: node.context())
                func expect(_ status: String, works: Bool) async throws {
                    let page = try await node.grants.grants(on: "eu", in: node.context(Federation.operatorID))
                    #expect(page.entries.map(\.status.description) == [status])
                    #expect(await (refusal { try await node.encrypt([1], as: Self.till) } == nil) == works, "\(status)")
                }
                try await expect("active", works: true)
                try await federation.allow([.action(.encrypt)])
                try await expect("limited: issuer lost the right", works: true)
                try await federation.allow([.action(.createGrant)])
                try await expect("inactive: issuer lost the right", works: false)
                try await federation.allow(all)
                _ = try await node.setEnabled(false)
                try await expect("inactive: key not usable", works: false)
                _ = try await node.setEnabled(true)
                _ = try await node.directoryController.propose(
                    .revoke(subject: Federation.workload, reason: "", after: ""))
                try await expect("inactive: issuer revoked", works: false)
                _ = try await node.directoryController.propose(.unrevoke(subject: Federation.workload))
                try await expect("active", works: true)
                node.clocks.wall.store(700_000, ordering: .relaxed)
                try await expect("inactive: ended", works: false)
            }
        }

        @Test func `the pages of a placement have every grant once`() async throws {
            try await Federation.run { federation in
                try await Self.upgrade(federation)
                try await federation.allow()
                let node = federation.nodes[0]
                let admin = { @Sendable in node.context(Federation.operatorID, within: .seconds(60)) }
                for name in ["eu/a/k", "eu/b/k", "eu/c/k"] {
                    _ = try await federation.makeKey(name)
                    try await withThrowingTaskGroup(of: Void.self) { group in
                        for number in 0..<55 {
                            let grant = Grant(
                                principal: "\(Self.till)\(number)", actions: [.encrypt], expiresAt: Self.now + 600_000)
                            group.addTask {
                                _ = try await node.grants.createGrant(grant, on: name, idempotencyKey: [], in: admin())
                            }
                        }
                        try await group.waitForAll()
                    }
                }
                let first = try await node.grants.grants(on: "eu", in: admin())
                let next = try #require(first.next)
                let second = try await node.grants.grants(on: "eu", after: next, in: admin())
                let ids = (first.entries + second.entries).map(\.grant.id)
                #expect(second.next == nil && ids.count == 165 && Set(ids).count == 165)
                #expect(try await node.grants.grants(on: "eu/b", in: admin()).entries.count == 55)
                #expect(try await node.grants.grants(on: "eu", issuer: Self.till, in: admin()).entries.isEmpty)
            }
        }
    }
}

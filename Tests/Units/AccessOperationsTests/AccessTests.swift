import AccessOperations
import Audit
import Cluster
import FederationOperations
import Foundation
import Identity
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

extension OnFederation {
    @Suite("Approvals and grants")
    struct AccessTests {
        private let till = "spiffe://claviger.local/workload/till"
        private var now: Int64 { Int64(Date().timeIntervalSince1970 * 1000) }

        private func upgrade(_ federation: Federation, to level: UInt32 = FeatureLevel.keyLifecycle) async throws {
            _ = try await federation.nodes[0].directoryController.propose(.raiseFeatureLevel(level))
            try await eventually("the placement has the level") {
                federation.holders.allSatisfy { $0.runtime?.view.featureLevel == level }
            }
        }

        private func put(
            _ effect: PolicyStatement.Effect, _ actions: [ActionSelector], for principal: String,
            in placement: String = "eu", at node: FederationNode
        ) async throws {
            let statement = PolicyStatement(
                id: "s", effect: effect, principals: [try PrincipalPattern(parsing: principal)], actions: actions)
            _ = try await node.policies.putPolicy(
                Policy(name: effect.rawValue, statements: [statement]), placement: placement, idempotencyKey: [],
                in: node.context(Federation.operatorID))
        }

        @Test func `every replica refuses an approval that the leader forges`() async throws {
            try await Federation.runWithKey { federation in
                try await upgrade(federation)
                let leader = try #require(federation.leader)
                let (approver, leadersKey) = (ApproverKey(), ApproverKey())
                _ = try await leader.approvals.setApprovers(
                    [Approver(principal: "spiffe://claviger.local/bob", publicKey: approver.publicKey)], required: 1,
                    placement: "eu", idempotencyKey: [], in: leader.context(Federation.operatorID))
                let views = try federation.holders.map { try #require($0.runtime).view }
                // Straight into the log, past every check of the use cases.
                let commit = { (body: KeyCommand.Body) async throws -> KMSError.Code? in
                    let command = KeyCommand(body, header: .init(proposedAt: now, principal: Federation.operatorID))
                    let applied = try await leader.cluster.propose(
                        KeyCommandCodec.encode(command), to: GroupID(2), timeout: .seconds(10))
                    try await eventually("all have applied it") {
                        views.allSatisfy { $0.position.index >= applied.position.index }
                    }
                    return try #require(applied.outcome as? CommandOutcome).refusal?.code
                }
                let name = try KeyName(parsing: Federation.keyName)
                let change = { KeyCommand.Body.lifecycle(.changeState(name, version: nil, $0)) }
                let destroy = change(.destroy(evenIfUsed: true))
                var takeover = try #require(leader.runtime).view.approvers
                takeover.members = [Approver(principal: till, publicKey: leadersKey.publicKey)]
                #expect(
                    try await commit(change(.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true))) == nil)
                try #require(try await commit(destroy) == .approvalRequired)
                try #require(try await commit(.access(.setApprovers(takeover))) == .approvalRequired)
                let (request, other) = (views[0].approvalRequests[0], views[0].approvalRequests[1])
                let vote = { (key: ApproverKey, signature: [UInt8]) in
                    let vote = ApprovalVote(publicKey: key.publicKey, approves: true, signature: signature)
                    return KeyCommand.Body.access(.vote(request: request.id, vote))
                }
                let own = try leadersKey.sign(request.text, approving: true)
                let forgeries = [
                    vote(leadersKey, own), vote(approver, own), vote(approver, []),
                    vote(approver, .init(repeating: 0, count: 64)), vote(approver, .init(repeating: 255, count: 64)),
                    vote(approver, try approver.sign(other.text, approving: true)),
                    vote(approver, try approver.sign(request.text, approving: false)),
                ]
                for forgery in forgeries {
                    #expect(try await commit(forgery) == .permissionDenied)
                    #expect(try await commit(destroy) == .approvalRequired)
                    for view in views {
                        #expect(view.approvalRequests == [request, other] && request.votes.isEmpty)
                        #expect(view.key(named: name)?.key.primaryVersion?.wrapped != nil)
                    }
                }
                #expect(try await commit(vote(approver, approver.sign(request.text, approving: true))) == nil)
                #expect(try await commit(destroy) == nil)
                for view in views { #expect(view.key(named: name)?.key.primaryVersion?.state == .destroyed) }
            }
        }

        @Test func `a grant covers its principal, actions and context until its end, unless a policy forbids`()
            async throws
        {
            try await Federation.runWithKey { federation in
                try await upgrade(federation)
                let (node, key) = (federation.nodes[0], Federation.keyName)
                let admin = { node.context(Federation.operatorID) }
                let encrypt = { await refusal { try await node.encrypt([1], as: till) }?.code }
                let cases: [(String?, Bool, Bool)] = [
                    (nil, false, true), (nil, true, false), ("test", true, true), ("other", false, false),
                ]
                for (purpose, isExact, isCovered) in cases {
                    let asked = Grant(
                        principal: till, actions: [.encrypt],
                        context: purpose.map { [ContextEntry(key: "purpose", value: $0)] } ?? [],
                        isContextExact: isExact, expiresAt: now + 600_000)
                    let grant = try await node.grants.createGrant(asked, on: key, idempotencyKey: [], in: admin()).value
                    #expect(await encrypt() == (isCovered ? nil : .permissionDenied))
                    #expect(try node.records().contains { $0.rules == [grant.rule] } == isCovered)
                    _ = try await node.grants.revokeGrant(grant.id, on: key, idempotencyKey: [], in: admin())
                    #expect(await encrypt() == .permissionDenied)
                }
                let asked = Grant(principal: till, actions: [.encrypt, .generateDataKey], expiresAt: now + 600_000)
                let grant = try await node.grants.createGrant(asked, on: key, idempotencyKey: [], in: admin()).value
                let request = AccessRequest(principal: till, action: .encrypt, target: .cluster)
                let ends = [-1, 0].map { grant.mismatch(with: request, at: grant.expiresAt + $0, policies: .init([])) }
                #expect(ends == [nil, "end date"])
                _ = try await federation.makeKey("eu/acme/other")
                let verdict = {
                    try await node.policies.explain($0, $1, key: $2, entries: [], in: admin()).decision.verdict
                }
                #expect(try await verdict(till, .generateDataKey, key) == .allowed)
                #expect(try await verdict(till, .decrypt, key) == .notAllowed)
                #expect(try await verdict(till + "2", .encrypt, key) == .notAllowed)
                #expect(try await verdict(till, .encrypt, "eu/acme/other") == .notAllowed)
                try await put(.forbid, [.action(.encrypt)], for: till, at: node)
                #expect(await encrypt() == .permissionDenied)
                #expect(try await verdict(till, .generateDataKey, key) == .forbidden)
            }
        }

        @Test func `nobody grants more than they have, or for longer`() async throws {
            try await Federation.runWithKey { federation in
                try await upgrade(federation)
                let node = federation.nodes[0]
                let grant = { (action: Action, issuer: String) in
                    await refusal {
                        try await node.grants.createGrant(
                            Grant(principal: till, actions: [action], expiresAt: now + 600_000),
                            on: Federation.keyName, idempotencyKey: [], in: node.context(issuer))
                    }?.code
                }
                #expect(await grant(.encrypt, Federation.workload) == .permissionDenied)
                try await federation.allow([.action(.createGrant), .action(.encrypt)])
                try await put(.allow, [.action(.createGrant)], for: till, at: node)
                #expect(await grant(.decrypt, Federation.workload) == .permissionDenied)
                #expect(await grant(.exportKey, Federation.operatorID) == .invalidRequest)
                #expect(await grant(.encrypt, Federation.workload) == nil)
                #expect(await grant(.encrypt, till) == .permissionDenied)
                _ = try await node.encrypt([1], as: till)
                try await federation.allow([.action(.createGrant)])
                #expect(await refusal { try await node.encrypt([1], as: till) }?.code == .permissionDenied)
                try await put(.forbid, [.action(.putPolicy)], for: till, at: node)
                let told = try await node.policies.explain(
                    till, .createGrant, key: Federation.keyName, entries: [], in: node.context(Federation.operatorID))
                #expect(told.decision.verdict == .forbidden)
            }
        }

        @Test func `nothing that older programs do not know reaches a log before the upgrade`() async throws {
            try await Federation.runWithKey { federation in
                try await upgrade(federation, to: FeatureLevel.reconfiguration)
                let node = federation.nodes[0]
                let commits = { node.cluster.publishedStatuses.map(\.commit.rawValue).reduce(0, +) }
                let before = commits()
                let lists: [[ActionSelector]] = [
                    [.action(.sign)], [.group(.destroy)], .init(repeating: .group(.use), count: 21),
                ]
                // Many more calls than the entries that nodes may add of their own accord meanwhile.
                for _ in 0..<10 {
                    for (actions, placement) in lists.flatMap({ [($0, "eu"), ($0, "")] }) {
                        let error = await refusal { try await put(.allow, actions, for: till, in: placement, at: node) }
                        #expect(error?.code == .invalidKeyState)
                    }
                    let error = await refusal {
                        try await node.limits.setLimit(
                            RateLimit(scope: .key, subject: "", rate: 1, burst: 1), placement: "eu", idempotencyKey: [],
                            in: node.context(Federation.operatorID))
                    }
                    #expect(error?.code == .invalidKeyState)
                }
                #expect(commits() < before + 10)
            }
        }
    }
}

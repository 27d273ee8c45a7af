import AccessOperations
import Audit
import FederationOperations
import Foundation
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

/// One way for a statement to select. All that can select a key select `eu/bank/vault`, and not `eu/acme/orders`.
private enum Selector: String, CaseIterable {
    case none, placement, tenant, name, tags, when

    var selectsKeys: Bool { self == .tenant || self == .name || self == .tags }

    /// Each cell has a principal of its own, so that one policy holds all cells of an action.
    func principal(_ effect: PolicyStatement.Effect) -> String { "spiffe://claviger.local/\(effect)/\(rawValue)" }

    func statement(_ effect: PolicyStatement.Effect, of action: Action) throws -> PolicyStatement {
        var keys = KeySelector()
        if self == .placement { keys.placement = try PlacementName("eu") }
        if self == .tenant { keys.tenant = try TenantName("bank") }
        if self == .name { keys.name = try NamePattern(parsing: "va*") }
        if self == .tags { keys.tags = [KeyTag(key: "tier", value: "gold")] }
        return PolicyStatement(
            id: "\(effect)-\(rawValue)", effect: effect, principals: [try PrincipalPattern(parsing: principal(effect))],
            actions: [.action(action)], keys: keys,
            conditions: self == .when ? [ContextCondition(key: "purpose", test: .equals("test"))] : [])
    }

    /// Whether a statement with this selector decides the call, as the manual has it.
    func decides(_ row: ActionCalls.Row, _ effect: PolicyStatement.Effect, isBank: Bool) -> Bool {
        switch self {
        case .none: return true
        case .placement: return row.level != .federation
        case .when: return row.hasContext
        case .tenant, .name, .tags:
            if row.level == .federation || row.isUntagged && self == .tags { return false }
            if row.level == .key || row.level == .tenant && self == .tenant { return isBank }
            return row.parts == (effect == .allow ? .filtered : .covered)
        }
    }
}

extension OnFederation {
    @Suite("Every action with every selector")
    struct ActionTable {
        private static let entries = [ContextEntry(key: "purpose", value: "test")]

        @Test func `the call, explain and the warnings agree in every cell`() async throws {
            try await Federation.run { federation in
                let node = federation.nodes[0]
                let subjects = try await Self.prepare(federation)
                var calls = try ActionCalls(node)
                calls.lastRecord = node.audit.statistics.sequence
                for action in Action.decidedByPolicies where action.scope != .secret && action.scope != .tenant {
                    let rows = calls.rows(of: action)
                    try #require(!rows.isEmpty, "\(action)")
                    for row in rows {
                        try await Self.putCells(of: action, in: row.level == .federation ? "" : "eu", at: node)
                        try await Self.check(row, of: action, on: subjects, at: node)
                    }
                    try Self.checkWarnings(of: action, rows: rows)
                }
            }
        }

        private static func check(
            _ row: ActionCalls.Row, of action: Action, on subjects: [ActionCalls.Subject], at node: FederationNode
        ) async throws {
            let namesSubject = row.level == .key || row.level == .tenant
            try await withThrowingTaskGroup(of: Void.self) { group in
                for effect in PolicyStatement.Effect.allCases {
                    for selector in Selector.allCases {
                        for subject in subjects.prefix(namesSubject && selector.selectsKeys ? 2 : 1) {
                            group.addTask { try await check(row, of: action, effect, selector, on: subject, at: node) }
                            // A placement makes only a few reports at a time.
                            if action == .createReport { try await group.waitForAll() }
                        }
                    }
                }
                try await group.waitForAll()
            }
        }

        private static func check(
            _ row: ActionCalls.Row, of action: Action, _ effect: PolicyStatement.Effect, _ selector: Selector,
            on subject: ActionCalls.Subject, at node: FederationNode
        ) async throws {
            let principal = selector.principal(effect)
            let name = subject.name(at: row.level) + row.suffix
            let isCalled: Bool
            do {
                isCalled = try await row.call(subject, node.context(principal))
            } catch let error as KMSError {
                isCalled = error.code != .permissionDenied
                if !isCalled {
                    #expect([principal, action.rawValue].allSatisfy(error.message.contains), "\(error)")
                    var isExplainable = false
                    if case .accessDenied(principal, _, _) = error.reason { isExplainable = true }
                    #expect(isExplainable, "\(error)")
                }
            }
            let told = try await node.policies.explain(
                principal, action, key: name, entries: entries, tags: row.bringsTags ? subject.tags : [],
                in: node.context(Federation.operatorID))
            let decides = selector.decides(row, effect, isBank: subject.tenant == "bank")
            // Everybody has readCluster unless a statement forbids it.
            let expected = effect == .allow ? decides || action == .readCluster : !decides
            let cell: Comment = "\(effect) \(action) by \(selector), asked of '\(name)'"
            #expect(isCalled == told.decision.isAllowed, cell)
            #expect(isCalled == expected, cell)
        }

        /// A statement is warned of exactly if it decides none of the action's calls.
        private static func checkWarnings(of action: Action, rows: [ActionCalls.Row]) throws {
            for (placement, effect) in ["eu", ""].flatMap({ name in PolicyStatement.Effect.allCases.map { (name, $0) } }
            ) {
                let own = rows.filter { ($0.level == .federation) == placement.isEmpty }
                for selector in Selector.allCases {
                    var decides = own.contains { selector.decides($0, effect, isBank: true) }
                    // The wrapping key of an import has a context, and pruning asks the federation too.
                    if action == .importKey, selector == .when, !placement.isEmpty { decides = true }
                    if action == .pruneAudit, selector == .none { decides = true }
                    let defects = try selector.statement(effect, of: action).defects(in: placement)
                    #expect(defects.isEmpty == decides, "\(effect) \(action) by \(selector) in '\(placement)'")
                    #expect(defects.allSatisfy { $0.isOfNamedAction })
                }
            }
        }

        /// Those with a forbid are allowed the action everywhere else.
        private static func putCells(of action: Action, in placement: String, at node: FederationNode) async throws {
            var statements = try PolicyStatement.Effect.allCases.flatMap { effect in
                try Selector.allCases.map { try $0.statement(effect, of: action) }
            }
            statements.append(try allow("rest", "spiffe://claviger.local/forbid/*", action))
            if action == .reEncryptFrom {
                let shared = KeySelector(tenant: try TenantName("shared"))
                statements.append(try allow("target", "spiffe://claviger.local/*/*", .reEncryptTo, keys: shared))
            }
            try await put(statements, in: placement, at: node)
            if action == .pruneAudit {
                try await put([try allow("all", "spiffe://claviger.local/*/*", action)], in: "", at: node)
            }
        }

        private static func allow(
            _ id: String, _ principal: String, _ action: Action, keys: KeySelector = .any
        ) throws -> PolicyStatement {
            PolicyStatement(
                id: id, effect: .allow, principals: [try PrincipalPattern(parsing: principal)],
                actions: [.action(action)], keys: keys)
        }

        private static func put(_ statements: [PolicyStatement], in placement: String, at node: FederationNode)
            async throws
        {
            _ = try await node.policies.putPolicy(
                Policy(name: "cells", statements: statements), placement: placement, idempotencyKey: [],
                in: node.context(Federation.operatorID))
        }

        /// Makes two keys, each with a record, a grant and a limit.
        private static func prepare(_ federation: Federation) async throws -> [ActionCalls.Subject] {
            let node = federation.nodes[0]
            _ = try await node.directoryController.propose(.raiseFeatureLevel(FeatureLevel.highest))
            try await eventually("the placement has the level") {
                federation.holders.allSatisfy { $0.runtime?.view.featureLevel == FeatureLevel.highest }
            }
            try await federation.allow()
            _ = try await federation.makeKey(ActionCalls.sharedKey)
            var subjects: [ActionCalls.Subject] = []
            for (tenant, name, tier) in [("bank", "vault", "gold"), ("acme", "orders", "tin")] {
                let key = "eu/\(tenant)/\(name)"
                let tags = [KeyTag(key: "tier", value: tier)]
                _ = try await node.keys.createKey(
                    key, algorithm: .aes256, tags: tags, idempotencyKey: [], in: node.context())
                _ = try await node.keys.createKey(
                    key + ActionCalls.rawSuffix, algorithm: .rawAES256, isReleasable: true, tags: tags,
                    idempotencyKey: [],
                    in: node.context())
                let admin = node.context(Federation.operatorID)
                let end = Int64(Date().timeIntervalSince1970 * 1000) + 3_600_000
                let grant = Grant(principal: Federation.workload, actions: [.encrypt], expiresAt: end)
                _ = try await node.grants.createGrant(grant, on: key, idempotencyKey: [], in: admin)
                let limit = RateLimit(scope: .key, subject: key, rate: 1_000_000, burst: 1_000_000)
                _ = try await node.limits.setLimit(limit, placement: "eu", idempotencyKey: [], in: admin)
                let ciphertext = try await node.encrypt([1], under: key).ciphertext
                subjects.append(ActionCalls.Subject(tenant: tenant, key: key, tags: tags, ciphertext: ciphertext))
            }
            return subjects
        }
    }
}

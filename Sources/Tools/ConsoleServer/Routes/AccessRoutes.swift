import Administration
import ClientAPI
import KeyModel

/// The calls of the page about policies and credentials. Without a placement, the federation's own policies are meant.
enum AccessRoutes {
    private struct Policy: Encodable {
        let policy: PolicyRow
        let warnings: [String]

        init(_ message: Claviger_V1_Policy) {
            policy = PolicyRow(message)
            warnings = message.warnings
        }
    }

    private struct ActionChoice: Encodable {
        let name: String
        let groups: [String]
        let isAskedOfFederation: Bool
    }

    private struct Explanation: Encodable {
        let allowed: Bool
        let partial: Bool
        let reasons: [String]
    }

    static let all = [
        Route("access/policies", fields: ["placement"]) { call in
            try await call.client.listPolicies(placement: try call.optionalText("placement") ?? "").map(Policy.init)
        },
        Route("access/policy", fields: ["placement", "name"]) { call in
            let placement = try call.optionalText("placement") ?? ""
            return Policy(try await call.client.getPolicy(placement: placement, name: try call.text("name")))
        },
        Route("access/credentials", fields: ["scope", "user"]) { call in
            let scope = try call.text("scope")
            let found = try await call.client.listCredentials(in: scope, of: try call.optionalText("user") ?? "")
            return found.map { CredentialRow($0, scope: scope) }
        },
        Route("access/logins", fields: ["scope"]) { call in
            try await call.client.listLoginMethods(in: try call.text("scope")).map(LoginMethodRow.init)
        },
        Route("access/login", fields: ["scope", "name"]) { call in
            let found = try await call.client.loginMethod(try call.text("name"), in: try call.text("scope"))
            var row = LoginMethodRow(found.method)
            row.document = found.document
            return row
        },
        Route("access/bindings", fields: ["placement"]) { call in
            try await call.client.listKMIPBindings(in: try call.text("placement")).map(BindingRow.init)
        },
        Route("access/actions") { _ in Action.decidedByPolicies.map(choice(of:)) },
        Route("access/explain", fields: ["target", "principal", "action", "context", "tags"]) { try await explain($0) },
    ]

    private static func choice(of action: Action) -> ActionChoice {
        let groups = ActionGroup.allCases.filter { $0.actions.contains(action) }
        return ActionChoice(
            name: action.rawValue, groups: groups.map(\.rawValue), isAskedOfFederation: action.isAskedOfFederation)
    }

    private static func explain(_ call: RouteCall) async throws -> Explanation {
        let target = try call.optionalText("target") ?? ""
        let action = try call.text("action")
        let answer = try await call.client.explainPolicy(
            key: target, identity: try call.text("principal"), action: action,
            context: try entries("context", of: call), tags: try entries("tags", of: call))
        if let doubt = answer.doubt(about: action, on: target) { Invocation.notify(doubt) }
        return Explanation(allowed: answer.allowed, partial: answer.partial, reasons: answer.reasons)
    }

    /// Reads a list of `name=value`.
    private static func entries(_ field: String, of call: RouteCall) throws(ClientError) -> [String: String] {
        var entries: [String: String] = [:]
        for text in try call.texts(field) {
            guard let entry = NamedValue(argument: text) else {
                throw ClientError(.invalidRequest, "\(field): '\(text)' must have the form name=value")
            }
            guard entries.updateValue(entry.value, forKey: entry.name) == nil else {
                throw ClientError(.invalidRequest, "\(field): '\(entry.name)' is specified twice")
            }
        }
        return entries
    }
}

/// A part of a statement that has no effect, though its writer will expect one.
package struct StatementDefect: Hashable, Sendable {
    package let sentence: String
    /// Whether it concerns an action that the statement names itself. Groups are never refused.
    package let isOfNamedAction: Bool
}

extension PolicyStatement {
    /// What the statement cannot decide in a policy of this placement. An empty name stands for the federation.
    package func defects(in placement: String) -> [StatementDefect] {
        placement.isEmpty ? defectsInFederation : defects(inPlacement: placement)
    }

    private var namedActions: [Action] { Action.allCases.filter { actions.contains(.action($0)) } }

    private func defect(_ predicate: String, isOfNamedAction: Bool = true) -> StatementDefect {
        StatementDefect(sentence: "statement \(id) \(predicate)", isOfNamedAction: isOfNamedAction)
    }

    private var defectsInFederation: [StatementDefect] {
        guard secrets == nil else {
            return [defect("selects secrets, but only a policy of their placement decides about them")]
        }
        guard keys == .any, conditions.isEmpty else {
            let predicate = "selects keys or a context, but actions on the federation have neither, so it never applies"
            return [defect(predicate, isOfNamedAction: !namedActions.isEmpty)]
        }
        return actions.filter { !$0.actions.contains(where: \.isAskedOfFederation) }.map { action in
            defect(
                "names \(action.rawValue), which is an action on \(Self.subject(of: action)): only a policy of their "
                    + "placement decides it",
                isOfNamedAction: Action(rawValue: action.rawValue) != nil)
        }
    }

    private func defects(inPlacement placement: String) -> [StatementDefect] {
        let named = namedActions
        if let other = keys.placement, other.rawValue != placement {
            let predicate = "selects placement \(other) in a policy of placement \(placement): it never applies"
            return [defect(predicate, isOfNamedAction: !named.isEmpty)]
        }
        var found = named.filter { $0.scope == .federation }.map {
            defect("names \($0.rawValue), which is not an action on keys: only a policy of the federation decides it")
        }
        let own = named.filter { $0.scope != .federation }
        let whole = own.filter(selectorMisses)
        if !whole.isEmpty {
            let selected = keys.mount == nil ? "a tenant, a name or tags" : "a mount"
            found.append(
                defect(
                    "has no effect on \(Self.list(whole)): it selects \(selected), and such calls are about the whole "
                        + "placement"))
        }
        let withoutContext = own.filter(conditionsMiss)
        if !withoutContext.isEmpty {
            found.append(
                defect(
                    "has no effect on \(Self.list(withoutContext)): it has conditions, and such calls have no "
                        + "encryption context"))
        }
        if own.contains(.subscribeKey), !keys.tags.isEmpty {
            found.append(defect("has no effect on subscribeKey: it selects tags, and a new copy has none"))
        }
        return found + idleGroups + defectsOfPath + defectsOfPrincipals
    }

    /// A certificate can have any name, so this is no reason for a refusal.
    private var defectsOfPrincipals: [StatementDefect] {
        let idle = principals.filter { principal in
            let segments = Array(principal.text.split(separator: "/").dropFirst(2))
            guard segments.first == "tenant" else { return false }
            return segments.count != 4 || !["user", "role", "*"].contains(segments[2])
        }
        let ofNoTenant = principals.filter { principal in
            let segments = Array(principal.text.split(separator: "/").dropFirst(2))
            guard segments.count == 4, segments[0] == "tenant", segments[1] != "*" else { return false }
            return (try? TenantName(String(segments[1]))) == nil
        }
        let predicates =
            idle.map {
                "names \($0), which matches no user and no role: their names end in tenant/TENANT/user/NAME or "
                    + "tenant/TENANT/role/NAME, and '*' stands for one segment"
            } + ofNoTenant.map { "names \($0), which matches no user and no role: a tenant's name has a-z, 0-9 and -" }
        return predicates.map { defect($0, isOfNamedAction: false) }
    }

    /// Habits from Vault's policies. A secret can have such a path, so none of these is a reason for a refusal.
    private var defectsOfPath: [StatementDefect] {
        guard let path = secrets?.path else { return [] }
        let segments = path.text.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        if ["transit", "sys", "auth"].contains(segments[0]) {
            return [defect("selects a path below \(segments[0])/, where no secret can be: it never applies to one")]
        }
        var found: [StatementDefect] = []
        if segments.count > 2, let habit = defect(ofFolderBelowMount: segments[1]) { found.append(habit) }
        if path.text.contains("{{") {
            let predicate = "selects a name with '{{': unlike Vault's policies, a path has no templates"
            found.append(defect(predicate, isOfNamedAction: false))
        }
        if segments.contains("+") {
            found.append(defect("selects a name that is '+': the only wildcard is '*'", isOfNamedAction: false))
        }
        return found
    }

    /// The defect of a path whose first folder is one of the words that follow the mount in Vault's URLs.
    package func defect(ofFolderBelowMount name: String) -> StatementDefect? {
        guard ["data", "metadata", "subkeys", "delete", "undelete", "destroy"].contains(name) else { return nil }
        let predicate = "selects a folder named \(name): unlike in Vault's policies, a path omits that part of the URL"
        return defect(predicate, isOfNamedAction: false)
    }

    private static func subject(of word: ActionSelector) -> String {
        let scope = word.actions.first?.scope
        return scope == .secret ? "secrets" : scope == .tenant ? "tenants" : "keys"
    }

    /// A group is warned of only if the statement can affect none of its actions.
    private var idleGroups: [StatementDefect] {
        let groups = actions.filter { Action(rawValue: $0.rawValue) == nil }
        let idle = groups.filter { group in
            group.actions.allSatisfy { $0.scope == .federation || selectorMisses($0) || conditionsMiss($0) }
        }
        return idle.map {
            defect(
                "has no effect on the group \($0.rawValue): none of its calls can meet the selector and the conditions",
                isOfNamedAction: false)
        }
    }

    private func selectorMisses(_ action: Action) -> Bool {
        let selectsKeys = keys.tenant != nil || keys.dividesTenant
        let isRefusedByAnyPart = effect == .forbid && action.scope == .covering
        return selectsKeys && !action.canNameKey && !isRefusedByAnyPart
    }

    private func conditionsMiss(_ action: Action) -> Bool { !conditions.isEmpty && !action.hasContext }

    private static func list(_ actions: [Action]) -> String { actions.map(\.rawValue).joined(separator: ", ") }
}

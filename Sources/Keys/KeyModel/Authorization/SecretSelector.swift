/// Which secrets a statement speaks of. What is nil is not asked; what is given must be met.
package struct SecretSelector: Hashable, Sendable {
    package var tenant: TenantName?
    package var path: PathPattern?

    package init(tenant: TenantName? = nil, path: PathPattern? = nil) {
        self.tenant = tenant
        self.path = path
    }
}

/// What one statement selects for one action. It is the only place that combines `keys` and `secrets`.
struct Selection: Sendable {
    /// For an action on secrets, only the placement and the tenant are set.
    let keys: KeySelector
    /// Nil for an action that is not on secrets, and for all paths.
    let path: PathPattern?

    init(of statement: PolicyStatement, for action: Action) {
        var keys = statement.keys
        keys.tenant = statement.tenant
        if action.scope == .secret {
            keys.mount = nil
            keys.name = nil
            keys.tags = []
        }
        self.keys = keys
        path = action.scope == .secret ? statement.secrets?.path : nil
    }

    /// Whether all of the target is selected.
    func matches(_ target: AccessTarget) -> Bool {
        guard keys.matches(target) else { return false }
        guard let path else { return true }
        return target.secret.map(path.covers) ?? false
    }

    /// Targets that stand for all that is selected within a placement, a tenant or a folder. Empty if nothing is.
    func samples(within scope: AccessTarget) -> [AccessTarget] {
        guard keys.overlaps(scope) else { return [] }
        guard let folder = scope.secret else {
            var sample = keys.sample(within: scope)
            sample.secret = path?.text
            return [sample]
        }
        guard PathPattern.isFolder(folder) else { return [] }
        return (path?.samples(below: folder) ?? [folder + "*"]).map { sample in
            var target = scope
            target.secret = sample
            return target
        }
    }
}

extension PolicyStatement {
    /// The only tenant that the statement speaks of, whichever selector names it.
    package var tenant: TenantName? { keys.tenant ?? secrets?.tenant }

    /// Whether the statement names an action on secrets.
    package var isAboutSecrets: Bool { actions.contains { $0.actions.contains { $0.scope == .secret } } }

    /// Whether the statement selects all of the target in a call of this action.
    package func selects(_ target: AccessTarget, for action: Action) -> Bool {
        Selection(of: self, for: action).matches(target)
    }

    /// Why a reader could take the statement in two ways, with the remedy; nil if it is clear. Such a statement is
    /// refused, because one reading would make an allow wider and the other would leave a forbid without effect.
    package var ambiguity: String? {
        let onSecrets = firstWord { $0 == .secret }
        let onTenant = firstWord { $0 == .tenant }
        let onKeys = firstWord { $0 != .secret && $0 != .tenant }
        let selectsSomeKeys = keys.dividesTenant
        if let word = onSecrets ?? onTenant, !conditions.isEmpty {
            return "\(word) has no encryption context: move it to a statement without 'when'"
        }
        if let word = onTenant, selectsSomeKeys || secrets?.path != nil {
            return "\(word) is about a whole tenant: move it to a statement that selects only a tenant"
        }
        if let word = onSecrets, selectsSomeKeys, secrets == nil || onKeys == nil {
            let subject = keys.mount == nil ? "the name and the tags in 'keys' select" : "the mount in 'keys' selects"
            return "\(subject) no secrets: move \(word) to a statement with 'secrets'"
        }
        guard let secrets else { return nil }
        if let word = onKeys, keys == .any || onSecrets == nil {
            return "\(word) is not about secrets, so 'secrets' cannot limit it: move it to a statement with 'keys', "
                + "or use an action on secrets such as readSecret"
        }
        if keys != .any, keys.tenant != secrets.tenant {
            return "'keys' and 'secrets' must name the same tenant: write two statements if they differ"
        }
        return nil
    }

    /// The first word under `actions` that stands for an action with such a scope.
    private func firstWord(withScope isWanted: (Action.Scope) -> Bool) -> String? {
        actions.first { $0.actions.contains { isWanted($0.scope) } }?.rawValue
    }
}

extension Action {
    /// What a call of an action is about, which says how the selectors of statements bear on it.
    package enum Scope: Hashable, Sendable {
        /// One key, by its name and tags.
        case key
        /// Exactly what the call names, which may be less specific than a key.
        case named
        /// Everything within what the call names. The answer leaves out what the caller has no right to.
        case filtered
        /// Everything within what the call names. A forbid for any part of it refuses the call.
        case covering
        /// One secret, role or database by its path, or a folder of them.
        case secret
        /// A tenant as a whole, whatever its keys and secrets.
        case tenant
        /// The caller's own login or token, or a partner's pull. No policy decides such a call.
        case ownIdentity
        /// A placement as a whole, whatever its tenants and keys.
        case placement
        /// The federation, whose own policies decide.
        case federation
    }

    /// Whether the federation's own policies decide some calls of the action.
    package var isAskedOfFederation: Bool {
        let shared: [Action] = [.putPolicy, .getPolicy, .explainPolicy, .readAudit, .pruneAudit, .recoverPlacement]
        return scope == .federation || shared.contains(self)
    }

    /// Whether a call can name a tenant or a key. An audit file has the records of all tenants, so pruning cannot.
    package var canNameKey: Bool { scope != .placement && scope != .federation && self != .pruneAudit }

    /// Whether a call brings an encryption context. That of `importKey` belongs to the wrapping key.
    package var hasContext: Bool {
        self == .importKey || self == .exportKey || self != .generateRandom && ActionGroup.use.actions.contains(self)
    }

    /// Whether the node finds the key in a ciphertext, so that the caller may not know its name.
    var findsKeyInCiphertext: Bool { self == .decrypt || self == .reEncryptFrom }
}

extension AccessRequest {
    /// How the statements bear on the request that select only a part of its target: `filtered`, `covering`, or nil
    /// where they do not count.
    var scopeOfParts: Action.Scope? {
        guard target.key == nil else { return nil }
        switch action.scope {
        case .filtered, .covering: return action.scope
        case .secret where target.secret == nil: return action == .listSecrets ? .filtered : nil
        case .secret where target.secret.map(PathPattern.isFolder) == true:
            if action == .listSecrets || action == .listLeases { return .filtered }
            // The settings of a mount tell nothing about any one secret, while a change of them affects all.
            return action == .describeSecret ? nil : .covering
        default: return nil
        }
    }

    /// The request without the parts that no call of its action has.
    package var asCalled: AccessRequest {
        var request = self
        if !action.hasContext { request.context = [] }
        if action.scope == .tenant {
            request.target = AccessTarget(placement: target.placement, tenant: target.tenant)
        } else if !action.canNameKey {
            request.target = action.scope == .federation ? .cluster : AccessTarget(placement: target.placement)
        }
        return request
    }
}

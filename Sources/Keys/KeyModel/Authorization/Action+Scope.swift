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
    /// The request without the parts that no call of its action has.
    package var asCalled: AccessRequest {
        var request = self
        if !action.hasContext { request.context = [] }
        if !action.canNameKey {
            request.target = action.scope == .federation ? .cluster : AccessTarget(placement: target.placement)
        }
        return request
    }
}

import Audit
package import KeyModel
package import KeyReplication

/// Finds keys by names that are not their own. It is asked only if no key has the name, so it can neither hide a key
/// nor slow down a call by a key's own name.
package struct KeyNameResolver: Sendable {
    let noun: String
    let resolve: @Sendable (KeyName, KeyView) -> KeyID?

    /// `noun` is what audit records call such a name. `resolve` runs on event loops, and must not wait.
    package init(noun: String, resolve: @escaping @Sendable (KeyName, KeyView) -> KeyID?) {
        self.noun = noun
        self.resolve = resolve
    }
}

/// A name that a caller has sent, and the key that it stands for.
final class ResolvedName: Sendable {
    let sent: KeyName
    let key: KeyName
    /// What the call's record says besides naming the key.
    let note: AuditEffect

    init(sent: KeyName, key: KeyName, noun: String) {
        self.sent = sent
        self.key = key
        note = .call(.through(noun: noun, name: sent.key))
    }
}

/// A name that stands for a key gives no right. To a caller who lacks the right on that key, it is the name of nothing.
extension NodeCore {
    /// Checks 3 and 4 for a call that may name a key which does not exist. Returns the key's own name, its tags, and
    /// the key if there is one.
    package func authorizeName(_ name: KeyName, call: inout Call) throws(KMSError) -> (target: AccessTarget, key: Key?)
    {
        let view = try call.enteredPlacement().view
        let found = view.key(named: name)?.key
        var attempt = call
        if found == nil, let key = resolve(name, in: view, call: &attempt) {
            let target = AccessTarget(key)
            if (try? authorize(target, call: &attempt)) != nil {
                call = attempt
                return (target, key)
            }
        }
        let target = call.target(name, of: found)
        call.record.describe(name)
        try authorize(target, call: &call)
        return (target, found)
    }

    /// Whether a caller who expects the key named `text` means this key. The call has been admitted to the key.
    package func isName(_ text: String, of key: Key, call: inout Call) -> Bool {
        if text == key.name.description { return true }
        guard let name = try? KeyName(parsing: text), name.placement == key.placement, name.tenant == key.tenant,
            let view = call.placement?.view, view.key(named: name) == nil
        else { return false }
        guard let found = resolution(of: name, in: view), found.key.id == key.id else {
            call.retryAfterQuorumRead(of: key.placement)
            return false
        }
        call.note(ResolvedName(sent: name, key: key.name, noun: found.noun))
        return true
    }

    /// Checks 3 and 4 for a name that no key has. Returns nil if it stands for no key either. A caller without the
    /// right gets the answer for an unknown name, and the record has the decision about the key.
    func authorizedKey(
        through name: KeyName, in view: KeyView, context: [ContextEntry], retriesIfDenied: Bool, call: inout Call
    ) throws(KMSError) -> Key? {
        guard let key = resolve(name, in: view, call: &call) else { return nil }
        if (try? authorize(AccessTarget(key), context: context, call: &call)) != nil { return key }
        if retriesIfDenied { call.retryAfterQuorumRead(of: name.placement) }
        var asIfUnknown = call
        try authorize(call.target(name, of: nil), context: context, call: &asIfUnknown)
        throw KMSError.noKey(name)
    }

    /// The key that a name stands for, which no key has itself. The record then names the key and the name.
    private func resolve(_ name: KeyName, in view: KeyView, call: inout Call) -> Key? {
        guard let (key, noun) = resolution(of: name, in: view) else { return nil }
        call.record.describe(key.name)
        call.record.keyID = key.id.bytes
        call.note(ResolvedName(sent: name, key: key.name, noun: noun))
        return key
    }

    /// Whatever a resolver says, a name never leads out of its tenant.
    func resolution(of name: KeyName, in view: KeyView) -> (key: Key, noun: String)? {
        for resolver in nameResolvers {
            guard let id = resolver.resolve(name, view), let key = view.key(id)?.key, key.tenant == name.tenant else {
                continue
            }
            return (key, resolver.noun)
        }
        return nil
    }
}

import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Sets and removes aliases. Both require `setAlias` on the alias's name and on each key that gains or loses the alias.
package struct AliasService: Sendable {
    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// Creates an alias, or points it to another key. An `expected` generation of zero means that it must not exist.
    package func setAlias(
        _ text: String, to keyText: String, expected: UInt64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<AliasDescription> {
        try await core.serve(.setAlias, in: context) { call in
            let name = try KeyName(parsing: text)
            let asked = try KeyName(parsing: keyText)
            try core.findPlacement(of: .key(.name(name)), call: &call)
            guard asked.placement == name.placement, asked.tenant == name.tenant else {
                throw KMSError(.invalidRequest, "an alias must be in the placement and the tenant of its key")
            }
            call.record.effect = "alias \(name.key)"
            let (runtime, key) = try await core.admitToKey(keyText, reading: .quorum, call: &call)
            try authorize(name: name, for: key, call: &call)
            let now = core.wallClock()
            var alias = Alias(key: key.id, createdAt: now, updatedAt: now)
            var earlier: StoredResource<Alias>?
            let request = "set alias\0\(name)\0\(asked)\0\(expected.map { "\($0)" } ?? "")"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, call in
                earlier = nil
                let present = try transaction.read(Alias.self, tenant: name.tenant, name: name.key)
                if let present, try !isAllowed(onKeyOf: present.value, in: runtime.view, call: &call) {
                    // A call that cannot create the alias gets the answer that it would get if there were none.
                    guard (expected ?? 0) == 0 else { throw Self.notFound(name) }
                    throw KMSError.denied(.setAlias, on: AccessTarget(name, tags: []), to: context.principal)
                }
                try Self.check(expected, against: present, named: name)
                earlier = present
                if let present, present.value.key == key.id {
                    alias = present.value
                    transaction.summary = "alias \(name.key) unchanged"
                    return
                }
                alias = Alias(key: key.id, createdAt: present?.value.createdAt ?? now, updatedAt: now)
                try transaction.put(alias, tenant: name.tenant, name: name.key)
                // The former key is named by its id, because this key's auditor may have no right to its name.
                let change = present.map { "moved here from the key with id \($0.value.key)" } ?? "created"
                transaction.summary = "alias \(name.key) \(change)"
            }
            // A retry gets the generation of its first attempt, and has moved nothing.
            if let earlier, written.value > earlier.generation {
                try await recordLoss(of: name, by: earlier.value.key, in: runtime.view, call: call)
            }
            let generation = written.value == 0 ? earlier?.generation ?? 0 : written.value
            return Written(AliasDescription(name, alias, key: key.name, generation: generation), token: written.token)
        }
    }

    /// Removes an alias. Its key stays as it is.
    package func removeAlias(
        _ text: String, expected: UInt64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.setAlias, in: context) { call in
            let name = try KeyName(parsing: text)
            guard expected != 0 else { throw KMSError(.invalidRequest, "an existing alias never has generation 0") }
            let runtime = try await core.enter(.newKey(name, tags: []), reading: .quorum, call: &call)
            let request = "remove alias\0\(name)\0\(expected.map { "\($0)" } ?? "")"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, call in
                let present = try transaction.read(Alias.self, tenant: name.tenant, name: name.key)
                let key = present.flatMap { runtime.view.key($0.value.key)?.key }
                guard let present, try isAllowed(AccessTarget(name, tags: key?.tags ?? []), call: &call) else {
                    if present == nil { try authorize(name: name, for: nil, call: &call) }
                    throw try absence(of: name, in: runtime.view, call: call)
                }
                call.record.describe(key?.name ?? name)
                call.record.keyID = present.value.key.bytes
                call.record.effect = "alias \(name.key)"
                guard try isAllowed(onKeyOf: present.value, in: runtime.view, call: &call) else {
                    throw try absence(of: name, in: runtime.view, call: call)
                }
                try Self.check(expected, against: present, named: name)
                try transaction.delete(Alias.self, tenant: name.tenant, name: name.key)
                transaction.summary = "alias \(name.key) removed"
            }
            return written.token
        }
    }

    /// An alias has no tags of its own, so statements about tags go by those of its key.
    private func authorize(name: KeyName, for key: Key?, call: inout Call) throws(KMSError) {
        try core.authorizeAlso(AccessTarget(name, tags: key?.tags ?? []), call: &call)
    }

    /// Without this check, whoever has the right on one key could redirect the callers of any other key to it.
    private func isAllowed(onKeyOf alias: Alias, in view: KeyView, call: inout Call) throws(KMSError) -> Bool {
        guard let key = view.key(alias.key)?.key else { return true }
        return try isAllowed(AccessTarget(key.name, tags: key.tags), call: &call)
    }

    /// The decision goes into the record either way.
    private func isAllowed(_ target: AccessTarget, call: inout Call) throws(KMSError) -> Bool {
        do {
            try core.authorizeAlso(target, call: &call)
            return true
        } catch {
            guard error.code == .permissionDenied else { throw error }
            return false
        }
    }

    /// The answer to the removal of an alias that does not exist, which is also the answer to a caller who may not
    /// remove one that does. Throws if the caller lacks the right on the name. The call's record stays as it is.
    private func absence(of name: KeyName, in view: KeyView, call: Call) throws(KMSError) -> KMSError {
        var asIfAbsent = call
        try authorize(name: name, for: nil, call: &asIfAbsent)
        guard let key = view.key(named: name)?.key,
            try isAllowed(AccessTarget(name, tags: key.tags), call: &asIfAbsent)
        else { return Self.notFound(name) }
        return KMSError(reason: .notFound(.resource(kind: Alias.kindName)), "\(name) is a key, not an alias")
    }

    /// Writes a second record, under the key that has lost the alias. It does not name the key that has gained it,
    /// because this key's auditor may have no right to that name.
    private func recordLoss(of name: KeyName, by keyID: KeyID, in view: KeyView, call: Call) async throws(KMSError) {
        var record = call.record
        record.describe(view.key(keyID)?.key.name ?? name)
        record.keyID = keyID.bytes
        record.effect = "alias \(name.key) moved to another key"
        record.notes = []
        // A redo must find each log entry once.
        record.change = nil
        try await core.recorder.write([record])
    }

    private static func notFound(_ name: KeyName) -> KMSError {
        KMSError(reason: .notFound(.resource(kind: Alias.kindName)), "there is no alias \(name)")
    }

    private static func check(
        _ expected: UInt64?, against present: StoredResource<Alias>?, named name: KeyName
    ) throws(KMSError) {
        guard let expected, expected != present?.generation ?? 0 else { return }
        guard let present else { throw Self.notFound(name) }
        guard expected != 0 else { throw KMSError(.alreadyExists, "the alias \(name) exists already") }
        throw KMSError(.generationConflict, "the alias changed meanwhile: its generation is \(present.generation)")
    }
}

import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Sets and removes aliases. Both require `tagKey` on the alias's name and on each key that gains or loses the alias.
package struct AliasService: Sendable {
    /// What the caller of `setAlias` means to do.
    package enum Intent: Sendable {
        /// Creates or moves. A new alias must be written like a key's name.
        case set
        /// The name must be free, or have led to a key that is destroyed.
        case create
        /// The alias must lead to a key of the same algorithm and purpose.
        case move
    }

    let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// Creates an alias, or points it to another key. An `expected` generation of zero means that it must not exist.
    package func setAlias(
        _ text: String, to keyText: String, expected: UInt64?, intent: Intent = .set, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<AliasDescription> {
        try await core.serve(.tagKey, in: context) { call in
            let name = try AliasName(parsing: text)
            let asked = try KeyName(parsing: keyText)
            try core.findPlacement(of: .placement(name.placement), call: &call)
            call.record.describe(name.target(of: nil))
            guard asked.placement == name.placement, asked.tenant == name.tenant else {
                throw KMSError(.invalidRequest, "an alias must be in the placement and the tenant of its key")
            }
            call.record.effect = .key(.alias(name.name))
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
                let present = try transaction.read(Alias.self, tenant: name.tenant, name: name.name)
                if let present, try !isAllowed(onKeyOf: present.value, in: runtime.view, call: &call) {
                    // A call that cannot create the alias gets the answer that it would get if there were none.
                    guard (expected ?? 0) == 0, intent != .move else { throw Self.notFound(name) }
                    throw KMSError.denied(.tagKey, on: name.target(of: nil), to: context.principal)
                }
                try Self.check(expected, against: present, named: name)
                try Self.check(intent, for: name, present: present?.value, to: key, in: runtime.view)
                earlier = present
                if let present, present.value.key == key.id {
                    alias = present.value
                    transaction.summary = .named(.aliasUnchanged, name.name)
                    return
                }
                try await requireRoom(forAliasOf: key, in: table)
                alias = Alias(key: key.id, createdAt: present?.value.createdAt ?? now, updatedAt: now)
                try transaction.put(alias, tenant: name.tenant, name: name.name)
                // The former key is named by its id, because this key's auditor may have no right to its name.
                let move = present.map { ResourceSummary.aliasMoved(name.name, from: $0.value.key) }
                transaction.summary = move ?? .named(.aliasCreated, name.name)
            }
            // A retry gets the generation of its first attempt, and has moved nothing.
            if let earlier, written.value > earlier.generation {
                try await recordLoss(of: name, by: earlier.value.key, in: runtime.view, call: call)
            }
            let generation = written.value == 0 ? earlier?.generation ?? 0 : written.value
            var description = AliasDescription(name, alias, key: key.name, generation: generation)
            if let earlier, generation >= earlier.generation {
                description.earlierKey = visibleName(of: earlier.value.key, at: runtime, in: context)
            }
            return Written(description, token: written.token)
        }
    }

    /// Removes an alias. Its key stays as it is.
    package func removeAlias(
        _ text: String, expected: UInt64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.tagKey, in: context) { call in
            let name = try AliasName(parsing: text)
            guard expected != 0 else { throw KMSError(.invalidRequest, "an existing alias never has generation 0") }
            let runtime = try await core.enter(.placement(name.placement), reading: .quorum, call: &call)
            call.record.describe(name.target(of: nil))
            let request = "remove alias\0\(name)\0\(expected.map { "\($0)" } ?? "")"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, call in
                let present = try transaction.read(Alias.self, tenant: name.tenant, name: name.name)
                let key = present.flatMap { runtime.view.key($0.value.key)?.key }
                guard let present, try isAllowed(name.target(of: key), call: &call) else {
                    if present == nil { try authorize(name: name, for: nil, call: &call) }
                    throw try absence(of: name, in: runtime.view, call: call)
                }
                call.record.keyName = key?.name.key ?? name.name
                call.record.keyID = present.value.key.bytes
                call.record.effect = .key(.alias(name.name))
                guard try isAllowed(onKeyOf: present.value, in: runtime.view, call: &call) else {
                    throw try absence(of: name, in: runtime.view, call: call)
                }
                try Self.check(expected, against: present, named: name)
                try transaction.delete(Alias.self, tenant: name.tenant, name: name.name)
                transaction.summary = .named(.aliasRemoved, name.name)
            }
            return written.token
        }
    }

    /// An alias takes a name that a key could have, so the caller needs the right on that name too.
    private func authorize(name: AliasName, for key: Key?, call: inout Call) throws(KMSError) {
        try core.authorizeAlso(name.target(of: key), call: &call)
    }

    /// Without this check, whoever has the right on one key could redirect the callers of any other key to it.
    private func isAllowed(onKeyOf alias: Alias, in view: KeyView, call: inout Call) throws(KMSError) -> Bool {
        guard let key = view.key(alias.key)?.key else { return true }
        return try isAllowed(AccessTarget(key), call: &call)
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
    private func absence(of name: AliasName, in view: KeyView, call: Call) throws(KMSError) -> KMSError {
        var asIfAbsent = call
        try authorize(name: name, for: nil, call: &asIfAbsent)
        guard let key = name.target(of: nil).keyName.flatMap({ view.key(named: $0) })?.key,
            try isAllowed(name.target(of: key), call: &asIfAbsent)
        else { return Self.notFound(name) }
        return KMSError(reason: .notFound(.resource(kind: Alias.kindName)), "\(name) is a key, not an alias")
    }

    /// Writes a second record, under the key that has lost the alias. It does not name the key that has gained it,
    /// because this key's auditor may have no right to that name.
    private func recordLoss(of name: AliasName, by keyID: KeyID, in view: KeyView, call: Call) async throws(KMSError) {
        var record = call.record
        record.keyName = view.key(keyID)?.key.name.key ?? name.name
        record.keyID = keyID.bytes
        record.effect = .key(.aliasMovedAway(name.name))
        record.notes = []
        // A redo must find each log entry once.
        record.change = nil
        try await core.recorder.write([record])
    }

    private static func notFound(_ name: AliasName) -> KMSError {
        KMSError(reason: .notFound(.resource(kind: Alias.kindName)), "there is no alias \(name)")
    }

    private static func check(_ intent: Intent, for name: AliasName, present: Alias?, to key: Key, in view: KeyView)
        throws(KMSError)
    {
        let former = present.flatMap { view.key($0.key)?.key }.flatMap { $0.isDestroyed ? nil : $0 }
        switch intent {
        case .set:
            if present == nil { _ = try KeyName(parsing: name.description) }
        case .create:
            guard former == nil else { throw KMSError(.alreadyExists, "the alias \(name) exists already") }
        case .move:
            guard let former else { throw notFound(name) }
            guard former.algorithm == key.algorithm, former.purpose == key.purpose else {
                throw KMSError(
                    .invalidRequest, "the new key must have the algorithm and the purpose of the present one")
            }
        }
    }

    private static func check(
        _ expected: UInt64?, against present: StoredResource<Alias>?, named name: AliasName
    ) throws(KMSError) {
        guard let expected, expected != present?.generation ?? 0 else { return }
        guard let present else { throw Self.notFound(name) }
        guard expected != 0 else { throw KMSError(.alreadyExists, "the alias \(name) exists already") }
        throw KMSError(.generationConflict, "the alias changed meanwhile: its generation is \(present.generation)")
    }
}

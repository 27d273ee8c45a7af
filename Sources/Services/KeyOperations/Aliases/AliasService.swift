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
            let request = "set alias\0\(name)\0\(asked)\0\(expected.map { "\($0)" } ?? "")"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, call in
                let present = try transaction.read(Alias.self, tenant: name.tenant, name: name.key)
                if let present { try authorize(losing: name, present.value, in: runtime.view, call: &call) }
                try Self.check(expected, against: present, named: name)
                alias = Alias(key: key.id, createdAt: present?.value.createdAt ?? now, updatedAt: now)
                try transaction.put(alias, tenant: name.tenant, name: name.key)
                // The former key is named by its id, because this key's auditor may have no right to its name.
                let change = present.map { "moved here from the key with id \($0.value.key)" } ?? "created"
                transaction.summary = "alias \(name.key) \(change)"
            }
            return Written(
                AliasDescription(name, alias, key: key.name, generation: written.value), token: written.token)
        }
    }

    /// Removes an alias. Its key stays as it is.
    package func removeAlias(
        _ text: String, expected: UInt64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.setAlias, in: context) { call in
            let name = try KeyName(parsing: text)
            let runtime = try await core.enter(.newKey(name, tags: []), reading: .quorum, call: &call)
            let request = "remove alias\0\(name)\0\(expected.map { "\($0)" } ?? "")"
            let table = ResourceTable(of: runtime, at: core)
            let written = try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, call in
                let present = try transaction.read(Alias.self, tenant: name.tenant, name: name.key)
                let key = present.flatMap { runtime.view.key($0.value.key)?.key }
                try authorize(name: name, for: key, call: &call)
                guard let present else { throw Self.notFound(name) }
                call.record.describe(key?.name ?? name)
                call.record.keyID = present.value.key.bytes
                call.record.effect = "alias \(name.key)"
                try authorize(losing: name, present.value, in: runtime.view, call: &call)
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
    private func authorize(losing name: KeyName, _ alias: Alias, in view: KeyView, call: inout Call) throws(KMSError) {
        guard let key = view.key(alias.key)?.key else { return }
        do {
            try core.authorizeAlso(AccessTarget(key.name, tags: key.tags), call: &call)
        } catch {
            guard error.code == .permissionDenied else { throw error }
            throw KMSError.denied(.setAlias, on: AccessTarget(name, tags: []), to: call.context.principal)
        }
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

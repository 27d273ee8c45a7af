import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Aliases in the order of their tenants and names.
package struct AliasPage: Sendable {
    package var aliases: [AliasDescription] = []
    /// Where the next page begins; nil after the last.
    package var next: String?
    /// Whether policies may hide aliases from the caller.
    package var isPartial = false
}

extension AliasService {
    private static let maximumPageSize = 1000
    private static let maximumAliasesOfKey = 50
    /// Aliases that are read at once: whoever encrypts waits for the view meanwhile.
    private static let readAtOnce = 500

    /// The aliases whose full names begin with `prefix`, which is written as for a list of keys. A caller sees an alias
    /// who may list its key. Unless `key` is empty, only the aliases of that key are listed.
    package func listAliases(
        prefix: String, key keyText: String, after: String?, limit: Int, in context: RequestContext,
        where isWanted: (Key?) -> Bool = { _ in true }
    ) async throws(KMSError) -> AliasPage {
        try await core.serve(.listKeys, in: context) { call in
            let scope = try KeyListScope(parsing: prefix)
            let runtime = try await core.enter(.placement(scope.placement), reading: .quorumIfAvailable, call: &call)
            call.record.effect = .read(.listed(.aliases))
            try core.requireOpen(in: runtime.view.rules.stage, call: &call)
            try core.requireJurisdiction(in: runtime.name, call: &call)
            try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
            let wanted = keyText.isEmpty ? nil : try key(named: keyText, in: scope, call: &call)
            let visibility = core.access.visibility(of: runtime, by: .listKeys, in: context)
            let pageSize = min(max(limit, 1), Self.maximumPageSize)
            var page = try await page(of: scope, after: after, size: pageSize, at: runtime, in: context) { name, key in
                let target = key.map { AccessTarget($0) } ?? name.target(of: nil)
                return (wanted == nil || key?.id == wanted) && isWanted(key) && visibility.shows(target)
            }
            // Each alias is decided by itself. A caller who may see none does not learn whether any exist.
            if page.aliases.isEmpty, wanted == nil, after == nil { try core.authorize(scope.target, call: &call) }
            // The aliases of one key are shown or hidden together, and the caller has named that key.
            page.isPartial = wanted == nil && core.mayHideEntries(within: scope.target, from: .listKeys, in: context)
            call.record.decision = .allow
            return page
        }
    }

    /// Throws if the key has as many aliases as it may. Calls that run at the same time can exceed that by a few.
    func requireRoom(forAliasOf key: Key, in table: ResourceTable) async throws(KMSError) {
        var count = 0
        var page: [StoredResource<Alias>] = []
        repeat {
            page = try table.list(Alias.self, tenant: key.tenant, after: page.last?.id, limit: Self.readAtOnce)
            count += page.count { $0.value.key == key.id }
            await Task.yield()
        } while page.count == Self.readAtOnce
        guard count < Self.maximumAliasesOfKey else {
            throw KMSError(.quotaExceeded, "a key has at most \(Self.maximumAliasesOfKey) aliases: remove one first")
        }
    }

    /// Nil unless the caller may list the key.
    func visibleName(of id: KeyID, at runtime: PlacementRuntime, in context: RequestContext) -> KeyName? {
        guard let entry = runtime.view.key(id) else { return nil }
        return core.access.visibility(of: runtime, by: .listKeys, in: context).shows(entry.target)
            ? entry.key.name : nil
    }

    private func key(named text: String, in scope: KeyListScope, call: inout Call) throws(KMSError) -> KeyID {
        let name = try KeyName(parsing: text)
        guard name.placement == scope.placement else {
            throw KMSError(.invalidRequest, "the key must be of placement \(scope.placement)")
        }
        call.record.describe(name)
        return try core.authorizedKey(.name(name), call: &call).id
    }

    /// A page ends only with an alias that it shows, so that its token names none that is hidden from the caller.
    private func page(
        of scope: KeyListScope, after token: String?, size: Int, at runtime: PlacementRuntime,
        in context: RequestContext, isShown: (AliasName, Key?) -> Bool
    ) async throws(KMSError) -> AliasPage {
        let table = ResourceTable(of: runtime, at: core)
        var last: ResourceID?
        if let token {
            let name = try AliasName(parsing: token)
            last = try table.id(of: Alias.self, tenant: name.tenant, name: name.name)
        }
        var page = AliasPage()
        while .now < context.deadline {
            let read =
                scope.tenant == nil
                ? try table.listAll(Alias.self, after: last, limit: Self.readAtOnce)
                : try table.list(Alias.self, tenant: scope.tenant, after: last, limit: Self.readAtOnce)
            for stored in read {
                guard let tenant = stored.id.tenant else { continue }
                let name = AliasName(placement: runtime.name, tenant: tenant, name: stored.id.name)
                guard name.description.utf8.starts(with: scope.prefix.utf8) else { continue }
                let key = runtime.view.key(stored.value.key)?.key
                guard isShown(name, key) else { continue }
                guard page.aliases.count < size else {
                    page.next = page.aliases.last?.name.description
                    return page
                }
                page.aliases.append(AliasDescription(name, stored.value, key: key?.name, generation: stored.generation))
            }
            guard read.count == Self.readAtOnce else { return page }
            last = read.last?.id
            await Task.yield()
        }
        throw KMSError(.deadlineExceeded, "the list took too long: name a tenant")
    }
}

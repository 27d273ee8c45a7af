import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore

/// Grants with their keys, and whether each works now.
package struct GrantPage: Sendable {
    /// One grant of a list.
    package struct Entry: Sendable {
        package let key: KeyName
        package let keyID: KeyID
        package let grant: Grant
        package let status: GrantStatus
    }

    package var entries: [Entry] = []
    /// Where the next page begins; nil after the last.
    package var next: KeyID?
    /// Whether policies may hide grants from the caller.
    package var isPartial = false
}

extension GrantService {
    /// A page ends with the key that brings it to this many grants.
    private static let grantsInPage = 100
    /// The most keys with grants that are looked at for one page.
    private static let keysInGrantPage = 10_000

    /// The grants on a key, or on the keys of a tenant or a placement; ended ones too. An empty `issuer` means any.
    package func grants(
        on text: String, issuer: String = "", after: KeyID? = nil, in context: RequestContext,
        where isWanted: @escaping (Grant) -> Bool = { _ in true }
    ) async throws(KMSError) -> GrantPage {
        let filter = { (grant: Grant) in (issuer.isEmpty || grant.issuer == issuer) && isWanted(grant) }
        return try await core.serve(.listGrants, in: context) { call in
            let target = try AccessTarget(parsing: text)
            var page = GrantPage()
            if let name = target.keyName {
                let (runtime, key) = try await core.admitToKey(
                    name.description, reading: .quorumIfAvailable, call: &call)
                await core.tryQuorumRead(of: GroupID.directory, in: context)
                page.entries = self.entries(on: key, filter: filter, at: runtime)
                return page
            }
            let runtime = try await core.enterPlacement(target.placement?.rawValue ?? "", call: &call)
            call.record.describe(target)
            try core.authorize(target, call: &call)
            // A revocation that another node has just acknowledged must show.
            await core.tryQuorumRead(of: GroupID.directory, in: context)
            page = self.page(of: target.tenant, filter: filter, after: after, at: runtime, in: context)
            page.isPartial = core.access.isPartial(.listGrants, on: target, at: runtime, in: context)
            return page
        }
    }

    /// Pages go by the ids of keys, because the caller may not be allowed to see the name at which one ends.
    private func page(
        of tenant: TenantName?, filter: (Grant) -> Bool, after: KeyID?, at runtime: PlacementRuntime,
        in context: RequestContext
    ) -> GrantPage {
        let visibility = core.access.visibility(of: runtime, by: .listGrants, in: context)
        let ids = runtime.view.grantsByKey.compactMap { id, grants -> KeyID? in
            let isAhead = after.map { id > $0 } ?? true
            return isAhead && grants.contains(where: filter) ? id : nil
        }.sorted()
        var page = GrantPage()
        for (index, id) in ids.enumerated() {
            if let key = runtime.view.key(id)?.key, tenant == nil || key.tenant == tenant,
                visibility.shows(AccessTarget(key))
            {
                page.entries += entries(on: key, filter: filter, at: runtime)
            }
            guard page.entries.count >= Self.grantsInPage || index + 1 == Self.keysInGrantPage else { continue }
            page.next = id == ids.last ? nil : id
            break
        }
        return page
    }

    private func entries(on key: Key, filter: (Grant) -> Bool, at runtime: PlacementRuntime) -> [GrantPage.Entry] {
        let now = core.wallClock()
        let policies = runtime.view.policies
        return runtime.view.grants(on: key.name).filter(filter).map { grant in
            let revocations = core.access.revocations(for: grant, in: runtime.view)
            let status = grant.status(on: key, at: now, policies: policies, revocations: revocations)
            return GrantPage.Entry(key: key.name, keyID: key.id, grant: grant, status: status)
        }
    }
}

package import ClientAPI
import Compliance
import KeyModel
import NIOCore
import PolicyText

extension FailoverClient {
    /// What stays with those whom the topology no longer names as operators. No placement is told who they are.
    package func remainders(afterDroppingOperators names: [String], in placements: [String]) async -> [RemainderRow] {
        guard !names.isEmpty else { return [] }
        let all = await withTaskGroup(of: [RemainderRow].self) { group in
            // The empty name stands for the federation, which has policies too.
            for placement in [""] + placements {
                group.addTask { await self.remainders(ofFormerOperators: names, in: placement).located(in: placement) }
            }
            return await group.reduce(into: [RemainderRow]()) { $0 += $1 }
        }
        return all.sorted { $0.text < $1.text }
    }

    private func remainders(ofFormerOperators names: [String], in placement: String) async -> [RemainderRow] {
        var reach = Reach(now: 0)
        do throws(ClientError) {
            for stored in try await listPolicies(placement: placement, timeout: Self.timeForReach) {
                guard let policy = try? PolicyDocument.parseShown(stored.document, name: stored.name) else {
                    let error = ClientError(.internalError, "policy \(stored.name) cannot be read")
                    return [RemainderRow(unknownAfter: error)]
                }
                reach.policies.append(policy)
            }
            if !placement.isEmpty {
                let grants = try await listGrants(in: placement, issuer: "", timeout: Self.timeForReach).grants
                reach.grants = grants.filter { $0.status != "inactive" }.map {
                    Grant(principal: $0.principal, actions: [], expiresAt: $0.expires)
                }
            }
        } catch {
            return [RemainderRow(unknownAfter: error)]
        }
        var rows = reach.remainders(after: .operators(names)).map(RemainderRow.init)
        guard !placement.isEmpty else { return rows }
        for name in names {
            // The role has allowed no use of keys or secrets, so what other callers keep does not count.
            let left = await remainders(after: .caller, of: placement, about: .named(name))
            rows += left.filter { $0.isAboutOne || $0.isUnknown }
        }
        return rows
    }
}

import KeyModel
package import KeyReplication

extension KeyView {
    /// Every call of the placement waits while a page is copied.
    private static let leasesAtOnce = 256

    /// How many leases have accounts that should have been removed long ago. Nil for a placement that has neither a
    /// database nor a lease. `now` is in milliseconds since 1970.
    package func overdueLeases(at now: Int64) -> Int? {
        let kinds = AccountLease.State.allCases.map(\.kind)
        guard resourceCount(of: .database) > 0 || kinds.contains(where: { resourceCount(of: $0) > 0 }) else {
            return nil
        }
        var count = 0
        for kind in kinds {
            var page: [Resource] = []
            repeat {
                page = resources(.all(kind), after: page.last?.id, limit: Self.leasesAtOnce)
                // Nothing removes the account of a row that cannot be read.
                count += page.count { LeaseOutline(body: $0.body)?.isOverdue(at: now) ?? true }
            } while page.count == Self.leasesAtOnce
        }
        return count
    }
}

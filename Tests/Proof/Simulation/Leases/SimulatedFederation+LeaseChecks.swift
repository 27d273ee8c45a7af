import KeyModel
import KeyReplication
import Raft

/// I72 to I75: what must hold between the newest rows and the accounts of the database.
extension SimulatedFederation {
    func checkLeases(in view: KeyView, of group: GroupID) {
        guard group == plan.placements.first?.group, let history = checker.groups[group]?.number else { return }
        let leases = view.allLeases
        checker.require(leases.count == view.leaseRows.count, "I73", "the row of a lease does not fit its state")
        checker.require(Set(leases.map(\.id)).count == leases.count, "I73", "a lease is in two states")
        for lease in leases where lease.state == .pending {
            let first = database.pendingIn[lease.account] ?? history
            database.pendingIn[lease.account] = first
            checker.require(first == history, "I72", "\(lease.account) is still to be made after a disaster")
        }
        if let earlier = database.historyWithPendingLease, earlier != history { events.note(.pendingLeaseLost) }
        let hasPending = leases.contains { $0.state == .pending }
        database.historyWithPendingLease = hasPending ? history : nil
        // A disaster takes the rows back and leaves the database, so the accounts from before it can differ from them.
        let isOfThisHistory = { [database] (account: String) in database.createdIn[account] ?? history == history }
        for lease in leases where lease.state == .active && isOfThisHistory(lease.account) {
            guard let validUntil = database.accounts[lease.account] else {
                return checker.fail("I75", "the active lease of \(lease.account) has no account")
            }
            let isConfirmed = view.resource(lease.renewalID) == nil
            checker.require(
                !isConfirmed || validUntil == lease.expiresAt, "I74",
                "the renewal of \(lease.account) counts as confirmed, and the database has another end")
        }
        for account in database.accounts.keys.sorted() where isOfThisHistory(account) {
            let hasLease = leases.contains { $0.account == account }
            checker.require(hasLease, "I75", "the lease of \(account) is gone before its account")
        }
    }
}

import ClientAPI

/// Creates, renews and removes the accounts of one database. The caller holds the database's lock on the session.
package struct LeaseSteps {
    /// The federation's limit for the leases that a call skips.
    private static let mostSkippedLeases = 1000
    /// Nodes skip a whole lease, so the pause after a failed creation or renewal also delays the lease's removal.
    private static let longestPauseOfRunningLease = Duration.seconds(1)

    private let roles: [LeasedRole]
    private let source: any LeaseSource
    private let monitor: ServingMonitor
    /// After this time, the rest of a list waits for the next round, so that new accounts do not wait behind it.
    private let timeForList: Duration
    private var failedLeases = FailedSteps()
    private var failedOrphans = FailedSteps()
    /// Their accounts may be dropped while sessions are left, so the list of accounts no longer has them.
    private var unfinishedOrphans: Set<String> = []

    package init(
        roles: [LeasedRole], source: any LeaseSource, monitor: ServingMonitor, timeForList: Duration = .seconds(1)
    ) {
        self.roles = roles
        self.source = source
        self.monitor = monitor
        self.timeForList = timeForList
    }

    /// The leases whose work has failed a moment ago.
    package func skippedLeases(at now: ContinuousClock.Instant) -> [String] {
        Array(failedLeases.waiting(at: now).prefix(Self.mostSkippedLeases))
    }

    /// Asks for work, does it, and confirms it. An answer from before the lock could ask for an account that another
    /// program has removed since.
    package mutating func work(on session: any DatabaseSession, names: AccountNames) async throws {
        let offered = try await source.work(wait: .zero, skipping: skippedLeases(at: .now))
        let work = failedLeases.ordered(offered, by: \.leaseID)
        let known: [Claviger_V1_DatabaseWork.Step] = [.create, .renew, .remove]
        guard work.allSatisfy({ names.contains($0.account) && known.contains($0.step) }) else {
            throw ClientError(.internalError, "a node has asked for an unknown step, or about a foreign account")
        }
        let removals = work.filter { $0.step == .remove }
        // Callers wait for these, so they are confirmed before a removal can wait for a table.
        try await provide(work.filter { $0.step != .remove }, on: session)
        let ended = removals.map { Removal(account: $0.account, retryKey: $0.leaseID) }
        var failures = failedLeases
        defer { failedLeases = failures }
        let removed = try remove(ended, as: .remove, on: session, failures: &failures)
        let done = removals.filter { removed.contains($0.account) }
        try await confirm(done.map { Claviger_V1_DatabaseWorkResult($0) }, missingAccounts: [])
    }

    /// Removes the accounts that have no lease, reports the leases that have no account, and corrects the ends of
    /// the others. Returns false if some accounts have not had their turn.
    package mutating func sweep(on session: any DatabaseSession, names: AccountNames) async throws -> Bool {
        // A lease is committed before its account is made, so the later list has the lease of every listed account.
        let found = try session.accounts(withPrefix: names.prefix) + session.usersOfSessions(withPrefix: names.prefix)
        let accounts = unfinishedOrphans.union(found).filter(names.contains).sorted()
        let leases = try await source.leasedAccounts()
        guard leases.accountPrefix == names.prefix else {
            throw ClientError(.internalError, "the list of leases is for another prefix than the registration")
        }
        let present = Set(try session.accounts(withPrefix: names.prefix))
        try await confirm([], missingAccounts: leases.activeAccounts.filter { !present.contains($0) })

        let started = ContinuousClock.now
        let spared = Set(leases.activeAccounts + leases.changingAccounts + failedOrphans.waiting(at: started))
        let orphans = accounts.filter { !spared.contains($0) }.map { Removal(account: $0, retryKey: $0) }
        var failures = failedOrphans
        defer { failedOrphans = failures }
        let removed = try remove(
            failures.ordered(orphans, by: \.retryKey), as: .sweep, on: session, failures: &failures)
        unfinishedOrphans = unfinishedOrphans.union(orphans.map(\.account)).subtracting(removed)
        let handled = removed.union(failures.waiting(at: started))
        guard orphans.allSatisfy({ handled.contains($0.account) }) else { return false }
        do throws(DatabaseError) {
            try session.retainControl(of: names)
        } catch {
            guard error.kind != .disconnected else { throw error }
            monitor.noteFailedPrecaution(error)
        }
        return try correctEnds(to: leases, on: session, names: names)
    }

    /// A restore of either side can lose a renewal. Returns false if the time was up before the last account.
    private func correctEnds(
        to leases: Claviger_V1_ListDatabaseAccountsResponse, on session: any DatabaseSession, names: AccountNames
    ) throws(DatabaseError) -> Bool {
        let ends = try session.ends(ofAccountsWithPrefix: names.prefix)
        let deadline = ContinuousClock.now + timeForList
        for (account, end) in zip(leases.activeAccounts, leases.activeUntil) where ends[account, default: end] != end {
            do throws(DatabaseError) {
                guard try session.renew(account, validUntil: end) else { continue }
                monitor.noteSuccess(of: .renew, account: account)
            } catch {
                guard error.kind != .disconnected else { throw error }
                monitor.noteFailure(of: .renew, account: account, error)
                // An account can block its own renewal, and must not keep the sweep from ever ending.
                if ContinuousClock.now >= deadline { return true }
            }
            if ContinuousClock.now >= deadline { return false }
        }
        return true
    }

    private func confirm(_ results: [Claviger_V1_DatabaseWorkResult], missingAccounts: [String]) async throws {
        guard !results.isEmpty || !missingAccounts.isEmpty else { return }
        try await source.confirm(results, missingAccounts: missingAccounts)
        for account in missingAccounts { monitor.noteMissing(account) }
    }

    // MARK: - Creating and renewing

    private mutating func provide(_ work: [Claviger_V1_DatabaseWork], on session: any DatabaseSession) async throws {
        var results: [Claviger_V1_DatabaseWorkResult] = []
        var missing: [String] = []
        let end = ContinuousClock.now + timeForList
        for item in work {
            let step: ServingMonitor.Step = item.step == .create ? .create : .renew
            do throws(DatabaseError) {
                if try provide(item, on: session) {
                    results.append(Claviger_V1_DatabaseWorkResult(item))
                    monitor.noteSuccess(of: step, account: item.account)
                } else {
                    missing.append(item.account)
                }
                failedLeases.noteSuccess(of: item.leaseID)
            } catch {
                guard error.kind != .disconnected else { throw error }
                monitor.noteFailure(of: step, account: item.account, error)
                if step == .create, error.kind == .refused {
                    results.append(Claviger_V1_DatabaseWorkResult(item, failed: true))
                } else {
                    failedLeases.noteFailure(of: item.leaseID, at: .now, longest: Self.longestPauseOfRunningLease)
                }
            }
            if ContinuousClock.now >= end { break }
        }
        try await confirm(results, missingAccounts: missing)
    }

    /// Returns false for the renewal of an account that does not exist. To make it again could revive a revoked one.
    private func provide(_ item: Claviger_V1_DatabaseWork, on session: any DatabaseSession)
        throws(DatabaseError) -> Bool
    {
        guard item.step == .create else { return try session.renew(item.account, validUntil: item.validUntil) }
        guard let role = roles.first(where: { $0.name == item.role }) else {
            throw DatabaseError(.refused, "this file has no role '\(item.role)'; give all programs the same roles")
        }
        // PostgreSQL would take any other text for the password itself.
        guard item.verifier.hasPrefix("SCRAM-SHA-256$") || item.verifier.hasPrefix("*") else {
            throw DatabaseError(.refused, "the node has sent no verifier")
        }
        try session.create(
            NewAccount(
                name: item.account, verifier: item.verifier, memberOf: role.memberOf, validUntil: item.validUntil))
        return true
    }

    // MARK: - Removing

    private struct Removal {
        let account: String
        let retryKey: String
    }

    /// The only step that needs no lock: it confirms nothing, and an ended lease never runs again.
    func lockOutEnded(among work: [Claviger_V1_DatabaseWork], on session: any DatabaseSession, names: AccountNames)
        throws(DatabaseError)
    {
        let ended = work.filter { $0.step == .remove && names.contains($0.account) }
            .map { Removal(account: $0.account, retryKey: $0.leaseID) }
        var failed: Set<String> = []
        _ = try attempt(ended, as: .remove, failed: &failed, session.lockOut)
    }

    /// Returns the accounts that are gone. All are locked out first, because a drop may wait for a table. An account
    /// whose lockout has failed is dropped all the same, after the others.
    private func remove(
        _ removals: [Removal], as step: ServingMonitor.Step, on session: any DatabaseSession,
        failures: inout FailedSteps
    ) throws(DatabaseError) -> Set<String> {
        var failed: Set<String> = []
        defer { for key in failed.sorted() { failures.noteFailure(of: key, at: .now) } }
        let lockouts = try attempt(removals, as: step, failed: &failed, session.lockOut)
        let dropped = try attempt(lockouts.succeeded + lockouts.failed, as: step, failed: &failed, session.drop)
        for removal in dropped.succeeded {
            failed.remove(removal.retryKey)
            failures.noteSuccess(of: removal.retryKey)
            monitor.noteSuccess(of: step, account: removal.account)
        }
        return Set(dropped.succeeded.map(\.account))
    }

    /// Returns the removals that have had their turn before the time was up. `failed` collects keys for retries.
    private func attempt(
        _ removals: [Removal], as step: ServingMonitor.Step, failed: inout Set<String>,
        _ action: (String) throws(DatabaseError) -> Void
    ) throws(DatabaseError) -> (succeeded: [Removal], failed: [Removal]) {
        var turns: (succeeded: [Removal], failed: [Removal]) = ([], [])
        let end = ContinuousClock.now + timeForList
        for removal in removals {
            do throws(DatabaseError) {
                try action(removal.account)
                turns.succeeded.append(removal)
            } catch {
                turns.failed.append(removal)
                failed.insert(removal.retryKey)
                guard error.kind != .disconnected else { throw error }
                monitor.noteFailure(of: step, account: removal.account, error)
            }
            if ContinuousClock.now >= end { break }
        }
        return turns
    }
}

import ClientAPI
import Retrying

/// Keeps the accounts of one database equal to its leases. Any number of programs may run one, and any may die.
package actor LeaseWorker {
    /// A holder that has gone silent delays work by this much.
    private static let waitForWork = Duration.seconds(1)
    private static let firstPause = Duration.milliseconds(250)
    /// Each refused call leaves an audit record, and each refused login a line in the database's log.
    private static let longestPause = Duration.seconds(4)
    private static let sweepRetryInterval = Duration.seconds(5)

    private let executor = BlockingExecutor(label: "database-leases")
    private let driver: any DatabaseDriver
    private let source: any LeaseSource
    private let monitor: ServingMonitor
    private let sweepInterval: Duration
    private let roles: [LeasedRole]
    private let rotations: [RotationRule]
    private var steps: LeaseSteps
    private var session: (any DatabaseSession)?
    /// Nil until the database is registered.
    private var names: AccountNames?
    /// When the registration had last changed, as this program knows.
    private var registeredAt: Int64?
    private var lacksRights = false
    /// While this is so, a connection alone does not mean that the database is served.
    private var isLockRefused = false
    private var nextSweep = ContinuousClock.now

    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// It only checks the rights for `rotations`. Only tests have another interval between sweeps.
    package init(
        roles: [LeasedRole], rotations: [RotationRule] = [], driver: any DatabaseDriver, source: any LeaseSource,
        monitor: ServingMonitor, sweepInterval: Duration = .seconds(60)
    ) {
        self.roles = roles
        self.rotations = rotations
        self.sweepInterval = sweepInterval
        self.driver = driver
        self.source = source
        self.monitor = monitor
        steps = LeaseSteps(roles: roles, source: source, monitor: monitor)
    }

    /// Runs until its task is cancelled, and waits as long for a database or a federation that does not answer.
    package func run() async {
        var backoff = Backoff(first: Self.firstPause, longest: Self.longestPause)
        while !Task.isCancelled {
            if await runRound() {
                backoff.reset()
            } else {
                try? await Task.sleep(for: backoff.next())
            }
        }
        session = nil
    }

    /// Waits a moment for work, does it, and sweeps if that is due. Returns false if the round has failed.
    package func runRound() async -> Bool {
        do {
            try await serve()
            return true
        } catch {
            if !Task.isCancelled { monitor.noteOutage(error) }
            // An outage may have been a restore of either side, so both are compared again afterwards.
            if !(error is ClientError) { session = nil }
            nextSweep = .now
            return false
        }
    }

    private func serve() async throws {
        let isSweepDue = nextSweep <= .now
        // MariaDB gives a new global right only to new sessions.
        if isSweepDue, lacksRights { session = nil }
        let session = try self.session ?? driver.connect()
        self.session = session
        try session.requirePrimary()
        if !isLockRefused { monitor.noteContact(with: .database) }
        // No sweep may judge by the accounts of another server, and a twin may have changed the roles.
        if isSweepDue { self.names = nil }
        let names = try await registeredNames(on: session)
        if isSweepDue {
            let needed = NeededRights(roles: roles, rotations: rotations, leasedAccounts: names)
            lacksRights = try !monitor.checkRights(needed, on: session)
            try monitor.checkReplicas(on: session)
        }
        do throws(DatabaseError) {
            try session.watchSessions()
        } catch {
            // A removal looks again, and reports a failure.
            guard error.kind != .disconnected else { throw error }
        }
        // This answer only ends the wait. The work itself is read again under the lock.
        let waiting = try await source.work(
            wait: isSweepDue ? .zero : Self.waitForWork, skipping: steps.skippedLeases(at: .now))
        monitor.noteContact(with: .federation)
        guard !waiting.isEmpty || isSweepDue, try takeLock(on: session, names: names, for: waiting) else { return }

        var steps = self.steps
        defer { self.steps = steps }
        do {
            if !waiting.isEmpty { try await steps.work(on: session, names: names) }
            if isSweepDue { try await sweep(with: &steps, on: session, names: names) }
        } catch {
            // The end of the session releases the lock.
            self.session = nil
            throw error
        }
        try session.unlock()
    }

    /// Any account can hold the lock, and the administrator may lack the right to end its session.
    private func takeLock(on session: any DatabaseSession, names: AccountNames, for work: [Claviger_V1_DatabaseWork])
        throws(DatabaseError) -> Bool
    {
        do {
            let isTaken = try session.lock("leases \(names.prefix)")
            isLockRefused = false
            monitor.noteContact(with: .database)
            return isTaken
        } catch {
            isLockRefused = error.kind == .refused
            if isLockRefused { try steps.lockOutEnded(among: work, on: session, names: names) }
            throw error
        }
    }

    private func registeredNames(on session: any DatabaseSession) async throws -> AccountNames {
        if let names { return names }
        let database = try await source.register(serverMarks: ServerMarks(on: session).all)
        if let registeredAt, registeredAt != database.registeredAt { monitor.noteChangedRegistration() }
        registeredAt = database.registeredAt
        guard let registered = AccountNames(prefix: database.accountPrefix) else {
            throw ClientError(.internalError, "a node has named an account prefix of an unknown form")
        }
        names = registered
        return registered
    }

    private func sweep(with steps: inout LeaseSteps, on session: any DatabaseSession, names: AccountNames) async throws
    {
        do {
            guard try await steps.sweep(on: session, names: names) else { return }
            monitor.noteSweep()
            nextSweep = .now + sweepInterval
        } catch let error as ClientError {
            // A list that keeps failing must not slow down the work on leases.
            monitor.noteFailedSweep(error)
            nextSweep = .now + Self.sweepRetryInterval
        }
    }
}

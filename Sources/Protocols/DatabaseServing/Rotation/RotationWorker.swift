import ClientAPI
import DatabasePasswords
import Telemetry

/// Rotates standing passwords. Only the account that the secret does not name gets a new password, so the published
/// login and the one before it both work between two rotations.
package actor RotationWorker {
    /// Between two tests of a published login, in milliseconds.
    private static let checkInterval: Int64 = 60_000
    private static let firstRetryInterval: Int64 = 5000
    /// Enough to confirm, draw and finish, also if the secret changes once meanwhile.
    private static let mostSteps = 5

    private let executor = BlockingExecutor(label: "database-rotations")
    private let driver: any DatabaseDriver
    private let store: any SecretStore
    private let monitor: ServingMonitor

    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    package init(driver: any DatabaseDriver, store: any SecretStore, monitor: ServingMonitor) {
        self.driver = driver
        self.store = store
        self.monitor = monitor
    }

    /// In milliseconds since 1970.
    private var now: Int64 { Timestamp.now().nanoseconds / 1_000_000 }

    /// The milliseconds to wait after so many failures in a row. They grow, because each attempt may write a version
    /// of the pending secret.
    package static func pause(afterFailures count: Int) -> Int64 {
        min(firstRetryInterval << min(count - 1, 16), checkInterval)
    }

    /// Attends to the rotations, one at a time, until its task is cancelled.
    package func run(_ rules: [RotationRule]) async {
        var nextLooks = rules.map { _ in ContinuousClock.now }
        var failures = rules.map { _ in 0 }
        while let index = nextLooks.indices.min(by: { nextLooks[$0] < nextLooks[$1] }) {
            try? await Task.sleep(until: nextLooks[index])
            guard !Task.isCancelled else { return }
            let pause: Int64
            do {
                pause = try await attend(to: rules[index])
                failures[index] = 0
                monitor.noteSoundRotation(of: rules[index].secret)
            } catch {
                failures[index] += 1
                pause = Self.pause(afterFailures: failures[index])
                if !Task.isCancelled { monitor.noteFailedRotation(of: rules[index].secret, error) }
            }
            nextLooks[index] = .now + .milliseconds(pause)
        }
    }

    /// Rotates if that is due, if a rotation is unfinished, or if the server refuses the published login, as it may
    /// after a restore. Returns the milliseconds until the next look.
    package func attend(to rule: RotationRule) async throws -> Int64 {
        store.forgetWrites()
        var state = try await read(rule).state
        if case .wait = state.nextStep(at: now) {
            if try isAccepted(state.published) { return pause(until: state.dueAt) }
            monitor.noteRefusedLogin(in: rule.secret)
            state.rejectedVersion = state.published.version
        }
        // Another program that has the lock is doing the same.
        guard let outcome = try await rotate(rule, rejecting: state.rejectedVersion) else { return 0 }
        return pause(until: outcome.dueAt)
    }

    /// Replaces the published login now, and returns the new one.
    package func rotateNow(_ rule: RotationRule) async throws -> PublishedLogin {
        for _ in 0..<Self.mostSteps {
            let version = try await store.read(rule.secret).version
            // Without a rotation of its own, the version may have been a stale one.
            if let outcome = try await rotate(rule, rejecting: version), outcome.hasRotated { return outcome.published }
        }
        throw RotationError("another program keeps rotating \(rule.secret); try again")
    }

    private func pause(until due: Int64) -> Int64 { min(max(due - now, 0), Self.checkInterval) }

    private func isAccepted(_ login: PublishedLogin) throws(DatabaseError) -> Bool {
        guard let account = login.account, let password = login.password else { return false }
        do {
            try driver.testLogin(of: account, password: password)
            return true
        } catch {
            guard error.kind == .wrongPassword else { throw error }
            return false
        }
    }

    private func read(_ rule: RotationRule) async throws -> (state: RotationState, pendingVersion: UInt64) {
        let pending = try await store.read(rule.pendingSecret)
        let published = try await store.read(rule.secret)
        let state = RotationState(
            rule: rule, published: try PublishedLogin(published, of: rule),
            pending: try PendingLogin.read(pending, of: rule))
        return (state, pending.version)
    }

    // MARK: - Under the lock

    private struct Outcome {
        let published: PublishedLogin
        let dueAt: Int64
        let hasRotated: Bool
    }

    /// Returns nil if another program has the lock, or has written one of the secrets first.
    private func rotate(_ rule: RotationRule, rejecting version: UInt64?) async throws -> Outcome? {
        // The end of the session releases the lock.
        let session = try driver.connect()
        defer { withExtendedLifetime(session) {} }
        guard try session.lock("rotation \(rule.accounts.sorted().joined(separator: " "))") else { return nil }
        var (state, pendingVersion) = try await read(rule)
        state.rejectedVersion = version
        do {
            for _ in 0..<Self.mostSteps {
                let pending: PendingLogin
                switch state.nextStep(at: now) {
                case .wait:
                    return Outcome(published: state.published, dueAt: state.dueAt, hasRotated: false)
                case .finish(let login):
                    return try await finish(login, in: state, pendingVersion: pendingVersion, on: session)
                case .confirm(let login):
                    pending = login
                case .draw(let account):
                    pending = PendingLogin(
                        account: account, password: .random(), replaces: state.published.version, drawnAt: now)
                }
                pendingVersion = try await store.write(pending.bytes, to: rule.pendingSecret, replacing: pendingVersion)
                state.pending = pending
                state.published = try PublishedLogin(await store.read(rule.secret), of: rule)
                state.isConfirmed = true
            }
        } catch let error as ClientError where error.code == .generationConflict {
            // The next read must not come before the holder has the other write.
            try await Task.sleep(for: .milliseconds(200))
            return nil
        }
        throw RotationError("somebody else keeps writing \(rule.secret); only the rotation may change it that often")
    }

    private func finish(
        _ login: PendingLogin, in state: RotationState, pendingVersion: UInt64, on session: any DatabaseSession
    ) async throws -> Outcome {
        let rule = state.rule
        try session.setPassword(of: login.account, to: login.password)
        try driver.testLogin(of: login.account, password: login.password)
        let value = state.published.replaced(by: login)
        let version = try await store.write(value, to: rule.secret, replacing: login.replaces)
        monitor.noteRotation(of: rule.secret, account: login.account, version: version)
        do throws(ClientError) {
            try await store.write(PendingLogin.none, to: rule.pendingSecret, replacing: pendingVersion)
        } catch {
            // Ignoring a failure is safe: a pending login counts only for the version that it replaces.
        }
        let published = try PublishedLogin(StoredSecret(version: version, writtenAt: now, value: value), of: rule)
        return Outcome(published: published, dueAt: now + rule.everyMilliseconds, hasRotated: true)
    }
}

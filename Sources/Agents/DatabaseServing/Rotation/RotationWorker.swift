import ClientAPI
import Retrying

/// Rotates standing passwords. Only the account that the secret does not name gets a new password, so the published
/// login and the one before it both work between two rotations.
package actor RotationWorker {
    /// Between two tests of a published login, in milliseconds.
    private static let checkInterval: Int64 = 60_000
    private static let firstRetryInterval: Int64 = 5000
    private static let mostAttempts = 5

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

    /// The milliseconds to wait after so many failures in a row. They grow, because each attempt may write a version
    /// of the pending secret.
    package static func pause(afterFailures count: Int) -> Int64 {
        let backoff = Backoff(first: .milliseconds(firstRetryInterval), longest: .milliseconds(checkInterval))
        return Int64((backoff.pause(afterFailures: count) / .milliseconds(1)).rounded())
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
        var record = try RotationRecord(await store.read(rule.pendingSecret), of: rule)
        let stored = record.bytes
        let published = try PublishedLogin(await store.read(rule.secret), of: rule)
        try record.follow(published, of: rule)
        let dueAt = record.dueAt(published, by: rule)
        // A password that only one region has would be lost with that region, and the old one still works.
        let isPutOff = RotationSteps.now >= dueAt ? await store.isInOneRegion() : false
        let mayWait = isPutOff ? record.pending == nil : RotationSteps.now < dueAt && record.bytes == stored
        if mayWait, let login = published.login, try driver.accepts(login) {
            return isPutOff ? Self.checkInterval : pause(until: dueAt)
        }
        // Another program that has the lock is doing the same.
        guard let outcome = try await look(at: rule, on: .schedule) else { return 0 }
        return pause(until: outcome.dueAt)
    }

    /// Replaces the published login now, and returns the new one. Without `isForced`, it refuses if that login is
    /// less than an hour old.
    package func rotateNow(_ rule: RotationRule, isForced: Bool) async throws -> PublishedLogin {
        let demand = RotationSteps.Occasion.demand(isForced: isForced, madeAt: RotationSteps.now)
        for _ in 0..<Self.mostAttempts {
            if let outcome = try await look(at: rule, on: demand) { return outcome.published }
        }
        throw RotationError("another program keeps rotating \(rule.secret); try again")
    }

    private func pause(until due: Int64) -> Int64 { min(max(due - RotationSteps.now, 0), Self.checkInterval) }

    /// Returns nil if another program has the lock, or has written one of the secrets first.
    private func look(at rule: RotationRule, on occasion: RotationSteps.Occasion) async throws
        -> RotationSteps.Outcome?
    {
        // The end of the session releases the lock.
        let session = try driver.connect()
        defer { withExtendedLifetime(session) {} }
        if case .demand = occasion {
            try monitor.checkRights(NeededRights(roles: [], rotations: [rule], leasedAccounts: nil), on: session)
        }
        guard try session.lock("rotation \(rule.accounts.sorted().joined(separator: " "))") else { return nil }
        let stored = try await store.read(rule.pendingSecret)
        var steps = try RotationSteps(rule, stored: stored, on: session, driver: driver, store: store, monitor: monitor)
        do {
            return try await steps.run(on: occasion)
        } catch let error as ClientError where error.code == .generationConflict {
            // The next read must not come before the holder has the other write.
            try await Task.sleep(for: .milliseconds(200))
            return nil
        }
    }
}

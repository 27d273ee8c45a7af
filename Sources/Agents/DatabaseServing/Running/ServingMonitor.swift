import ClientAPI
package import Logging
import Synchronization
package import Telemetry

/// Turns what the workers do into metrics, log lines and readiness. Every series exists from the start, so that an
/// alert sees its first increase.
package final class ServingMonitor: Sendable {
    enum Peer: String, CaseIterable {
        case database, federation
    }

    enum Step: String, CaseIterable {
        case create, renew, remove, sweep
    }

    private let registry: MetricsRegistry
    private let logger: Logger
    private let onReady: @Sendable () -> Void
    private let missingAccounts: Counter
    private let sweepTime: Gauge
    private let rotations: Counter
    private let failingRotationCount: Gauge
    private let missingRights: Gauge
    private let failingRotations = Mutex<Set<String>>([])
    private let hasWarnedOfReplicas = Mutex(false)
    private let throttle = Mutex(EventThrottle<String>())

    /// - Parameter onReady: called whenever the program has reached both the database and the federation again.
    package init(registry: MetricsRegistry, logger: Logger, onReady: @escaping @Sendable () -> Void = {}) {
        self.registry = registry
        self.logger = logger
        self.onReady = onReady
        missingAccounts = registry.counter(
            MetricName.databaseMissingAccounts, help: "Leases that were ended because their account was gone.")
        sweepTime = registry.gauge(
            MetricName.databaseSweepTime, help: "When the accounts were last compared with the leases.")
        rotations = registry.counter(MetricName.databaseRotations, help: "Passwords that this program has published.")
        failingRotationCount = registry.gauge(
            MetricName.databaseFailingRotations, help: "Rotations whose latest attempt or test has failed.")
        missingRights = registry.gauge(
            MetricName.databaseMissingRights, help: "Grants that the database's administrator still needs.")
        for peer in Peer.allCases { contact(with: peer).set(0) }
        for step in Step.allCases {
            count(of: step, result: "ok").add(0)
            count(of: step, result: "failed").add(0)
        }
    }

    /// Why the program cannot serve. Anybody who reaches the metrics port may read it, so it names nothing.
    package var problems: [String] {
        Peer.allCases.filter { contact(with: $0).value == 0 }.map { "the \($0) cannot be used; see the program's log" }
    }

    var hasFailingRotations: Bool { failingRotationCount.value > 0 }

    private func contact(with peer: Peer) -> Gauge {
        registry.gauge(
            MetricName.databaseContact, help: "1 while the program can use this peer.", labels: ["peer": peer.rawValue])
    }

    private func count(of step: Step, result: String) -> Counter {
        registry.counter(
            MetricName.databaseSteps, help: "Steps on the accounts of leases.",
            labels: ["step": step.rawValue, "result": result])
    }

    /// Logs the same trouble once a minute.
    private func warn(_ message: String, _ error: (any Error)? = nil, metadata: Logger.Metadata = [:]) {
        var metadata = metadata
        if let error { metadata[LogKey.errorReason] = "\(error)" }
        let event = ([message] + metadata.values.map(\.description).sorted()).joined(separator: " ")
        guard throttle.withLock({ $0.admits(event) }) else { return }
        logger.warning("\(message)", metadata: metadata)
    }

    // MARK: - Rights

    /// Warns of each right that the administrator lacks. Returns whether it is known to have all.
    @discardableResult
    func checkRights(_ needed: NeededRights, on session: any DatabaseSession) throws(DatabaseError) -> Bool {
        do {
            let missing = try session.missingRights(among: needed)
            missingRights.set(Int64(missing.count))
            for right in missing {
                warn("the administrator cannot \(right.task)", metadata: ["remedy": "\(right.remedy)"])
            }
            return missing.isEmpty
        } catch {
            guard error.kind != .disconnected else { throw error }
            warn("cannot check the administrator's rights", error)
            return false
        }
    }

    func noteFailedPrecaution(_ error: DatabaseError) {
        warn("cannot prepare the accounts for an upgrade of the server; the program keeps trying", error)
    }

    // MARK: - Leases

    /// Warns only once, because replicas are no fault that somebody could mend.
    func checkReplicas(on session: any DatabaseSession) throws(DatabaseError) {
        do {
            guard !hasWarnedOfReplicas.withLock({ $0 }), try session.hasReplicas() else { return }
            hasWarnedOfReplicas.withLock { $0 = true }
            warn(
                "the server has replicas, and a revocation ends no session there",
                metadata: ["remedy": "end the sessions of removed accounts on each replica, or admit none there"])
        } catch {
            guard error.kind != .disconnected else { throw error }
            warn("cannot check whether the server has replicas", error)
        }
    }

    func noteContact(with peer: Peer) {
        let gauge = contact(with: peer)
        guard gauge.value == 0 else { return }
        gauge.set(1)
        guard problems.isEmpty else { return }
        logger.notice("the database is served")
        onReady()
    }

    func noteOutage(_ error: any Error) {
        let peer: Peer = error is ClientError ? .federation : .database
        contact(with: peer).set(0)
        warn("the \(peer) cannot be used; the program keeps trying", error)
    }

    func noteSuccess(of step: Step, account: String) {
        count(of: step, result: "ok").add()
        let metadata: Logger.Metadata = ["account": "\(account)"]
        switch step {
        case .create: logger.info("account created", metadata: metadata)
        case .renew: logger.debug("account renewed", metadata: metadata)
        case .remove: logger.info("account removed", metadata: metadata)
        case .sweep: logger.notice("account removed, because it has no lease", metadata: metadata)
        }
    }

    func noteFailure(of step: Step, account: String, _ error: DatabaseError) {
        count(of: step, result: "failed").add()
        let verb = step == .sweep ? Step.remove : step
        warn("cannot \(verb) an account", error, metadata: ["account": "\(account)"])
    }

    func noteMissing(_ account: String) {
        missingAccounts.add()
        logger.notice("lease ended, because its account is gone", metadata: ["account": "\(account)"])
    }

    func noteChangedRegistration() {
        warn("the registration had changed, and has this file's roles again; give all programs the same file")
    }

    func noteSweep() { sweepTime.set(Timestamp.now().nanoseconds / 1_000_000_000) }

    func noteFailedSweep(_ error: ClientError) { warn("cannot compare the accounts with the leases", error) }

    // MARK: - Rotations

    func noteRotation(of secret: String, account: String, version: UInt64) {
        rotations.add()
        logger.notice(
            "password rotated", metadata: ["secret": "\(secret)", "account": "\(account)", "version": "\(version)"])
    }

    func noteRefusedLogin(in secret: String) {
        warn("the database refuses the published password, so it is replaced", metadata: ["secret": "\(secret)"])
    }

    func noteSoundRotation(of secret: String) {
        failingRotations.withLock { secrets in
            secrets.remove(secret)
            failingRotationCount.set(Int64(secrets.count))
        }
    }

    func noteFailedRotation(of secret: String, _ error: any Error) {
        failingRotations.withLock { secrets in
            secrets.insert(secret)
            failingRotationCount.set(Int64(secrets.count))
        }
        warn("cannot rotate or test a password; the program keeps trying", error, metadata: ["secret": "\(secret)"])
    }
}

import Audit
import Backup
import Dispatch
import KeyCrypto
import Logging
import NIOPosix
import SealControl
import Sealing
import Synchronization
import Telemetry
import Topology
import Transport
import UnaryGRPC

extension MetricName {
    /// 1 for each key service under whose present key version the node last could wrap.
    static let sealRewrapUp = "claviger_seal_rewrap_up"
    /// The version of each key service's key that the root key is under.
    static let sealKeyVersion = "claviger_seal_key_version_info"
}

/// A node's keyring at work: its control socket, its regular proofs, and what logs, metrics and the audit say of it.
final class NodeSeals: Sendable {
    private struct State {
        var server: UnaryServer?
        var audit: AuditLog?
        /// Records from before the audit log was open.
        var waiting: [AuditRecord] = []
        /// The seal commands that run or wait for their turn.
        var commands = 0
    }

    /// Time between two proofs of each seal. Key services are asked less often, as `SealPace` says.
    private static let proofInterval = Duration.seconds(15)
    private static let waitingLimit = 256
    /// The control socket takes more calls than this, so that `seal list` is answered while a command hangs.
    private static let commandLimit = 8

    let keyring: Keyring
    private let place: FederationTopology.Node
    private let logger: Logger
    private let queue = DispatchQueue(label: "claviger.keyring")
    private let state = Mutex(State())

    init(_ settings: NodeSettings, logger: Logger) throws {
        place = settings.node
        self.logger = logger
        keyring = try Keyring(settings.seals) { name, problem in
            guard let problem else { return logger.notice("seal answers again", metadata: [LogKey.seal: "\(name)"]) }
            logger.warning("seal fails", metadata: [LogKey.seal: "\(name)", LogKey.errorReason: "\(problem)"])
        }
    }

    /// Opens the control socket. Only the node's user and root can connect.
    func listen() async throws {
        let server = UnaryServer(
            services: [AsyncUnaryAdapter(SealHandler(seals: self), limit: 2 * Self.commandLimit)],
            group: MultiThreadedEventLoopGroup.singleton)
        state.withLock { $0.server = server }
        let path = SealClient(data: keyring.settings.data).socketPath
        do {
            _ = try await server.listen(unixSocket: UnixSocketOptions(path: path, mode: 0o600))
        } catch {
            // A node without a seals file never waits for a command, so it may run where no socket can be made.
            guard keyring.settings.sealsPath == nil else { throw error }
            logger.warning("seal commands cannot reach this node", metadata: [LogKey.errorReason: "\(error)"])
        }
    }

    func close() async {
        await state.withLock { $0.server.take() }?.shutdown()
        keyring.close()
    }

    /// Runs what blocks on a disk or a device, one thing at a time.
    func perform(_ body: @escaping @Sendable () throws -> Void) async throws {
        try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
            queue.async { continuation.resume(with: Result { try body() }) }
        }
    }

    /// The same for a seal command, of which only a few may wait.
    func performCommand(_ command: @escaping @Sendable () throws -> Void) async throws {
        let count = state.withLock { state in
            state.commands += 1
            return state.commands
        }
        defer { state.withLock { $0.commands -= 1 } }
        guard count <= Self.commandLimit else {
            throw SealError(
                .unavailable,
                "\(Self.commandLimit) earlier seal commands have not ended; if that lasts, look for a seal whose file "
                    + "cannot be read, such as a pipe or a file on a lost network disk")
        }
        try await perform(command)
    }

    /// Takes the sealed files once they are open, and with the audit log that has to show each change of them.
    func attach(_ resources: NodeResources) {
        let keys = resources.nodeKeys
        let epochs = resources.epochs
        let remnants = resources.remnants
        let keyring = keyring
        var records = state.withLock { state in
            state.audit = resources.audit
            return exchange(&state.waiting, with: [])
        }
        if let opener = keyring.opener {
            logger.notice("unsealed", metadata: [LogKey.seal: "\(opener)"])
            records.append(record("start", effect: .node(.unsealed(by: opener))))
        }
        if !records.isEmpty { append(records, about: "the unsealing") }
        for seal in keyring.status where !seal.isEnrolled {
            // The seal may have been removed because its secret leaked, so adding it is not the only advice.
            let advice =
                "if the seal was removed, remove it from the node's configuration; if it is new, run "
                + "`\(keyring.settings.command("add \(seal.name)"))`"
            logger.warning(
                "seal is not in use", metadata: [LogKey.seal: "\(seal.name)", LogKey.errorReason: "\(advice)"])
        }
        completing {
            try keyring.attach { [unowned keyring] in
                try keys.store(under: keyring)
                try epochs.reseal()
                try remnants.reseal()
            }
        }
        keyring.followRotations { [weak self] name, event in self?.tell(event, of: name) }
    }

    private func tell(_ event: RewrapEvent, of name: String) {
        switch event {
        case .failed(let problem):
            logger.warning(
                "seal cannot follow its key's rotation",
                metadata: [LogKey.seal: "\(name)", LogKey.errorReason: "\(problem)"])
        case .bound:
            logger.notice("seal is now bound to the node", metadata: [LogKey.seal: "\(name)"])
            append([record("rewrapSeals", effect: .node(.sealBound(name)))], about: "a rewrap")
        case .replaced(let former, let version):
            logger.notice("seal rewrapped", metadata: [LogKey.seal: "\(name)", "keyVersion": "\(version)"])
            let change: NodeEffect =
                former == version ? .sealKeyRenamed(name) : .sealRewrapped(name, fromKeyVersion: former, to: version)
            append([record("rewrapSeals", effect: .node(change))], about: "a rewrap")
        }
    }

    private func append(_ records: [AuditRecord], about subject: String) {
        state.withLock { $0.audit }?.append(batch: records) { [logger] in
            guard case .failure(let error) = $0 else { return }
            logger.error(
                "\(subject) could not be recorded in the audit log", metadata: [LogKey.errorReason: "\(error)"])
        }
    }

    /// Proves all seals again and again, so that a dead one shows before the next start needs it.
    func watch() async {
        repeat {
            queue.async { [self] in
                keyring.beginProofs()
                completing { try keyring.complete() }
            }
        } while (try? await Task.sleep(for: Self.proofInterval)) != nil
    }

    private func completing(_ body: () throws -> Void) {
        do {
            try body()
        } catch {
            logger.error("a change of seals is not complete", metadata: [LogKey.errorReason: "\(error)"])
        }
    }

    func register(in metrics: MetricsRegistry) {
        metrics.observe(MetricName.sealed, help: "1 while the node waits for a seal.") { [keyring] in
            [MetricSample(keyring.isOpen ? 0 : 1)]
        }
        let help = "1 if the seal gave the root key when it was last asked, 0 if not; absent until it is asked."
        metrics.observe(MetricName.sealUp, help: help) { [keyring] in
            keyring.status.compactMap { seal in seal.isUp.map { MetricSample($0 ? 1 : 0, ["seal": seal.name]) } }
        }
        let rewrapHelp = "1 if the last wrap under the key service's present key version worked, 0 if not."
        metrics.observe(MetricName.sealRewrapUp, help: rewrapHelp) { [keyring] in
            keyring.status.compactMap { seal in
                seal.rewrap.isPassed.map { MetricSample($0 ? 1 : 0, ["seal": seal.name]) }
            }
        }
        let versionHelp = "The version of the key service's key that the root key is under."
        metrics.observe(MetricName.sealKeyVersion, help: versionHelp) { [keyring] in
            keyring.status.filter { !$0.keyVersion.isEmpty }.map {
                MetricSample(1, ["seal": $0.name, "version": $0.keyVersion])
            }
        }
    }

    // MARK: - Audit

    func record(_ action: String, effect: AuditEffect) -> AuditRecord {
        var record = AuditRecord(
            time: Timestamp.now().nanoseconds, action: action, decision: .allow, outcome: .done, node: place.name,
            region: place.region)
        record.effect = effect
        return record
    }

    /// Returns when the record is durable. A sealed node has no audit log yet, and keeps the latest until it has.
    func audit(_ record: AuditRecord) async throws {
        let log = state.withLock { state in
            if state.audit == nil { state.waiting = state.waiting.suffix(Self.waitingLimit - 1) + [record] }
            return state.audit
        }
        _ = try await log?.append([record])
    }
}

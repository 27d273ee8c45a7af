package import Addressing
import Cluster
package import KeyModel
package import NIOCore
package import ServiceCore
package import Serving
import Synchronization
package import Telemetry
package import Transport

extension MetricName {
    /// The open connections of bound KMIP callers.
    static let kmipConnections = "claviger_kmip_connections"
    /// What the KMIP ports have refused by themselves.
    static let kmipRefusals = "claviger_kmip_refusals_total"
    /// Whether a KMIP port completes handshakes.
    static let kmipPortOpen = "claviger_kmip_port_open"
}

/// The KMIP ports of a node. Each serves one placement, because KMIP names none.
package final class KMIPServer: Sendable {
    /// What the server needs of its node.
    package struct Host: Sendable {
        let core: NodeCore
        let runner: CallRunner
        let certificates: CertificateAdmission
        let silence: Silence
        let trustDomain: String
        let noteFailedAuthentication: @Sendable (_ host: String, _ api: String, _ cause: String) -> Void

        package init(
            core: NodeCore, runner: CallRunner, certificates: CertificateAdmission, silence: Silence,
            trustDomain: String, noteFailedAuthentication: @escaping @Sendable (String, String, String) -> Void
        ) {
            self.core = core
            self.runner = runner
            self.certificates = certificates
            self.silence = silence
            self.trustDomain = trustDomain
            self.noteFailedAuthentication = noteFailedAuthentication
        }
    }

    private enum Cause: String, CaseIterable { case closed, handshake, unauthenticated, unavailable, malformed }

    /// The longest time for which an idle connection outlives a change that this node has applied.
    private static let enforcementInterval = Duration.milliseconds(100)

    let service: any KMIPService
    let limits: KMIPPortLimits
    let admission: KMIPAdmission
    let largeMessages: ConcurrencyLimit
    private let host: Host
    private let listener: Listener
    private let acceptor: ForeignAcceptor
    private let callers: KMIPCallers
    /// The connections whose caller is not known to be bound. They push out only each other.
    private let strangers: ConnectionLimit<any Channel>
    private let refusals: [Cause: Counter]
    private let onRefusal: @Sendable (ConnectionFailure) -> Void
    private let placements = Mutex<Set<PlacementName>>([])
    private let runningTasks = Atomic(0)
    private let changes = Trigger()

    /// - Parameter onRefusal: receives why a caller was refused. Anybody who reaches a port can trigger it at any rate.
    package init(
        _ service: any KMIPService, at host: Host, credentials: TLSCredentials, limits: KMIPPortLimits,
        group: any EventLoopGroup, metrics: MetricsRegistry, onRefusal: @escaping @Sendable (ConnectionFailure) -> Void
    ) throws(TransportError) {
        self.service = service
        self.host = host
        self.limits = limits
        self.onRefusal = onRefusal
        admission = KMIPAdmission(
            core: host.core, runner: host.runner, certificates: host.certificates, trustDomain: host.trustDomain)
        largeMessages = ConcurrencyLimit(total: limits.largeMessages.total, perOwner: limits.largeMessages.ofBinding)
        callers = KMIPCallers(limits: limits, runner: host.runner)
        strangers = ConnectionLimit(maximum: limits.handshakes)
        var refusals: [Cause: Counter] = [:]
        for cause in Cause.allCases {
            refusals[cause] = metrics.counter(
                MetricName.kmipRefusals, help: "Connections and messages that a KMIP port refused.",
                labels: ["cause": cause.rawValue])
        }
        self.refusals = refusals
        var options = ListenerOptions(backlog: 1024)
        options.maximumSockets = limits.sockets
        options.silence = host.silence
        options.bytesPerRead = 16 << 10
        listener = Listener(group: group, options: options)
        let handshakes = HandshakeLimit(maximumInbound: limits.handshakes, timeout: limits.handshakeTime)
        acceptor = try ForeignAcceptor(credentials: credentials, handshakes: handshakes) { [refusals] failure in
            refusals[.handshake]?.add()
            onRefusal(failure)
        }
        registerGauges(in: metrics)
    }

    /// Opens the port of a placement, which this node need not hold.
    package func listen(at address: HostPort, for placement: PlacementName) async throws {
        placements.withLock { _ = $0.insert(placement) }
        _ = try await listener.listen(at: address) { [self] channel in
            // Register has the key in its first message, so the caller must learn before the handshake ends.
            if let refusal = refusal(ofPortFor: placement) {
                refusals[.closed]?.add()
                onRefusal(ConnectionFailure(from: channel.remoteAddress, cause: .notAdmitted(reason: refusal.message)))
                throw refusal
            }
            try acceptor.accept(channel) { [self] in try install(on: $0, for: $1, in: placement) }
        }
    }

    /// Why the port of a placement closes its connections before the handshake now; nil if it does not.
    package func refusal(ofPortFor placement: PlacementName) -> KMSError? {
        do {
            _ = try admission.runtime(of: placement)
            return nil
        } catch {
            return error
        }
    }

    /// Sets the certificate for new connections.
    package func replaceCredentials(_ credentials: TLSCredentials) throws(TransportError) {
        try acceptor.replaceCredentials(credentials)
    }

    /// Ends the connections that would no longer be admitted, until cancelled. Each message is checked anyway.
    package func run() async {
        host.core.cluster.watch { [callers, changes] _ in if callers.all.count > 0 { changes.fire() } }
        await changes.run(pause: Self.enforcementInterval) { _ in
            for seat in callers.seats { enforce(on: seat) }
            return .settled
        }
    }

    /// Has the open connections judged again, after a change that no group tells of.
    package func review() { changes.fire() }

    /// Closes the ports, lets running messages finish, and waits until no task needs the event loops.
    package func shutdown() async {
        for channel in strangers.close() { KMIPCallers.abort(channel) }
        await callers.all.drain(closing: listener)
        let deadline = ContinuousClock.now + .seconds(11)
        while runningTasks.load(ordering: .acquiring) > 0, .now < deadline {
            guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
        }
    }

    // MARK: Connections

    func answer(_ exchange: KMIPExchange, on loop: any EventLoop) -> EventLoopFuture<KMIPReply> {
        start(on: loop, executor: nil) { [service] in await service.reply(to: exchange) }
    }

    func count(_ refusal: KMIPRefusal) {
        switch refusal {
        case .malformed: refusals[.malformed]?.add()
        case .unauthenticated: refusals[.unauthenticated]?.add()
        case .unavailable: refusals[.unavailable]?.add()
        }
    }

    /// A caller that has lost its right does not finish its batch. A node that only leaves service lets it.
    private func enforce(on seat: KMIPCallers.Seat) {
        do {
            try admission.check(seat.pass)
        } catch .unavailable {
            seat.session.channel.requestDrain()
        } catch {
            KMIPCallers.abort(seat.session.channel)
        }
    }

    private func install(on channel: any Channel, for certificate: PresentedCertificate, in placement: PlacementName)
        throws
    {
        let stranger = try strangers.admit(channel)
        if let evicted = stranger.evicted { KMIPCallers.abort(evicted) }
        channel.closeFuture.whenComplete { [strangers] _ in strangers.remove(stranger.number) }
        let connection = KMIPConnection(on: channel, of: self)
        try channel.pipeline.syncOperations.addHandler(connection)
        // Anybody can ask for the check of a path, so it stays off the task pool.
        let verdict = start(on: channel.eventLoop, executor: LoopExecutor(channel.eventLoop)) {
            [admission] () -> Result<KMIPAdmission.Pass, KMIPRefusal> in
            do throws(KMIPRefusal) {
                return .success(try await admission.admit(certificate, to: placement))
            } catch {
                return .failure(error)
            }
        }
        let address = channel.remoteAddress
        verdict.assumeIsolated().whenSuccess { [self] verdict in
            if case .failure(.unauthenticated(let reason)) = verdict { noteRefusal(of: address, because: reason) }
            guard channel.isActive else { return }
            do throws(KMIPRefusal) {
                let seat = try callers.seat(verdict.get(), on: channel)
                strangers.remove(stranger.number)
                connection.begin(as: .success(seat))
            } catch {
                connection.begin(as: .failure(error))
            }
        }
    }

    /// The reason names the key of a stranger, who may have any number of them. So only the log has it.
    private func noteRefusal(of address: SocketAddress?, because reason: String) {
        host.noteFailedAuthentication(
            address?.ipAddress ?? "unknown", KMIPExchange.door, "the certificate has no binding, or does not count")
        onRefusal(ConnectionFailure(from: address, cause: .notAdmitted(reason: reason)))
    }

    private func start<Value: Sendable>(
        on loop: any EventLoop, executor: LoopExecutor?, _ work: @escaping @Sendable () async -> Value
    ) -> EventLoopFuture<Value> {
        let promise = loop.makePromise(of: Value.self)
        runningTasks.add(1, ordering: .relaxed)
        Task(executorPreference: executor) { [self] in
            promise.succeed(await work())
            runningTasks.subtract(1, ordering: .releasing)
        }
        return promise.futureResult
    }

    private func registerGauges(in metrics: MetricsRegistry) {
        metrics.observe(MetricName.kmipConnections, help: "Open connections of bound KMIP callers.") { [callers] in
            [MetricSample(Double(callers.all.count))]
        }
        metrics.observe(MetricName.kmipPortOpen, help: "1 while a placement's KMIP port completes handshakes.") {
            [weak self] in
            guard let self else { return [] }
            return placements.withLock { $0 }.sorted().map {
                MetricSample(refusal(ofPortFor: $0) == nil ? 1 : 0, ["placement": $0.rawValue])
            }
        }
    }
}

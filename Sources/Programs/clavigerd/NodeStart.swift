import Files
import KeyCrypto
import Logging
import MetricsPort
import NIOPosix
import NodeEndpoints
import ProgramSupport
import Sealing
import ServiceLifecycle
import Telemetry
import Topology

/// Opens a node's seal, waits for one if it has to, and then runs the node.
struct NodeStart: Service {
    let settings: NodeSettings
    let logger: Logger

    /// Time between two attempts at the seals.
    private static let retryInterval = Duration.seconds(2)

    func run() async throws {
        try SelfTest.run()
        try NodeSecrets.takeMemory(settings, logger: logger)
        for path in [settings.data, settings.secretsPath, settings.auditPath] { try PrivateFile.makeDirectory(path) }
        let seals = try NodeSeals(settings, logger: logger)
        do {
            try await seals.listen()
            if try await unseal(seals) {
                let node = try Node(settings, seals: seals, logger: logger)
                try await DiskSalvage.run(for: node)
                try await NodeService(node: node, logger: logger).run()
            }
        } catch {
            await seals.close()
            throw error
        }
        await seals.close()
    }

    /// Returns false if the node is stopped first.
    private func unseal(_ seals: NodeSeals) async throws -> Bool {
        let obstacle = try await attempt(seals)
        guard !isStopping else { return false }
        // Without a seals file there is nothing that could come back.
        if let obstacle, settings.seals.sealsPath == nil { throw NodeFailure(obstacle) }
        try refuseUnoptimizedBuildInProduction()
        guard var reason = obstacle else { return true }
        let probes = try await openProbes(seals)
        // A manager that waits for the start would end the node, and with it the way in for an escrow.
        ServiceManager.notify(.ready)
        var said: String?
        do {
            while !isStopping {
                if reason != said {
                    logger.error("the node is sealed and waits for a seal", metadata: [LogKey.errorReason: "\(reason)"])
                    ServiceManager.notify(.status("sealed: \(reason)"))
                    said = reason
                }
                await pause(seals.keyring) { false }
                guard !isStopping, let next = try await attempt(seals) else { break }
                reason = next
            }
        } catch {
            await probes.close()
            throw error
        }
        await probes.close()
        return !isStopping
    }

    /// This is the last check of the production profile, so that the quick build can show what the others say.
    private func refuseUnoptimizedBuildInProduction() throws {
        guard settings.isProduction, !ProgramVersion.isOptimized else { return }
        throw NodeFailure(
            "this is an unoptimized build, which the production profile refuses; install the packages, "
                + "or run `make build` and start .build/release/clavigerd")
    }

    private var isStopping: Bool { Task.isCancelled || Task.isShuttingDownGracefully }

    /// Why the node is still sealed; nil once it is open. Throws what no waiting mends.
    private func attempt(_ seals: NodeSeals) async throws -> String? {
        let keyring = seals.keyring
        guard !keyring.isOpen else { return nil }
        do {
            try await beginOpening(seals)
        } catch let error as SealError where error.code != .refused {
            return error.description
        }
        repeat {
            await pause(keyring) { !keyring.isProving }
        } while settings.seals.sealsPath == nil && keyring.isProving && !isStopping
        guard !keyring.isOpen else { return nil }
        return keyring.status.filter(\.isEnrolled).map { seal in
            let unlock = settings.seals.command("unlock \(seal.name) --key FILE")
            let waiting = seal.kind == .escrow ? "unlock it with `\(unlock)`" : "the seal has not answered yet"
            return "seal \(seal.name): \(seal.proof.problem?.description ?? waiting)"
        }.joined(separator: "; ")
    }

    /// Returns at once when the node is stopped, because a passphrase can come from a pipe whose writer never writes.
    /// What is left unfinished is what a crash would leave.
    private func beginOpening(_ seals: NodeSeals) async throws {
        let isOver = Latch()
        let opening = Task {
            defer { isOver.set() }
            try await seals.perform { try seals.keyring.beginOpening() }
        }
        while !isOver.isSet, !isStopping { try? await Task.sleep(for: .milliseconds(5)) }
        if isOver.isSet { try await opening.value }
    }

    private func pause(_ keyring: Keyring, until isOver: () -> Bool) async {
        let end = ContinuousClock.now + Self.retryInterval
        while !keyring.isOpen, !isOver(), !isStopping, ContinuousClock.now < end {
            try? await Task.sleep(for: .milliseconds(10))
        }
    }

    /// The node's other ports stay closed, so that callers and peers go elsewhere at once.
    private func openProbes(_ seals: NodeSeals) async throws -> MetricsServer {
        let place = settings.node
        let metrics = MetricsRegistry()
        ProcessMetrics.register(in: metrics, version: Node.version, node: place.name)
        seals.register(in: metrics)
        let reason =
            "node \(place.name) is sealed and waits for a seal; run `claviger seal list` on its machine for the reason"
        return try await MetricsServer.open(
            on: MultiThreadedEventLoopGroup.singleton, host: place.listen ?? place.host, port: Int(place.metricsPort),
            metrics: { metrics.exposition() }, readiness: { Readiness(isReady: false, reasons: [reason]) })
    }
}

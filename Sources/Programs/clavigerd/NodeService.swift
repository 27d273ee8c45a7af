import Addressing
import Audit
import Cluster
import DrillOperations
import FederationOperations
import Glibc
import HTTPEndpoints
import HTTPServer
import KMIP
import KeyModel
import KeyReplication
import Logging
import MetricsPort
import NIOCore
import NIOPosix
import NodeEndpoints
import Peering
import ProgramSupport
import Raft
import ServiceCore
import ServiceLifecycle
import Serving
import Telemetry
import Topology
import Transport
import UnaryGRPC

/// Runs a node: starts its parts in the order of their dependencies, and stops them on SIGTERM without failing a call.
struct NodeService {
    let node: Node
    let logger: Logger

    /// How a node's work ends.
    private enum Ending {
        case stopped
        /// The process begins anew, as the incarnation that was written down.
        case renewed
    }

    func run() async throws {
        let probeLoop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let probes = try await listen(probeLoop)
        let threads = node.settings.threads
        logger.notice(
            "node started",
            metadata: [
                LogKey.nodeID: "\(node.settings.node.name)", LogKey.region: "\(node.settings.node.region)",
                "cores": "\(threads.cores)", "shard.threads": "\(threads.shardThreads)",
                "event.loops": "\(threads.eventLoops)", LogKey.programVersion: "\(Node.version)",
            ])
        // Open ports count, not a quorum: the first node of a federation has to start without the others.
        ServiceManager.notify(.ready)

        let ending = await withTaskGroup(of: Ending?.self) { group -> Ending? in
            group.addTask { await work() }
            let policies = PolicyLog(core: node.core, logger: logger)
            let membership = NodeMembership(node: node, logger: logger)
            let watches: [@Sendable () async -> Void] = [
                { await watchRefusals() }, { await node.identityReloader.run(on: node.cluster) },
                { await node.isolation.run() }, { await node.fence.run() },
                { await policies.run() }, { await node.controllers.addresses.run() },
                { await membership.watchRemoval() }, { await node.seals.watch() },
                { await node.endpoints.run(on: node.cluster) }, { await reportReadiness() },
                { await node.backups.run() },
                { await node.auditing.run() }, { await node.drills.service.run() },
                { await node.compliance.run() }, { await node.http?.failures.run() },
                { await node.kmip?.run() }, { await node.publications.run() },
                { await node.partners.run(at: node.core) },
            ]
            group.addTask { await membership.awaitReturnWithStores() ? .renewed : nil }
            for run in watches {
                group.addTask {
                    await run()
                    return nil
                }
            }
            group.addTask {
                try? await gracefulShutdown()
                await leave()
                return .stopped
            }
            defer { group.cancelAll() }
            for await ending in group { if let ending { return ending } }
            return nil
        }
        await probes.close()
        await node.seals.close()
        await node.network.shutdown(goodbye: true)
        node.cluster.stop()
        node.audit.close()
        try? await node.loops.shutdownGracefully()
        try? await node.http?.loops.shutdownGracefully()
        try? await node.kmip?.loops.shutdownGracefully()
        try? await probeLoop.shutdownGracefully()
        // The next process would not know of a signal that this one has taken.
        if ending == .renewed, !Task.isShuttingDownGracefully { ProcessRestart.begin() }
        logger.notice("node stopped")
    }

    /// Opens the node's ports. The one for probes comes first: it tells how the others fare.
    private func listen(_ probeLoop: MultiThreadedEventLoopGroup) async throws -> MetricsServer {
        let place = node.settings.node
        let host = place.listen ?? place.host
        do {
            let probes = try await MetricsServer.open(
                on: probeLoop, watching: Array(node.loops.makeIterator()), host: host, port: Int(place.metricsPort),
                metrics: { [metrics = node.metrics] in metrics.exposition() },
                readiness: { [node] in node.readiness() }, quorum: { [node] in node.quorumReadiness() },
                refusal: { [node] in node.refusal(in: $0) }, isSilent: { [node] in node.silence.isActive })
            node.cluster.start()
            try await node.network.start(delegate: node.cluster)
            await awaitPeersAndReplicas()
            _ = try await node.server.listen(
                host: host, port: Int(place.listenPorts?.api ?? place.apiPort), credentials: node.credentials)
            if let http = node.http { _ = try await http.server.listen(at: http.address) }
            try await node.kmip?.listen()
            await node.endpoints.open()
            node.openFlag.set()
            return probes
        } catch let error as ListenError where error.code == EADDRNOTAVAIL && place.listen == nil {
            throw NodeFailure(
                "\(error); if others do reach the node at \(host), set 'listen' of node \(place.name) in the topology "
                    + "to an address of this machine, or to 0.0.0.0 or '::' for all addresses")
        }
    }

    /// Clients take a node up again the moment its port opens, so it opens when the replicas on disk are confirmed,
    /// and when every peer has had the chance to say that this node is fenced: others that are fenced too could confirm
    /// it. Where they do not answer it opens all the same after a while, since the node can still say what it knows.
    private func awaitPeersAndReplicas() async {
        let limit = ContinuousClock.now + .seconds(5)
        let isWaiting = { node.placements.all.contains { !$0.status.isStopped && $0.age(now: monotonicNow()) == nil } }
        let isAsking = { !node.placements.all.isEmpty && node.network.statistics.unaskedPeers > 0 }
        while isWaiting() || isAsking(), node.cluster.fence == nil, ContinuousClock.now < limit,
            !Task.isShuttingDownGracefully
        {
            try? await Task.sleep(for: .milliseconds(10))
        }
    }

    /// Runs until cancelled, or until the process has to begin anew.
    private func work() async -> Ending? {
        if await NodeMembership(node: node, logger: logger).joinDirectory() { return .renewed }
        await node.controllers.run()
        return nil
    }

    /// Says what to do when peers turn this node away. A store that holds groups is never removed but by an operator.
    private func watchRefusals() async {
        var said: String?
        await node.cluster.watchDirectory(andPeers: true).run(pause: .milliseconds(500)) { _ in
            let fence = node.cluster.fence
            let refusal = fence ?? node.cluster.diskRefusal?.text
            if let refusal, refusal != said {
                let finding =
                    fence == nil ? "this node's disk is not the one that its peers know" : "this node is fenced"
                logger.critical("\(finding): \(node.recovery)", metadata: [LogKey.errorReason: "\(refusal)"])
            }
            said = refusal
            // No event tells of a refusal, which only a peer that is not connected can make.
            let registered = node.directory.state.nodes.count { !$0.isRemoved }
            let peers = (registered > 0 ? registered : node.settings.topology.nodes.count) - 1
            return node.network.statistics.connectedPeers < peers ? .soon : .settled
        }
    }

    /// Keeps the line of `systemctl status` at what `/readyz` says.
    private func reportReadiness() async {
        guard ServiceManager.isListening else { return }
        var said: [String]?
        node.cluster.watch { [trigger = node.readinessTrigger] _ in trigger.fire() }
        // The resync finds an audit log that fails and a certificate that has ended.
        await node.readinessTrigger.run(pause: .seconds(1), resync: .seconds(10)) { _ in
            let reasons = node.readiness().reasons
            if reasons != said {
                ServiceManager.notify(.status(reasons.isEmpty ? "ready" : reasons.joined(separator: "; ")))
            }
            said = reasons
            return reasons.isEmpty ? .settled : .soon
        }
    }

    /// Leadership goes first, then the server closes to new calls and let running ones finish.
    private func leave() async {
        node.runner.beginDrain()
        node.readinessTrigger.fire()
        node.isolation.close()
        node.drills.service.close()
        logger.notice("draining")
        ServiceManager.notify(.stopping)
        await node.cluster.drain(timeout: .seconds(5))
        async let httpClosed: Void? = node.http?.server.shutdown()
        async let kmipClosed: Void? = node.kmip?.server.shutdown()
        await node.server.shutdown()
        await httpClosed
        await kmipClosed
        await node.runner.finishDrain(within: .seconds(1))
    }
}

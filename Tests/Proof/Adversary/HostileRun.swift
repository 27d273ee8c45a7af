import ClientAPI
import FederationHarness
import LocalDeployment
import NIOCore
import NIOPosix
import TestSupport
import Topology

/// An attack on one port after the other, with healthy callers at all of them all the time.
package struct HostileRun: Sendable {
    private let setup: HostileSetup
    private let inputs: Int
    private let seed: UInt64
    private let ports: [HostilePort]
    private let promise: HostileReport.Promise

    /// - Parameters:
    ///   - inputs: malformed inputs for each port, about.
    ///   - ports: all that the node has if nil.
    package init(
        _ setup: HostileSetup, inputs: Int, seed: UInt64, ports: [HostilePort]? = nil,
        promise: HostileReport.Promise = .init()
    ) {
        self.setup = setup
        self.inputs = inputs
        self.seed = seed
        self.ports = ports ?? HostilePort.allCases.filter(setup.has)
        self.promise = promise
    }

    /// Throws when the attack cannot take place; what it breaks is in the report.
    package func run(progress: @escaping @Sendable (String) -> Void = { _ in }) async throws -> HostileReport {
        if ports.contains(where: \.needsHTTPPort) { _ = try setup.httpPort() }
        let healthy = try await HealthyClients(setup, ports: ports)
        // A thread of its own, so that the callers' times are not the attacker's.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        do {
            let report = try await attack(beside: healthy, group, progress)
            await healthy.close()
            try await group.shutdownGracefully()
            return report
        } catch {
            await healthy.close()
            try? await group.shutdownGracefully()
            throw error
        }
    }

    private func attack(
        beside healthy: HealthyClients, _ group: any EventLoopGroup, _ progress: @escaping @Sendable (String) -> Void
    ) async throws -> HostileReport {
        let (placement, regions) = (setup.plugin.placement, [setup.target.region])
        let loads = [
            Load(.writes, placement: placement, rate: 30, regions: regions),
            Load(.lifecycle, placement: placement, rate: 10, regions: regions),
        ]
        let scenario = Scenario(
            name: "hostile", title: "Malformed input on every port", topology: setup.federation.topologyPath,
            loads: loads, length: .zero)
        let session = ScenarioSession(scenario, on: try setup.system(), callers: healthy.callers)
        let watch = ProcessWatch(setup.processes() + (healthy.token.map { [("pkcs11", $0.process.pid)] } ?? []))
        var attacks: [AttackTally] = []
        let began = ContinuousClock.now
        let record = try await session.play {
            async let watching: Void = watch.run()
            defer { watch.end() }
            try await Task.sleep(for: .seconds(1))
            for (index, port) in ports.enumerated() {
                let attack = Attack(
                    port: port, address: try setup.address(of: port),
                    kinds: try await setup.volleys(for: port, beside: healthy),
                    contexts: try setup.contexts(for: port), group: group)
                let tally = await attack.run(inputs: inputs, seed: seed &+ UInt64(index) << 40) {
                    progress("\(port): \($0) inputs")
                }
                attacks.append(tally)
                watch.mark()
            }
            // What was left hanging has its end, too.
            try await Task.sleep(for: .seconds(2))
            watch.end()
            await watching
        }
        let writes = record.calls.of(.writes)
        let callers = healthy.callers.map { own in
            HealthyCaller(own.name, record.calls.of(.callers).filter { $0.subject == own.name })
        }
        return HostileReport(
            seed: seed, target: setup.target.name, captured: setup.captured.name, promise: promise,
            attacks: attacks, callers: callers + [HealthyCaller("replicated writes", writes)],
            writesAcknowledged: writes.answered.count,
            writesLost: record.finalReads.count { $0.exists == false } + record.fallenBack.count,
            writesUnread: record.finalReads.count { $0.exists == nil },
            processes: watch.finish(), audit: try await auditGrowth(since: began, healthy))
    }

    private func auditGrowth(since start: ContinuousClock.Instant, _ healthy: HealthyClients) async throws
        -> AuditGrowth?
    {
        guard let aws = healthy.aws, ports.contains(.signatures) || ports.contains(.vault) else { return nil }
        let directory = "\(setup.federation.layout.node(setup.target.name).dataPath)/audit"
        let signers = Set([aws.client.user.principal, aws.volleys.user.principal]).union(
            healthy.vault?.principals ?? [])
        let records = try await blocking { try AuditGrowth.records(in: directory, signers: signers) }
        return AuditGrowth(records: records, within: .now - start)
    }
}

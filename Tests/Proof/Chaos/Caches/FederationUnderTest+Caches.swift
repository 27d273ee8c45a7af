import ClientAPI
import FederationHarness
import LocalDeployment
import NIOCore
import Synchronization
import TestSupport
import Topology

extension FederationUnderTest {
    func startCaches(_ churn: CacheChurn) async throws {
        let document = """
            statements:
              - id: caches
                effect: allow
                principals: ["spiffe://\(topology.trustDomain)/operator/*"]
                actions: [use, manage, read, destroy, setCachePolicy]
                keys: {tenant: \(CacheLoad.tenant)}
            """
        _ = try await commander.putPolicy(
            placement: churn.placement, name: CacheLoad.tenant, document: document, timeout: .seconds(10))
        let load = CacheLoad(churn, on: self)
        state.withLock { $0.cacheLoad = load }
        try await load.prepare()
    }

    /// Starts a sidecar among the clients of a region, which asks that region's holder first.
    func startSidecar(_ name: String, in region: String) async throws -> RunningSidecar {
        let socket = "\(folder)/\(name).sock"
        let log = "\(folder)/\(name).log"
        let arguments = ["cache", "serve", "--socket", socket, "--region", region] + federationOptions
        let process = try await blocking {
            try self.network.run(at: .clients(region)) {
                try DetachedProcess.spawn(self.programs.command, arguments: arguments, log: log)
            }
        }
        return try RunningSidecar(name, process: process, socket: socket, on: eventLoop(in: region))
    }

    /// Waits for the load and for its receipt, while the nodes still run.
    func finishCaches() async {
        guard let load = state.withLock({ $0.cacheLoad }) else { return }
        let run = await load.finish()
        state.withLock { $0.operations.caches = run }
    }
}

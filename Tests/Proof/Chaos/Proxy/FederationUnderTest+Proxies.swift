import Authority
import FederationHarness
import Identity
import LocalDeployment
import TestSupport
import Topology

extension FederationUnderTest {
    private static let proxyPorts: Range<UInt16> = 16_900..<17_000

    /// Puts each node's address into its certificate, because a proxy verifies it. Blocks.
    func certifyAddresses() throws {
        let layout = federation.layout
        let authority = try CertificateAuthority.load(from: layout.authorityPath)
        for node in topology.nodes {
            let directory = layout.node(node.name).identity
            let leaf = try authority.renew(
                CertificateFile.read(directory.certificatePath)[0],
                hostNames: HostNames(dns: [], addresses: [node.host]))
            try directory.install(
                leaf, trusting: TrustBundle(path: directory.authorityPath), source: layout.authorityPath)
        }
    }

    /// Starts a proxy that prefers the holders in the order of succession. It runs in the region of the last one.
    func startProxy(for load: Load) async throws {
        let holders = try nodes(of: load.placement).map { try topology.existing($0) }
        guard let region = holders.last?.region else { throw TestFailure(load.placement, "has no holder") }
        let port = try await blocking {
            try self.network.run(at: .clients(region)) { try self.launchProxy(of: load.placement, holders: holders) }
        }
        let calls = try await proxiedCalls(of: load, at: HTTP1Target(loopbackPort: port), from: region)
        proxies.add(ProxyLoad(load: load, calls: calls))
    }

    private func proxiedCalls(of load: Load, at proxy: HTTP1Target, from region: String) async throws
        -> any ProxiedCalls
    {
        switch load.api {
        case .aws:
            let user = try await AWSUser(
                "client", placement: load.placement, tenant: "proxied",
                actions: ["use", "manage", "read", "describeKey"], by: commander)
            return try await ProxiedAWSCalls(client: AWSClient(user, at: proxy, on: eventLoop(in: region)))
        case .vault:
            let user = try await VaultUser(
                "client", placement: load.placement, tenant: "proxied", actions: ["secrets"], by: commander)
            return try await ProxiedVaultCalls(client: VaultClient(user, at: proxy, on: eventLoop(in: region)))
        }
    }

    /// Returns the proxy's port on the loopback address of the calling thread's network.
    private func launchProxy(of placement: String, holders: [FederationTopology.Node]) throws -> UInt16 {
        guard let port = Self.proxyPorts.first(where: { LoopbackProbe.isFree(host: "127.0.0.1", port: $0) }) else {
            throw TestFailure("no port is free for a proxy")
        }
        let authorities = IdentityDirectory(adminIdentity).authorityPath
        let arguments = ["proxy", placement, "--listen", "127.0.0.1:\(port)", "--ca", authorities, "--node"]
        proxies.add(
            try DetachedProcess.spawn(
                programs.command, arguments: arguments + holders.compactMap(\.httpEndpoint),
                log: "\(folder)/proxy-\(placement).log"))
        return port
    }
}

import Addressing
import ClientAPI
import FederationHarness
import Files
import Glibc
import Identity
import LocalDeployment
import NIOCore
import ProgramSupport
import TestSupport
import Topology
import Transport

/// The federation that is measured.
struct BenchFederation: Sendable {
    let client: FailoverClient
    /// The directory of the callers' identity.
    let identity: String
    let credentials: TLSCredentials
    let trustDomain: String
    let placement: String
    /// Absent for one that is only known by its endpoints.
    let local: RunningFederation?
    /// For probes and logs.
    let directory: String

    /// Finds the federation or starts one, and waits until the placement serves.
    ///
    /// - Parameters:
    ///   - topology: the text of one, in place of the file that the options name.
    ///   - absent: a node that is not started with the others.
    ///   - servesKMIP: whether the nodes that are started here get a KMIP port for the placement.
    static func open(
        _ options: FederationOptions, topology: String? = nil, without absent: String? = nil, servesKMIP: Bool = false
    ) async throws -> BenchFederation {
        guard ProgramVersion.isOptimized else { throw BenchFailure(unoptimized: "claviger-bench is") }
        Cleanup.arm(limit: options.limit)
        let federation: BenchFederation
        if options.isOwn {
            let file = options.topology ?? "topology/local.yaml"
            let text = try topology ?? TextFile.read(file, limit: FederationTopology.fileLimit)
            federation = try await started(options, topology: text, without: absent, servesKMIP: servesKMIP)
        } else if let directory = options.directory {
            let layout = try LocalLayout(directory)
            guard let topology = layout.recordedTopologyPath() else {
                throw BenchFailure("\(directory): there is no local federation")
            }
            let local = try LocalFederation(topologyPath: topology, layout: layout)
            federation = try await connected(
                to: RunningFederation(local, daemon: try options.daemonPath()), options)
        } else {
            federation = try await connected(to: options.endpoint.map(endpoint), options)
        }
        try await federation.refuseUnoptimizedNodes()
        try await federation.waitUntilServing()
        return federation
    }

    /// Asks the nodes themselves, since those at endpoints were not started here. A node that is down is not measured.
    private func refuseUnoptimizedNodes() async throws {
        let described = try await retrying("the federation does not answer") { try await client.describeFederation() }
        for node in described.nodes {
            guard let status = try? await client.nodeStatus(node: node.name) else { continue }
            if ProgramVersion.isUnoptimized(reported: status.version) {
                throw BenchFailure(unoptimized: "node \(node.name) runs")
            }
        }
    }

    private static func started(
        _ options: FederationOptions, topology: String, without absent: String?, servesKMIP: Bool
    ) async throws -> BenchFederation {
        let directory = try TemporaryDirectory(isKept: options.keep).path
        let path = "\(directory)/topology.yaml"
        try PrivateFile.write(try PortShift.apply(options.portOffset, to: topology), to: path)
        let local = try LocalFederation(topologyPath: path, layout: try LocalLayout("\(directory)/local"))
        Cleanup.add { _ = LocalProcess.stop(local.topology.nodes.map { local.process(of: $0) }) }
        if servesKMIP { try local.openKMIPPorts(for: options.placement, aboveMetrics: 500) }
        let running = RunningFederation(local, daemon: try options.daemonPath())
        try await running.begin(without: absent.map { [$0] } ?? [], progress: Progress.tell)
        let federation = try await connected(to: running, options)
        try await running.applyTopology(by: federation.client)
        try await federation.allowCaller(in: options.placement)
        return federation
    }

    /// The nodes, which must run on this machine.
    func running() throws -> RunningFederation {
        guard let local else { throw BenchFailure("no node runs on this machine") }
        return local
    }

    /// Puts the policy that the measurements need into a placement of a federation that was started here.
    func allowCaller(in placement: String) async throws {
        let caller = try running().local.layout.identity(named: "admin").summary().identity?.uri ?? ""
        try await retrying("the policy of \(placement) is not taken") {
            _ = try await client.putPolicy(
                placement: placement, name: "bench", document: Self.policy(for: caller), timeout: .seconds(5))
        }
    }

    /// The caller makes and uses the keys of every tenant.
    private static func policy(for caller: String) -> String {
        """
        statements:
          - id: bench
            effect: allow
            principals: ["\(caller)"]
            actions: [use, manage, read, describeKey]
        """
    }

    private static func connected(
        to running: RunningFederation, _ options: FederationOptions
    ) async throws -> BenchFederation {
        try await connected(to: running.topology.clientEndpoints, options, running: running)
    }

    private static func connected(
        to endpoints: [ClientEndpoint], _ options: FederationOptions, running: RunningFederation? = nil
    ) async throws -> BenchFederation {
        let identity = options.identity ?? running?.local.layout.identity(named: "admin").path ?? ""
        let credentials = try TLSCredentials(directory: identity)
        var configuration = ClientConfiguration(endpoints: endpoints, credentials: credentials)
        configuration.trustDomain = running?.topology.trustDomain ?? options.trustDomain
        return BenchFederation(
            client: try await FailoverClient(configuration), identity: identity, credentials: credentials,
            trustDomain: configuration.trustDomain, placement: options.placement, local: running,
            directory: running?.local.layout.root ?? "/tmp")
    }

    private static func endpoint(_ text: String) throws -> ClientEndpoint {
        do {
            let place = try HostPort(parsing: text)
            return ClientEndpoint(host: place.host, port: place.port)
        } catch {
            throw BenchFailure("--endpoint: \(error)")
        }
    }

    /// A key is made, protects and opens: then everything below works.
    private func waitUntilServing() async throws {
        let key = "\(placement)/bench/ready-\(RunName.make())"
        try await retrying("the placement \(placement) does not serve") {
            _ = try await client.createKey(key, timeout: .seconds(5))
        }
        try await retrying("the placement \(placement) does not protect") {
            let plaintext = Array("ready".utf8)
            let sealed = try await client.encrypt(key: key, plaintext: plaintext, timeout: .seconds(5))
            let opened = try await client.decrypt(ciphertext: Array(sealed.ciphertext), timeout: .seconds(5))
            guard Array(opened.plaintext) == plaintext else {
                throw BenchFailure("what was opened is not what was protected")
            }
        }
    }

    /// Ends what was started here.
    func close() async {
        await client.close()
        try? await blocking { Cleanup.run() }
    }
}

/// A name that no earlier run used.
enum RunName {
    static func make() -> String { String(UInt64.random(in: (1 << 40)..<(1 << 50)), radix: 36) }
}

/// Moves the ports of a topology's text.
enum PortShift {
    static func apply(_ offset: Int, to text: String) throws -> String {
        var result = ""
        var rest = text[...]
        while let found = rest.firstRange(of: "Port: ") {
            result += rest[..<found.upperBound]
            rest = rest[found.upperBound...]
            let digits = rest.prefix { $0.isASCII && $0.isNumber }
            guard let port = Int(digits), port + offset < 65_536 else {
                throw BenchFailure("the topology has a port that --port-offset moves out of range: \(digits)")
            }
            result += "\(port + offset)"
            rest = rest.dropFirst(digits.count)
        }
        return result + rest
    }
}

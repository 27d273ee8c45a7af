import ClientAPI
import FederationHarness
import FoundationEssentials
import Identity
import KubernetesKMS
import LocalDeployment
import NIOCore
import SwiftProtobuf
import TestSupport
import Topology
import UnaryGRPC

/// The healthy callers: one at each port.
final class HealthyClients: Sendable {
    /// An operator's, with all nodes to choose from.
    let client: FailoverClient
    /// Nil unless the HTTP port is attacked.
    let aws: AWSAccess?
    /// Nil unless the Vault API is attacked.
    let vault: VaultAccess?
    /// Nil unless a KMIP port is attacked.
    let kmip: KMIPAccess?
    /// Nil unless the PKCS #11 daemon is attacked.
    let token: TokenAccess?
    private let setup: HostileSetup
    private let node: UnaryClient
    private let socket: KMSSocket

    /// Every so many calls one comes over a connection of its own: newcomers must get in, too.
    private static let newcomer = 20

    init(_ setup: HostileSetup, ports: [HostilePort]) async throws {
        self.setup = setup
        var configuration = ClientConfiguration(
            endpoints: setup.federation.topology.clientEndpoints.filter { $0.node != setup.captured.name },
            credentials: try setup.operatorCredentials(), preferredRegions: [setup.target.region])
        configuration.trustDomain = setup.federation.topology.trustDomain
        client = try await FailoverClient(configuration)
        aws = ports.contains(where: \.needsHTTPPort) ? try await AWSAccess(setup, by: client) : nil
        vault = ports.contains(.vault) ? try await VaultAccess(setup, by: client) : nil
        kmip = ports.contains(.kmip) ? try await KMIPAccess(setup, by: client) : nil
        node = try Self.connection(to: setup)
        socket = try KMSSocket(placement: setup.plugin.placement, path: setup.plugin.files.socketPath)
        // It comes last, so that no other failure leaves its process behind.
        token = ports.contains(.pkcs11) ? try await TokenAccess(setup, by: client) : nil
    }

    /// Those beside the one whose writes must be replicated.
    var callers: [Callers] {
        var always = [
            Callers("encrypt and decrypt at the node", perSecond: 50) { try await self.crypt($0) },
            Callers("encrypt and decrypt at the plugin", perSecond: 50) { try await self.seal($0) },
            Callers("GET /metrics", perSecond: 10) { _ in try await self.scrape() },
        ]
        if let kmip { always.append(kmip.callers(newcomer: Self.newcomer)) }
        if let token { always.append(token.callers) }
        guard let aws else { return always }
        let overHTTP = Callers("encrypt and decrypt over HTTP", perSecond: 20) { try await Self.crypt($0, with: aws) }
        return always + [overHTTP] + (vault?.callers(newcomer: Self.newcomer) ?? [])
    }

    func close() async {
        await client.close()
        await aws?.client.close()
        await vault?.close()
        await kmip?.close()
        token?.close()
        await node.close()
        await socket.close()
    }

    // MARK: Calls

    private static func connection(to setup: HostileSetup) throws -> UnaryClient {
        try setup.federation.topology.connection(
            to: setup.target, identity: setup.federation.layout.identity(named: "admin").path)
    }

    /// At the attacked node itself: nobody else may answer in its place.
    private func crypt(_ number: Int) async throws {
        guard number % Self.newcomer == 0 else { return try await crypt(number, over: node) }
        let fresh = try Self.connection(to: setup)
        do {
            try await crypt(number, over: fresh)
        } catch {
            await fresh.close()
            throw error
        }
        await fresh.close()
    }

    private func crypt(_ number: Int, over node: UnaryClient) async throws {
        var encrypt = Claviger_V1_EncryptRequest()
        encrypt.key = setup.key
        encrypt.plaintext = Data("message \(number)".utf8)
        let sealed: Claviger_V1_EncryptResponse = try await Self.call(KeyMethod.encrypt, encrypt, over: node)
        var decrypt = Claviger_V1_DecryptRequest()
        decrypt.ciphertext = sealed.ciphertext
        let opened: Claviger_V1_DecryptResponse = try await Self.call(KeyMethod.decrypt, decrypt, over: node)
        guard opened.plaintext == encrypt.plaintext else { throw TestFailure("another plaintext came back") }
    }

    private static func crypt(_ number: Int, with aws: AWSAccess) async throws {
        if number % newcomer == 0 { await aws.client.close() }
        let plaintext = Array("message \(number)".utf8)
        try await aws.client.decrypt(aws.client.encrypt(plaintext, key: aws.volleys.key), expecting: plaintext)
    }

    private static func call<Request: Message, Response: Message>(
        _ method: String, _ request: Request, over node: UnaryClient
    ) async throws -> Response {
        let bytes: [UInt8] = try request.serializedBytes()
        let reply = try await node.call(method, ByteBuffer(bytes: bytes), deadline: .now() + .seconds(5))
        return try Response(serializedBytes: Array(reply.readableBytesView))
    }

    private func seal(_ number: Int) async throws {
        guard number % Self.newcomer == 0 else { return try await seal(number, over: socket) }
        let fresh = try KMSSocket(placement: setup.plugin.placement, path: setup.plugin.files.socketPath)
        do {
            try await seal(number, over: fresh)
        } catch {
            await fresh.close()
            throw error
        }
        await fresh.close()
    }

    private func seal(_ number: Int, over socket: KMSSocket) async throws {
        let status = try await socket.status()
        guard status.healthz == "ok" else { throw TestFailure("the plugin says \(status.healthz)") }
        let seed = Array("seed \(number)".utf8)
        let opened = try await socket.decrypt(try await socket.encrypt(seed))
        guard opened == seed else { throw TestFailure("another seed came back") }
    }

    private func scrape() async throws {
        let (host, port) = (setup.host, setup.target.metricsPort)
        // A slow answer is no failure: the report's promise judges how long calls took.
        let text = try await blocking {
            LoopbackProbe.text(host: host, port: port, path: "/metrics", timeoutMilliseconds: 30_000)
        }
        guard let text, text.contains("claviger_") else { throw TestFailure("no metrics") }
    }
}

import ClientAPI
import NIOCore
import SwiftProtobuf
import Synchronization
import TestSupport
import UnaryGRPC

/// A node that answers as told.
final class FakeNode: UnaryService {
    enum Mood { case good, unavailable, silent, noLeader, refusing, denying, staleAndDenying, busy, withoutPlaintext }

    let name: String
    let region: String
    static let keyMethods = KeyMethod.all + [SecretMethod.putSecret.path, SecretMethod.getSecret.path]

    let methods = FakeNode.keyMethods + FederationMethod.all
    let mood = Mutex(Mood.good)
    /// Whether it refuses plaintext with a reason and in words of its own. The releases send only their sentence.
    let sendsReasons = Mutex(false)
    let description = Mutex(Claviger_V1_DescribeFederationResponse())
    /// How long it works on a key's creation.
    let workingTime = Mutex(TimeAmount.zero)
    /// Key calls that arrived.
    let keyCalls = Atomic<Int>(0)
    let describeCalls = Atomic<Int>(0)
    let idempotencyKeys = Mutex<[[UInt8]]>([])
    /// Of the key calls that arrived, in their order.
    let requestIDs = Mutex<[String?]>([])
    /// What each `NodeStatus` call has named, in their order.
    let statusJurisdictions = Mutex<[[String]]>([])

    init(name: String, region: String) {
        self.name = name
        self.region = region
    }

    func handle(_ call: UnaryCall) {
        let isKeyCall = call.methodIndex < Self.keyMethods.count
        if isKeyCall {
            keyCalls.add(1, ordering: .relaxed)
            requestIDs.withLock { $0.append(call.requestID) }
        }
        if call.method == KeyMethod.createKey,
            let request = try? Claviger_V1_CreateKeyRequest(serializedBytes: Array(call.message.readableBytesView))
        {
            idempotencyKeys.withLock { $0.append(Array(request.idempotencyKey)) }
        }
        if call.method == FederationMethod.nodeStatus,
            let request = try? Claviger_V1_NodeStatusRequest(serializedBytes: Array(call.message.readableBytesView))
        {
            statusJurisdictions.withLock { $0.append(request.jurisdictions) }
        }
        switch mood.withLock({ $0 }) {
        case .silent: return
        case .unavailable: return call.fail(GRPCStatus(.unavailable, "not now"))
        case .noLeader where isKeyCall:
            return call.fail(GRPCStatus(.unavailable, "no leader", metadata: [ErrorMetadata.code: "noLeader"]))
        case .refusing where isKeyCall:
            return call.fail(
                GRPCStatus(
                    .permissionDenied, "not here",
                    metadata: [ErrorMetadata.code: "sovereigntyViolation", ErrorMetadata.endpoints: "a:1,b:2"]))
        case .denying where isKeyCall:
            return call.fail(GRPCStatus(.permissionDenied, "no", metadata: [ErrorMetadata.code: "permissionDenied"]))
        case .staleAndDenying where isKeyCall:
            let metadata = [ErrorMetadata.code: "permissionDenied", ErrorMetadata.unconfirmed: "placement/eu"]
            return call.fail(GRPCStatus(.permissionDenied, "no", metadata: metadata))
        case .busy where isKeyCall:
            return call.fail(GRPCStatus(.resourceExhausted, "too many calls at a time", wasProcessed: false))
        case .withoutPlaintext where isKeyCall && call.method != KeyMethod.createKey: return refusePlaintext(call)
        case .good, .noLeader, .refusing, .denying, .staleAndDenying, .busy, .withoutPlaintext: break
        }
        switch call.method {
        case FederationMethod.describe:
            describeCalls.add(1, ordering: .relaxed)
            var reply = description.withLock { $0 }
            reply.answeredBy = name
            answer(call, reply)
        case KeyMethod.encrypt:
            var reply = Claviger_V1_EncryptResponse()
            reply.keyVersion = 7
            answer(call, reply)
        case KeyMethod.encryptBatch:
            var item = Claviger_V1_EncryptBatchResponse.Item()
            item.result.keyVersion = 7
            answer(call, Claviger_V1_EncryptBatchResponse.with { $0.items = [item] })
        case SecretMethod.putSecret.path: answer(call, Claviger_V1_PutSecretResponse.with { $0.version.number = 7 })
        case SecretMethod.getSecret.path: answer(call, Claviger_V1_GetSecretResponse())
        case KeyMethod.createKey:
            let reply = Claviger_V1_KeyResponse.with { $0.key.name = name }
            call.eventLoop.scheduleTask(in: workingTime.withLock { $0 }) { self.answer(call, reply) }
        case FederationMethod.nodeStatus: answer(call, Claviger_V1_NodeStatusResponse())
        default: call.fail(GRPCStatus(.unimplemented))
        }
    }

    private func refusePlaintext(_ call: UnaryCall) {
        let reason: String? = sendsReasons.withLock { $0 } ? "plaintextServedAt" : nil
        let text = reason == nil ? "plaintext of placement eu is not served in region \(region)" : "not here"
        guard call.method == KeyMethod.encryptBatch else {
            var metadata = [ErrorMetadata.code: "sovereigntyViolation"]
            metadata[ErrorMetadata.reason] = reason
            return call.fail(GRPCStatus(.permissionDenied, text, metadata: metadata))
        }
        var item = Claviger_V1_EncryptBatchResponse.Item()
        item.status.code = UInt32(GRPCCode.permissionDenied.rawValue)
        item.status.reason = "sovereigntyViolation"
        item.status.detailedReason = reason ?? ""
        item.status.message = text
        answer(call, Claviger_V1_EncryptBatchResponse.with { $0.items = [item] })
    }

    private func answer(_ call: UnaryCall, _ message: some Message) {
        let bytes: [UInt8] = (try? message.serializedBytes()) ?? []
        call.respond(ByteBuffer(bytes: bytes))
    }
}

/// Nodes `eu-1`, `eu-2`, `eu-3` hold the placement `eu`; `us-1` holds `us`.
///
/// It ends with its last holder, and all its clients do.
final class FakeFederation: Sendable {
    let nodes: [FakeNode]
    let servers: [UnaryServer]
    let endpoints: [ClientEndpoint]
    private let authority: TestAuthority
    private let clients = Mutex<[FailoverClient]>([])

    /// - Parameter regions: that of each node.
    init(regions: [String] = ["r-eu-1", "r-eu-2", "r-eu-3", "r-us-1"]) async throws {
        authority = try TestAuthority()
        let names = ["eu-1", "eu-2", "eu-3", "us-1"]
        nodes = zip(names, regions).map { FakeNode(name: $0, region: $1) }
        var servers: [UnaryServer] = []
        var endpoints: [ClientEndpoint] = []
        for node in nodes {
            let server = UnaryServer.serving(node) { $0.drainGrace = .milliseconds(100) }
            let address = try await server.listen(
                host: "127.0.0.1", port: 0,
                credentials: try authority.issue("spiffe://claviger.local/region/\(node.region)/node/\(node.name)"))
            servers.append(server)
            endpoints.append(
                ClientEndpoint(host: "127.0.0.1", port: address.port ?? 0, region: node.region, node: node.name))
        }
        self.servers = servers
        self.endpoints = endpoints
        var description = Claviger_V1_DescribeFederationResponse()
        description.nodes = endpoints.map { endpoint in
            var node = Claviger_V1_Node()
            node.name = endpoint.node
            node.region = endpoint.region
            node.api.host = endpoint.host
            node.api.port = UInt32(endpoint.port)
            return node
        }
        description.placements = ["eu", "us"].map { name in
            var placement = Claviger_V1_Placement()
            placement.name = name
            placement.holders = names.filter { $0.hasPrefix(name) }
            placement.leader = "\(name)-1"
            return placement
        }
        for node in nodes { node.description.withLock { $0 = description } }
    }

    func client(_ change: (inout ClientConfiguration) -> Void = { _ in }) async throws -> FailoverClient {
        var configuration = ClientConfiguration(
            endpoints: endpoints, credentials: try authority.issue("spiffe://claviger.local/workload/test"),
            preferredRegions: ["r-us-1", "r-eu-2"])
        change(&configuration)
        let client = try await FailoverClient(configuration)
        clients.withLock { $0.append(client) }
        return client
    }

    /// For tests that say who is asked: only what a node answers or a failure sends a call elsewhere, not a slow
    /// machine.
    func patientClient(_ change: (inout ClientConfiguration) -> Void = { _ in }) async throws -> FailoverClient {
        try await client {
            $0.hedgeDelay = .minutes(5)
            $0.attemptTimeout = .minutes(5)
            $0.connection.connectTimeout = .minutes(5)
            change(&$0)
        }
    }

    /// Serves a node at another port, which all nodes describe from now on. The caller shuts the new server down.
    func move(_ index: Int) async throws -> UnaryServer {
        let node = nodes[index]
        let server = UnaryServer.serving(node) { $0.drainGrace = .milliseconds(100) }
        let address = try await server.listen(
            host: "127.0.0.1", port: 0,
            credentials: try authority.issue("spiffe://claviger.local/region/\(node.region)/node/\(node.name)"))
        for each in nodes { each.description.withLock { $0.nodes[index].api.port = UInt32(address.port ?? 0) } }
        await servers[index].shutdown()
        return server
    }

    var describeCalls: Int { nodes.reduce(0) { $0 + $1.describeCalls.load(ordering: .relaxed) } }

    func set(_ index: Int, _ mood: FakeNode.Mood) { nodes[index].mood.withLock { $0 = mood } }

    /// The key calls that arrived at each node.
    var keyCalls: [Int] { nodes.map { $0.keyCalls.load(ordering: .relaxed) } }

    func stop() async { for server in servers { await server.shutdown() } }

    deinit {
        Task { [servers, clients = clients.withLock { $0 }] in
            for client in clients { await client.close() }
            for server in servers { await server.shutdown() }
        }
    }
}

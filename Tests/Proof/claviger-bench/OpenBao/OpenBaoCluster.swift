import FederationHarness
import Files
import FoundationEssentials
import LocalDeployment
import NIOCore
import NIOPosix
import NIOSSL
import TestSupport

/// Three nodes of OpenBao on this machine, with integrated storage, TLS and a file audit device: the measure for
/// crypto calls and secrets.
struct OpenBaoCluster: Sendable {
    /// What is mounted and measured.
    enum Engine: Sendable { case transit, secrets }

    private struct Node: Sendable {
        let port: Int
        let pid: Int32
        let log: String
        let auditFile: String
    }

    private let nodes: [Node]
    private let engine: Engine
    private let tls: NIOSSLContext
    private let http1TLS: NIOSSLContext
    /// The root token, until `start` has made one that may only make the measured calls.
    private var token = ""
    private(set) var version = ""

    static let encryptPath = "/v1/transit/encrypt/bench"
    static let decryptPath = "/v1/transit/decrypt/bench"

    /// Starts the nodes in `directory`, on six ports from `port` on. Returns when all vote and the engine is mounted.
    static func start(program: String, engine: Engine, directory: String, port: Int) async throws -> OpenBaoCluster {
        let identity = try await blocking { try LoopbackIdentity(in: directory) }
        let nodes = try (0..<3).map { index in
            try launch(program, home: "\(directory)/bao-\(index)", port: port + index, identity)
        }
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.trustRoots = .file(identity.authority)
        let http1TLS = try NIOSSLContext(configuration: tls)
        tls.applicationProtocols = ["h2"]
        var cluster = OpenBaoCluster(
            nodes: nodes, engine: engine, tls: try NIOSSLContext(configuration: tls), http1TLS: http1TLS)
        do {
            try await cluster.form(authority: TextFile.read(identity.authority, limit: 1 << 16))
            try await cluster.mountEngine()
        } catch {
            let log = TextFile.lastLines(5, of: nodes[0].log).joined(separator: "\n  ")
            throw BenchFailure("OpenBao: \(error); the end of the first node's log:\n  \(log)")
        }
        return cluster
    }

    private static func launch(_ program: String, home: String, port: Int, _ identity: LoopbackIdentity) throws -> Node
    {
        let (api, cluster, audit) = ("127.0.0.1:\(port)", "127.0.0.1:\(port + 3)", "\(home)/audit.log")
        func quoted(_ text: String) throws -> String {
            String(decoding: try json(text).readableBytesView, as: UTF8.self)
        }
        try PrivateFile.makeDirectory("\(home)/data")
        // Audit devices are declared here: OpenBao refuses to enable them through its API.
        let configuration = """
            api_addr = "https://\(api)"
            cluster_addr = "https://\(cluster)"
            storage "raft" {
              path = \(try quoted("\(home)/data"))
              node_id = "node-\(port)"
            }
            listener "tcp" {
              address = "\(api)"
              cluster_address = "\(cluster)"
              tls_cert_file = \(try quoted(identity.certificate))
              tls_key_file = \(try quoted(identity.key))
            }
            audit "file" "bench" {
              options {
                file_path = \(try quoted(audit))
              }
            }

            """
        try PrivateFile.write(configuration, to: "\(home)/bao.hcl")
        let process = try DetachedProcess.spawn(
            program, arguments: ["server", "-config", "\(home)/bao.hcl"], log: "\(home)/log")
        Cleanup.add { process.stop() }
        return Node(port: port, pid: process.pid, log: "\(home)/log", auditFile: audit)
    }

    // MARK: - Setting up

    private struct SealStatus: Decodable { let version: String }
    private struct Initialization: Decodable {
        let keys: [String]
        let rootToken: String
    }
    private struct Leader: Decodable { let isSelf: Bool? }
    private struct Membership: Decodable {
        struct Server: Decodable { let voter: Bool }
        struct Configuration: Decodable { let servers: [Server] }
        let config: Configuration
    }
    /// Without the default policy, whose paths OpenBao would merge into the ACL of every call.
    private struct TokenRequest: Encodable {
        let policies = ["bench"]
        let noDefaultPolicy = true
    }
    private struct NewToken: Decodable {
        struct Auth: Decodable { let clientToken: String }
        let auth: Auth
    }

    /// The frame of most answers.
    struct Answer<Content: Decodable>: Decodable { let data: Content }

    private mutating func form(authority: String) async throws {
        for node in nodes {
            let status: SealStatus = try await retrying("a node does not start") {
                try Self.decoded(await call(node, "/v1/sys/seal-status"))
            }
            version = status.version
        }
        let made: Initialization = try Self.decoded(
            await call(nodes[0], "/v1/sys/init", Self.json(["secret_shares": 1, "secret_threshold": 1])))
        token = made.rootToken
        let unseal = try Self.json(["key": made.keys.first ?? ""])
        try await call(nodes[0], "/v1/sys/unseal", unseal)
        let first = try await active()
        let join = try Self.json(["leader_api_addr": "https://127.0.0.1:\(first.port)", "leader_ca_cert": authority])
        for node in nodes.dropFirst() {
            try await retrying("a node does not join") { _ = try await call(node, "/v1/sys/storage/raft/join", join) }
            try await call(node, "/v1/sys/unseal", unseal)
        }
        try await eventually("three nodes vote", within: .seconds(120)) {
            let answer: Answer<Membership> = try Self.decoded(await call(first, "/v1/sys/storage/raft/configuration"))
            return answer.data.config.servers.count(where: \.voter) == 3
        }
    }

    private mutating func mountEngine() async throws {
        let node = try await active()
        let policy: [String]
        switch engine {
        case .transit:
            try await call(node, "/v1/sys/mounts/transit", Self.json(["type": "transit"]))
            try await call(node, "/v1/transit/keys/bench", Self.json(["type": "aes256-gcm96"]))
            policy = ["encrypt", "decrypt"].map { #"path "transit/\#($0)/bench" { capabilities = ["update"] }"# }
        case .secrets:
            try await call(node, "/v1/sys/mounts/secret", Self.json(["type": "kv-v2"]))
            policy = [#"path "secret/data/bench/*" { capabilities = ["create", "update", "read"] }"#]
        }
        try await call(node, "/v1/sys/policies/acl/bench", Self.json(["policy": policy.joined(separator: "\n")]))
        let made: NewToken = try Self.decoded(
            await call(node, "/v1/auth/token/create", Self.json(TokenRequest())))
        token = made.auth.clientToken
    }

    // MARK: - Calls

    /// Loads the active node, since a standby could only be slower. Throws unless its audit file grows with the calls.
    func measure(_ workload: any Workload, _ plan: LoadPlan) async throws -> Measurement {
        let node = try await active()
        let loaded: LoadTarget =
            engine == .secrets ? .http1(http1Target(node), healthPath: "/v1/sys/health") : target(node)
        let generator = LoadGenerator(
            subject: "openbao", target: loaded, server: [node.pid], servers: nodes.map(\.pid))
        let before = try Self.size(of: node.auditFile)
        let result = try await generator.measure(workload, plan)
        let written = try Self.size(of: node.auditFile) - before
        // A call has two records of several hundred bytes.
        guard written >= 200 * result.calls else {
            throw BenchFailure("OpenBao's audit file grew by only \(written) bytes for \(result.calls) calls")
        }
        return result
    }

    /// Returns what makes single calls at the node that is active now.
    func caller() async throws -> (_ path: String, _ body: ByteBuffer) async throws -> ByteBuffer {
        let node = try await active()
        return { try await call(node, $0, $1) }
    }

    /// A client of the node that is active now.
    func vaultClient() async throws -> VaultClient {
        let target = http1Target(try await active())
        return VaultClient(VaultUser(token: token), at: target, on: MultiThreadedEventLoopGroup.singleton.any())
    }

    private func active() async throws -> Node {
        try await retrying("no node is active") {
            for node in nodes {
                let leader: Leader? = try? Self.decoded(await call(node, "/v1/sys/leader"))
                // Health is 200 only once the active node has finished its setup.
                if leader?.isSelf == true, (try? await call(node, "/v1/sys/health")) != nil { return node }
            }
            throw BenchFailure("all are sealed or stand by")
        }
    }

    private func target(_ node: Node) -> LoadTarget {
        let headers = token.isEmpty ? [:] : ["x-vault-token": token]
        return .http2(HTTP2Target(port: node.port, tls: tls, headers: headers))
    }

    private func http1Target(_ node: Node) -> HTTP1Target {
        HTTP1Target(loopbackPort: UInt16(node.port), tls: http1TLS)
    }

    @discardableResult
    private func call(_ node: Node, _ path: String, _ body: ByteBuffer = ByteBuffer()) async throws -> ByteBuffer {
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        return try await target(node).reply(to: path, body, on: loop, within: .seconds(60))
    }

    private static func size(of file: String) throws -> Int {
        Int(try FileManager.default.attributesOfItem(atPath: file)[.size] as? UInt ?? 0)
    }

    static func json(_ value: some Encodable) throws -> ByteBuffer {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = .withoutEscapingSlashes
        return ByteBuffer(bytes: try encoder.encode(value))
    }

    static func decoded<Value: Decodable>(_ reply: ByteBuffer) throws -> Value {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        return try decoder.decode(Value.self, from: Data(reply.readableBytesView))
    }
}

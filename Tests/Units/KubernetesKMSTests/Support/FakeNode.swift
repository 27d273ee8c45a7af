import Authority
import ClientAPI
import Crypto
import Foundation
import Identity
import KubernetesKMS
import Logging
import NIOCore
import NIOPosix
import SwiftProtobuf
import Synchronization
import TestSupport
import Topology
import Transport
import UnaryGRPC

/// A federation of one node on TCP with mutual TLS, and the identity of its caller on disk.
///
/// It ends with its last holder, and so do the connections that it made for the caller.
final class FakeNode: Sendable {
    static let key = "eu/acme/kubernetes"

    let service = FakeNodeService()
    let server: UnaryServer
    let authority: CertificateAuthority
    private let folder: TemporaryFolder
    private let accesses = Mutex<[FederationAccess]>([])
    var directory: String { folder.path }
    let port: Int

    init() async throws {
        folder = try TemporaryFolder()
        let directory = folder.path
        authority = try CertificateAuthority.create(trustDomain: "claviger.local")
        let node = IdentityDirectory(directory + "/node")
        try authority.issue(SPIFFEID("spiffe://claviger.local/region/eu-west/node/eu-west")).save(to: node)
        try authority.issue(SPIFFEID("spiffe://claviger.local/workload/kms")).save(
            to: IdentityDirectory(directory + "/me"))
        var configuration = UnaryServerConfiguration()
        configuration.drainGrace = .milliseconds(100)
        server = UnaryServer(
            services: [service], configuration: configuration, group: MultiThreadedEventLoopGroup.singleton)
        let address = try await server.listen(
            host: "127.0.0.1", port: 0, credentials: try TLSCredentials(directory: node.path))
        port = address.port ?? 0
        service.port.withLock { [port] in $0 = port }
    }

    var configuration: PluginConfiguration {
        get throws {
            try PluginConfiguration.parse(
                """
                socket: \(directory)/kms.sock
                key: \(Self.key)
                endpoints: ["127.0.0.1:\(port)"]
                identity: \(directory)/me
                """, source: "test")
        }
    }

    /// - Parameter seconds: how long the certificate is still valid; a year if nil.
    func renewIdentity(
        by authority: CertificateAuthority, workload: String = "kms", seconds: TimeInterval? = nil
    ) throws {
        let identity = try SPIFFEID("spiffe://claviger.local/workload/\(workload)")
        let issued =
            try seconds.map { try authority.issue(identity, days: 1, now: Date() - 86_400 + $0) }
            ?? authority.issue(identity)
        try issued.save(to: IdentityDirectory(directory + "/me"), replacing: true)
    }

    func access(closingDelay: Duration = .milliseconds(1)) async throws -> FederationAccess {
        let access = try await FederationAccess(
            try configuration.sockets[0], logger: Logger(label: "test"), lookInterval: .milliseconds(20),
            closingDelay: closingDelay)
        accesses.withLock { $0.append(access) }
        return access
    }

    deinit {
        Task { [server, accesses = accesses.withLock { $0 }] in
            for access in accesses { await access.close() }
            await server.shutdown()
        }
    }
}

/// Answers what the plugin asks, with one key that has one AES key for each version.
final class FakeNodeService: UnaryService {
    let methods = [
        FederationMethod.describe, FederationMethod.nodeStatus, KeyMethod.describeKey, KeyMethod.encrypt,
        KeyMethod.decrypt,
    ]
    let port = Mutex(0)
    let version = Mutex<UInt32>(1)
    /// Key calls fail with this.
    let failure = Mutex<ClientError.Code?>(nil)
    /// Whoever may not use the key.
    let denied = Mutex<Set<String>>([])
    let isEnabled = Mutex(true)
    /// Who asked last.
    let lastCaller = Mutex("")
    /// Who asked for the key.
    let callers = Mutex<Set<String>>([])
    /// By what callers named their Encrypts and Decrypts.
    let requestIDs = Mutex<[String]>([])

    func handle(_ call: UnaryCall) {
        let bytes = Array(call.message.readableBytesView)
        if call.methodIndex > 1, let code = failure.withLock({ $0 }) { return fail(call, .unknown, code) }
        let caller = call.peer.identity ?? ""
        if call.methodIndex > 1 {
            callers.withLock { _ = $0.insert(caller) }
            lastCaller.withLock { $0 = caller }
        }
        if call.methodIndex > 1, denied.withLock({ $0.contains(caller) }) {
            return fail(call, .permissionDenied, .permissionDenied)
        }
        if call.method == KeyMethod.encrypt || call.method == KeyMethod.decrypt, let id = call.requestID {
            requestIDs.withLock { $0.append(id) }
        }
        do {
            switch call.method {
            case FederationMethod.describe: try answer(call, federation())
            case KeyMethod.describeKey: try answer(call, key())
            case KeyMethod.encrypt where !isEnabled.withLock { $0 }: fail(call, .failedPrecondition, .invalidKeyState)
            case KeyMethod.encrypt: try answer(call, try encrypt(Claviger_V1_EncryptRequest(serializedBytes: bytes)))
            case KeyMethod.decrypt: try answer(call, try decrypt(Claviger_V1_DecryptRequest(serializedBytes: bytes)))
            default: try answer(call, Claviger_V1_NodeStatusResponse())
            }
        } catch {
            fail(call, .invalidArgument, .ciphertextRejected)
        }
    }

    private func fail(_ call: UnaryCall, _ code: GRPCCode, _ reason: ClientError.Code) {
        call.fail(GRPCStatus(code, "as told", metadata: [ErrorMetadata.code: reason.rawValue]))
    }

    private func answer(_ call: UnaryCall, _ message: some Message) throws {
        let bytes: [UInt8] = try message.serializedBytes()
        call.respond(ByteBuffer(bytes: bytes))
    }

    private func federation() -> Claviger_V1_DescribeFederationResponse {
        var node = Claviger_V1_Node()
        node.name = "eu-west"
        node.region = "eu-west"
        node.api.host = "127.0.0.1"
        node.api.port = UInt32(port.withLock { $0 })
        var placement = Claviger_V1_Placement()
        placement.name = "eu"
        placement.holders = ["eu-west"]
        var answer = Claviger_V1_DescribeFederationResponse()
        answer.clusterID = "00112233445566778899aabbccddeeff"
        answer.nodes = [node]
        answer.placements = [placement]
        return answer
    }

    private func key() -> Claviger_V1_KeyResponse {
        var answer = Claviger_V1_KeyResponse()
        answer.key.name = FakeNode.key
        answer.key.id = Data([1, 2, 3])
        answer.key.enabled = isEnabled.withLock { $0 }
        answer.key.primaryVersion = version.withLock { $0 }
        answer.key.versions = (1...answer.key.primaryVersion).map { number in
            var version = Claviger_V1_KeyVersion()
            version.number = number
            version.state = number == answer.key.primaryVersion ? .active : .deactivated
            version.activated = Int64(number) * 1000
            return version
        }
        return answer
    }

    private func encrypt(_ request: Claviger_V1_EncryptRequest) throws -> Claviger_V1_EncryptResponse {
        let bound = try request.context.reduce(into: Data()) { $0 += try $1.serializedData() }
        let box = try AES.GCM.seal(request.plaintext, using: secret(request.keyVersion), authenticating: bound)
        var answer = Claviger_V1_EncryptResponse()
        answer.ciphertext = Data("CLVG".utf8) + [1, 1, 0, 2] + Data("eu".utf8) + [UInt8(request.keyVersion)]
        answer.ciphertext += box.combined ?? Data()
        answer.keyVersion = request.keyVersion
        return answer
    }

    private func decrypt(_ request: Claviger_V1_DecryptRequest) throws -> Claviger_V1_DecryptResponse {
        let bound = try request.context.reduce(into: Data()) { $0 += try $1.serializedData() }
        let bytes = Array(request.ciphertext)
        guard bytes.count > 11, request.key == FakeNode.key else { throw GRPCStatus(.invalidArgument) }
        let box = try AES.GCM.SealedBox(combined: bytes[11...])
        var answer = Claviger_V1_DecryptResponse()
        answer.plaintext = try AES.GCM.open(box, using: secret(UInt32(bytes[10])), authenticating: bound)
        return answer
    }

    private func secret(_ version: UInt32) -> SymmetricKey {
        SymmetricKey(data: [UInt8](repeating: UInt8(version), count: 32))
    }
}

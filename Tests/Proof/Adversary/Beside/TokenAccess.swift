import Bytes
import CPKCS11
import ClientAPI
import FederationHarness
import Files
import FoundationEssentials
import Identity
import LocalDeployment
import NIOCore
import NIOPosix
import PKCS11Daemon
import TestSupport
import Topology

/// A PKCS #11 daemon beside the federation, with the operator's identity, and the calls of a healthy program.
struct TokenAccess: Sendable {
    private static let pin = "hostile-pin"
    private static let tenant = "token"

    let volleys: TokenVolleys
    let process: DetachedProcess
    private let socketPath: String
    private let admin: FailoverClient
    private let keyName: String
    /// The volleys have another key, because a changed request may be a sound one.
    private let signer: ObjectReference

    /// Returns when the daemon signs.
    init(_ setup: HostileSetup, by admin: FailoverClient) async throws {
        let layout = setup.federation.layout
        let scope = "\(setup.plugin.placement)/\(Self.tenant)"
        let principal = try layout.identity(named: "admin").summary().identity?.uri ?? ""
        let policy = """
            statements:
              - {id: token, effect: allow, principals: ['\(principal)'], actions: [use, read, manage],
                 keys: {tenant: \(Self.tenant)}}
            """
        _ = try await retrying("the policy of the token is not taken") {
            try await admin.putPolicy(placement: setup.plugin.placement, name: "token", document: policy)
        }
        var samples = TokenSamples()
        samples.key = try await Self.makeKey("attacked", in: scope, by: admin)
        volleys = TokenVolleys(samples: samples, pin: Array(Self.pin.utf8))
        signer = try await Self.makeKey("healthy", in: scope, by: admin)
        keyName = "\(scope)/healthy"
        socketPath = setup.tokenSocketPath
        self.admin = admin
        let pinPath = "\(layout.root)/pkcs11.pin"
        try PrivateFile.write(Self.pin, to: pinPath, replacing: true)
        let options = ["--dir", layout.root, "--socket", socketPath, "--pin-file", pinPath]
        process = try DetachedProcess.spawn(
            FederationPrograms().command, arguments: ["pkcs11", "serve", scope] + options,
            log: "\(layout.root)/pkcs11.log")
        setup.didStart(process)
        do {
            try await retrying("the PKCS #11 daemon does not sign") { [self] in try await sign(0) }
        } catch {
            close()
            throw error
        }
    }

    /// Each call has a connection of its own, and unlike the library does not try again.
    var callers: Callers { Callers("sign at the PKCS #11 daemon", perSecond: 20) { try await sign($0) } }

    func close() { process.stop() }

    private static func makeKey(_ label: String, in scope: String, by admin: FailoverClient) async throws
        -> ObjectReference
    {
        let key = try await retrying("the key \(label) is not made") {
            try await admin.createKey("\(scope)/\(label)", algorithm: "ecdsa-p256", idempotencyKey: Array(label.utf8))
                .key
        }
        let version = ObjectReference.Version(keyID: Array(key.id), number: 1, createdAt: key.created)
        return ObjectReference(.privateKey, of: version, name: label)
    }

    private func sign(_ number: Int) async throws {
        let digest = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 32)
        let use = TokenRequest.KeyUse(signer, mechanism: CKM_ECDSA, hash: 0)
        let reply = try await exchange(TokenRequest(.sign(use, continues: false, digest), pin: volleys.pin))
        let signature = Array(reply.suffix(64))
        guard reply == .field([0, 0, 0, 0] + .field(signature)) else {
            throw TestFailure("the daemon answers \(Hexadecimal.encode(reply.prefix(8)))")
        }
        let options = Claviger_V1_SignatureOptions(isDigest: true, hash: "sha256", padding: nil, format: "raw")
        let verdict = try await admin.verify(signature: signature, of: digest, key: .init(keyName), options: options)
        guard verdict.valid else { throw TestFailure("the signature is not valid") }
    }

    /// Returns the reply with its length, or what has come of it.
    private func exchange(_ request: TokenRequest) async throws -> [UInt8] {
        let connection = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(unixDomainSocketPath: socketPath) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
        return try await connection.executeThenClose { inbound, outbound in
            try await outbound.write(ByteBuffer(bytes: [UInt8].field(request.encoded)))
            var reply: [UInt8] = []
            for try await part in inbound {
                reply += part.readableBytesView
                if reply.count >= 4, reply.count - 4 >= reply.bigEndian(at: 0, as: UInt32.self) { break }
            }
            return reply
        }
    }
}

extension HostileSetup {
    var tokenSocketPath: String { "\(federation.layout.root)/pkcs11.sock" }
}

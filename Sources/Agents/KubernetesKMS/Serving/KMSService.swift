import ClientAPI
import FoundationEssentials
import Logging
import NIOCore
import SwiftProtobuf
import TraceContext
package import UnaryGRPC

/// `v2.KeyManagementService`: Status from memory on the event loop, Encrypt and Decrypt as tasks.
package struct KMSService: UnaryService {
    static let status = "/v2.KeyManagementService/Status"
    static let encrypt = "/v2.KeyManagementService/Encrypt"
    static let decrypt = "/v2.KeyManagementService/Decrypt"
    /// Encrypts and Decrypts that may wait or run at a time, over all connections.
    static let concurrentCalls = 16_384

    package let methods = [Self.status, Self.encrypt, Self.decrypt]
    private let plugin: KMSPlugin
    private let allowedUsers: Set<UInt32>?
    private let calls: AsyncUnaryAdapter<KMSCalls>

    /// - Parameter allowedUsers: user ids that may call, as the kernel names them; nil for whoever can open the socket.
    package init(plugin: KMSPlugin, allowedUsers: Set<UInt32>? = nil) {
        self.plugin = plugin
        self.allowedUsers = allowedUsers
        calls = AsyncUnaryAdapter(KMSCalls(plugin: plugin), limit: Self.concurrentCalls)
    }

    package func handle(_ call: UnaryCall) {
        let started = ContinuousClock.now
        let method = SocketMetrics.Method.allCases[call.methodIndex]
        if let allowedUsers, call.peer.credentials.map({ allowedUsers.contains($0.uid) }) != true {
            plugin.metrics.record(method, refusal: .denied, since: started)
            return call.fail(GRPCStatus(.permissionDenied, "this user may not use the plugin"))
        }
        guard method == .status else { return calls.handle(call) }
        do throws(PluginRefusal) {
            let status = try plugin.status()
            var response = V2_StatusResponse()
            response.version = "v2"
            response.healthz = status.healthz
            response.keyID = status.keyID
            let encoded = try KMSCalls.encoded(response)
            plugin.metrics.record(method, refusal: nil, since: started)
            call.respond(encoded)
        } catch {
            plugin.metrics.record(method, refusal: error.kind, since: started)
            call.fail(GRPCStatus(error))
        }
    }
}

/// The two calls that ask the federation.
struct KMSCalls: AsyncUnaryService {
    let methods = [KMSService.encrypt, KMSService.decrypt]
    let plugin: KMSPlugin
    /// Time that is kept for sending the answer.
    private static let margin = TimeAmount.milliseconds(50)

    /// The API server's trace goes into the log line, and on to the nodes.
    func handle(_ call: UnaryCall) async throws -> ByteBuffer {
        guard let traceParent = call.traceParent else { return try await answer(call) }
        return try await TraceParent.$current.withValue(traceParent) { try await answer(call) }
    }

    private func answer(_ call: UnaryCall) async throws -> ByteBuffer {
        let deadline = deadline(of: call)
        let started = ContinuousClock.now
        let method: SocketMetrics.Method = call.method == KMSService.encrypt ? .encrypt : .decrypt
        do throws(PluginRefusal) {
            let answer =
                method == .encrypt
                ? try await encrypt(call.message, deadline) : try await decrypt(call.message, deadline)
            plugin.metrics.record(method, refusal: nil, since: started)
            return answer
        } catch {
            plugin.metrics.record(method, refusal: error.kind, since: started)
            throw GRPCStatus(error)
        }
    }

    private func encrypt(_ message: ByteBuffer, _ deadline: ContinuousClock.Instant) async throws(PluginRefusal)
        -> ByteBuffer
    {
        let request: V2_EncryptRequest = try Self.decoded(message)
        return try await serve("Encrypt", uid: request.uid, keyID: nil) { () async throws(PluginRefusal) in
            let wrapped = try await plugin.encrypt(Array(request.plaintext), deadline: deadline)
            var response = V2_EncryptResponse()
            response.ciphertext = Data(wrapped.ciphertext)
            response.keyID = wrapped.keyID
            response.annotations = wrapped.annotations.mapValues { Data($0) }
            return (response, wrapped.keyID)
        }
    }

    private func decrypt(_ message: ByteBuffer, _ deadline: ContinuousClock.Instant) async throws(PluginRefusal)
        -> ByteBuffer
    {
        let request: V2_DecryptRequest = try Self.decoded(message)
        return try await serve("Decrypt", uid: request.uid, keyID: request.keyID) { () async throws(PluginRefusal) in
            let plaintext = try await plugin.decrypt(
                Array(request.ciphertext), keyID: request.keyID,
                annotations: request.annotations.mapValues { Array($0) }, deadline: deadline)
            var response = V2_DecryptResponse()
            response.plaintext = Data(plaintext)
            return (response, request.keyID)
        }
    }

    /// Runs a call and logs how it ended.
    ///
    /// - Parameter keyID: what the caller named, for the log of a refusal.
    private func serve<Response: Message>(
        _ name: String, uid: String, keyID: String?,
        _ body: () async throws(PluginRefusal) -> (response: Response, keyID: String)
    ) async throws(PluginRefusal) -> ByteBuffer {
        let record = CallRecord(name, uid: uid, plugin.logger)
        do throws(PluginRefusal) {
            let answer = try await Self.traced(uid, body)
            record.succeeded(keyID: answer.keyID)
            return try Self.encoded(answer.response)
        } catch {
            record.failed(error, keyID: keyID)
            throw error
        }
    }

    /// Names the calls to nodes by the API server's `uid`, so that one id leads from its log to the nodes' records.
    /// Calls that share one request to a node have the id of the first.
    private static func traced<Answer: Sendable>(
        _ uid: String, _ body: () async throws(PluginRefusal) -> Answer
    ) async throws(PluginRefusal) -> Answer {
        guard CallTrace.isName(uid) else { return try await body() }
        let answer = await FailoverClient.$trace.withValue(CallTrace(name: uid)) {
            () async -> Result<Answer, PluginRefusal> in
            do throws(PluginRefusal) { return .success(try await body()) } catch { return .failure(error) }
        }
        return try answer.get()
    }

    /// The time for nodes, which ends a little before the caller stops waiting. To wait is better than to fail early:
    /// an error here is at once one for the API server's own callers.
    private func deadline(of call: UnaryCall) -> ContinuousClock.Instant {
        guard let theirs = call.deadline else { return .now + plugin.timing.callTimeout }
        let left = theirs - .now()
        let used = left > Self.margin * 4 ? left - Self.margin : left
        return .now + min(plugin.timing.longestCall, .nanoseconds(used.nanoseconds))
    }

    private static func decoded<Request: Message>(_ message: ByteBuffer) throws(PluginRefusal) -> Request {
        do {
            return try Request(serializedBytes: Array(message.readableBytesView))
        } catch {
            throw PluginRefusal(.invalidArgument, "the request is not a KMS v2 message")
        }
    }

    static func encoded(_ response: some Message) throws(PluginRefusal) -> ByteBuffer {
        do {
            let bytes: [UInt8] = try response.serializedBytes()
            return ByteBuffer(bytes: bytes)
        } catch {
            throw PluginRefusal(.unavailable, "the answer cannot be encoded")
        }
    }
}

extension GRPCStatus {
    init(_ refusal: PluginRefusal) {
        let code: GRPCCode =
            switch refusal.kind {
            case .invalidArgument: .invalidArgument
            case .failedPrecondition: .failedPrecondition
            case .notFound: .notFound
            case .unavailable: .unavailable
            case .deadlineExceeded: .deadlineExceeded
            case .denied: .permissionDenied
            }
        self.init(code, refusal.message)
        metadata[GRPCStatus.reasonTrailer] = refusal.reason
    }
}

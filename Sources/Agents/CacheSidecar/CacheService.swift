import ClavigerClient
import ClientAPI
import FoundationEssentials
import Logging
import NIOCore
import SwiftProtobuf
import Synchronization
import Telemetry
import TraceContext
import UnaryGRPC

/// Serves cache_service.proto. A hit is answered on the event loop, so it needs nothing that waiting misses can use up.
final class CacheService: UnaryService {
    /// The most calls that wait for a node, and the most bytes of their requests.
    static let waitingCalls = 1024
    static let waitingBytes = 32 << 20

    let methods = CacheMethod.allCases.map(\.path)
    private let cache: DataKeyCache
    /// Nil admits whoever can open the socket.
    private let allowedUsers: Set<UInt32>?
    private let metrics: SidecarMetrics
    private let logger: Logger
    private let logged = Mutex(EventThrottle<String>())
    private let waiting = ByteBudget(limit: CacheService.waitingBytes)

    init(cache: DataKeyCache, allowedUsers: Set<UInt32>?, metrics: SidecarMetrics, logger: Logger) {
        self.cache = cache
        self.allowedUsers = allowedUsers
        self.metrics = metrics
        self.logger = logger
    }

    func handle(_ call: UnaryCall) {
        let method = CacheMethod.allCases[call.methodIndex]
        do throws(ClientError) {
            if let allowedUsers, call.peer.credentials.map({ allowedUsers.contains($0.uid) }) != true {
                throw ClientError(.permissionDenied, "this user may not use the cache: see --allow-user")
            }
            let request = try CacheRequest(method, bytes: Array(call.message.readableBytesView))
            if let output = try cachedOutput(for: request, method) {
                finish(call, method, with: Self.reply(of: output, method))
            } else {
                try startMiss(call, request, method)
            }
        } catch {
            finish(call, method, with: .failure(error))
        }
    }

    private func cachedOutput(for request: CacheRequest, _ method: CacheMethod) throws(ClientError) -> [UInt8]? {
        switch method {
        case .seal:
            return try cache.sealIfCached(
                request.input, key: request.key, context: request.context, associatedData: request.associatedData)
        case .open:
            return try cache.openIfCached(
                request.input, key: request.key, context: request.context, associatedData: request.associatedData)
        }
    }

    private func startMiss(_ call: UnaryCall, _ request: CacheRequest, _ method: CacheMethod) throws(ClientError) {
        // A small request counts for a whole share, so that one budget bounds both the calls and their bytes.
        let bytes = max(call.message.readableBytes, Self.waitingBytes / Self.waitingCalls)
        guard waiting.reserve(bytes) else {
            throw ClientError(.overloaded, "too many messages wait for a data key; check the nodes, and try again")
        }
        let task = Task { [self] in
            let result = await TraceParent.$current.withValue(call.traceParent) {
                await self.result(ofMiss: request, method)
            }
            self.waiting.add(-bytes)
            self.finish(call, method, with: result)
        }
        call.onCancel { task.cancel() }
    }

    private func result(ofMiss request: CacheRequest, _ method: CacheMethod) async -> Result<ByteBuffer, ClientError> {
        do throws(ClientError) {
            let output: [UInt8]
            switch method {
            case .seal:
                output = try await cache.seal(
                    request.input, key: request.key, context: request.context, associatedData: request.associatedData)
            case .open:
                output = try await cache.open(
                    request.input, key: request.key, context: request.context, associatedData: request.associatedData)
            }
            return Self.reply(of: output, method)
        } catch {
            return .failure(error)
        }
    }

    private static func reply(of output: [UInt8], _ method: CacheMethod) -> Result<ByteBuffer, ClientError> {
        switch method {
        case .seal:
            var reply = Claviger_Cache_V1_SealResponse()
            reply.message = Data(output)
            return encoded(reply)
        case .open:
            var reply = Claviger_Cache_V1_OpenResponse()
            reply.plaintext = Data(output)
            return encoded(reply)
        }
    }

    private static func encoded(_ reply: some Message) -> Result<ByteBuffer, ClientError> {
        do {
            let bytes: [UInt8] = try reply.serializedBytes()
            return .success(ByteBuffer(bytes: bytes))
        } catch {
            return .failure(ClientError(.internalError, "the answer cannot be encoded"))
        }
    }

    private func finish(_ call: UnaryCall, _ method: CacheMethod, with result: Result<ByteBuffer, ClientError>) {
        switch result {
        case .success(let reply):
            metrics.count(method, hasSucceeded: true)
            call.respond(reply)
        case .failure(let error):
            metrics.count(method, hasSucceeded: false)
            log(error, of: call, method)
            call.fail(error.sidecarStatus)
        }
    }

    /// An application can fail thousands of times a second, so each kind of failure is logged once a minute.
    private func log(_ error: ClientError, of call: UnaryCall, _ method: CacheMethod) {
        let kind = "\(method.rawValue) \(error.code.rawValue)"
        guard error.code != .cancelled, logged.withLock({ $0.admits(kind) }) else { return }
        var metadata: Logger.Metadata = [
            LogKey.action: "\(method.rawValue)", LogKey.errorCode: "\(error.code.rawValue)",
            LogKey.errorReason: "\(error.message)",
        ]
        if let trace = call.traceParent { metadata[LogKey.traceParent] = "\(trace.text)" }
        logger.warning("a call has failed", metadata: metadata)
    }
}

extension ClientError {
    /// The status that a node would send for this error.
    fileprivate var sidecarStatus: GRPCStatus {
        let status: GRPCCode =
            switch code {
            case .invalidRequest, .ciphertextRejected: .invalidArgument
            case .unauthenticated: .unauthenticated
            case .permissionDenied, .sovereigntyViolation: .permissionDenied
            case .keyNotFound: .notFound
            case .alreadyExists: .alreadyExists
            case .invalidKeyState, .approvalRequired: .failedPrecondition
            case .generationConflict: .aborted
            case .quotaExceeded: .resourceExhausted
            case .overloaded, .noLeader, .sealed, .auditUnavailable, .stale, .unreachable: .unavailable
            case .outcomeUnknown, .deadlineExceeded: .deadlineExceeded
            case .unsupported: .unimplemented
            case .corruption: .dataLoss
            case .internalError: .internal
            case .cancelled: .cancelled
            }
        var metadata = [ErrorMetadata.code: code.rawValue]
        metadata[ErrorMetadata.reason] = reason
        return GRPCStatus(status, message, metadata: metadata)
    }
}

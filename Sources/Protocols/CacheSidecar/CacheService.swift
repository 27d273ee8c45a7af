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

/// Serves cache_service.proto.
final class CacheService: AsyncUnaryService {
    let methods = CacheMethod.allCases.map(\.path)
    private let cache: DataKeyCache
    /// Nil admits whoever can open the socket.
    private let allowedUsers: Set<UInt32>?
    private let metrics: SidecarMetrics
    private let logger: Logger
    private let logged = Mutex(EventThrottle<String>())

    init(cache: DataKeyCache, allowedUsers: Set<UInt32>?, metrics: SidecarMetrics, logger: Logger) {
        self.cache = cache
        self.allowedUsers = allowedUsers
        self.metrics = metrics
        self.logger = logger
    }

    func handle(_ call: UnaryCall) async throws -> ByteBuffer {
        let method = CacheMethod.allCases[call.methodIndex]
        let result = await TraceParent.$current.withValue(call.traceParent) { await self.result(of: call, method) }
        switch result {
        case .success(let reply):
            metrics.count(method, hasSucceeded: true)
            return reply
        case .failure(let error):
            metrics.count(method, hasSucceeded: false)
            log(error, of: call, method)
            throw error.sidecarStatus
        }
    }

    private func result(of call: UnaryCall, _ method: CacheMethod) async -> Result<ByteBuffer, ClientError> {
        if let allowedUsers, call.peer.credentials.map({ allowedUsers.contains($0.uid) }) != true {
            return .failure(ClientError(.permissionDenied, "this user may not use the cache: see --allow-user"))
        }
        do throws(ClientError) {
            let request = try CacheRequest(method, bytes: Array(call.message.readableBytesView))
            return .success(try await answer(request, method))
        } catch {
            return .failure(error)
        }
    }

    private func answer(_ request: CacheRequest, _ method: CacheMethod) async throws(ClientError) -> ByteBuffer {
        switch method {
        case .seal:
            let message = try await cache.seal(
                request.input, key: request.key, context: request.context, associatedData: request.associatedData)
            var reply = Claviger_Cache_V1_SealResponse()
            reply.message = Data(message)
            return try Self.encoded(reply)
        case .open:
            let plaintext = try await cache.open(
                request.input, key: request.key, context: request.context, associatedData: request.associatedData)
            var reply = Claviger_Cache_V1_OpenResponse()
            reply.plaintext = Data(plaintext)
            return try Self.encoded(reply)
        }
    }

    private static func encoded(_ reply: some Message) throws(ClientError) -> ByteBuffer {
        do {
            let bytes: [UInt8] = try reply.serializedBytes()
            return ByteBuffer(bytes: bytes)
        } catch {
            throw ClientError(.internalError, "the answer cannot be encoded")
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
        return GRPCStatus(status, message, metadata: [ErrorMetadata.code: code.rawValue])
    }
}

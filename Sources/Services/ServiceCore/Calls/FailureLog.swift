import Audit
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Peering
import Storage
import Synchronization
import Telemetry
package import TraceContext

/// Brings the causes of errors, which no caller sees, to the node's log. Callers can provoke an error at any rate, so
/// each operation and cause is reported once a minute.
package final class FailureLog: Sendable {
    /// How much an error says about the node.
    package enum Severity: Sendable {
        /// A defect or damage.
        case fault
        /// The node's disk keeps it from serving.
        case obstacle
        /// Elections, lag and the like, which pass.
        case passing
    }

    /// One line of the log.
    package struct Entry: Sendable {
        package let severity: Severity
        /// An action, a method or a control loop.
        package let operation: String
        /// Empty for a control loop.
        package let requestID: String
        /// The header's value; nil if the call had none.
        package let traceParent: String?
        package let code: KMSError.Code
        /// The error's message, followed by its causes.
        package let reason: String
    }

    private let write: @Sendable (Entry) -> Void
    private let throttle = Mutex(EventThrottle<String>())

    /// `write` is called on any thread, also on event loops.
    package init(write: @escaping @Sendable (Entry) -> Void = { _ in }) { self.write = write }

    /// Reports the error of a call under the names that its caller knows.
    package func report(_ error: KMSError, during operation: String, in context: RequestContext?) {
        report(error, during: operation, requestID: context?.requestID ?? "", traceParent: context?.traceParent)
    }

    /// Reports an internal error, or any other error with a cause.
    package func report(
        _ error: KMSError, during operation: String, requestID: String = "", traceParent: TraceParent? = nil
    ) {
        guard let severity = Self.severity(of: error) else { return }
        // The last cause and no numbers, so that one fault in many keys or entries counts as one.
        let kind = Self.causes(of: error).last?.filter { !$0.isNumber } ?? ""
        guard throttle.withLock({ $0.admits("\(operation) \(error.code) \(kind)") }) else { return }
        let reason = Self.causes(of: error).joined(separator: ": ")
        write(
            Entry(
                severity: severity, operation: operation, requestID: requestID, traceParent: traceParent?.text,
                code: error.code, reason: reason))
    }

    private static func severity(of error: KMSError) -> Severity? {
        if error.code == .internalError || error.code == .corruption { return .fault }
        switch error.cause {
        // An error without a cause is an answer to the caller.
        case nil: return nil
        case is AuditError, is StorageError: return .obstacle
        default: break
        }
        switch error.cause as? ClusterError {
        case .storage?, .noSpace?: return .obstacle
        default: return .passing
        }
    }

    private static func causes(of error: any Error) -> [String] {
        switch error {
        case let error as KMSError: return [error.message] + (error.cause.map(causes(of:)) ?? [])
        // These types never hold secrets.
        case is CryptoError, is ClusterError, is AuditError, is StorageError, is CodecError, is PeeringError,
            is EvidenceError:
            return ["\(error)"]
        default: return [name(of: error)]
        }
    }

    /// The type and case of a foreign error. Its values are left out, because they may hold the bytes that it is about.
    private static func name(of error: any Error) -> String {
        let mirror = Mirror(reflecting: error)
        let name = String(reflecting: type(of: error))
        guard mirror.displayStyle == .enum else { return name }
        guard let payload = mirror.children.first else { return "\(name).\(error)" }
        return "\(name).\(payload.label ?? "")"
    }
}

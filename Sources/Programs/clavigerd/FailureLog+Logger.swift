import KeyModel
import Logging
import ServiceCore
import Telemetry

extension FailureLog {
    /// Writes to the node's log, whose handler escapes control characters and bounds each value.
    convenience init(logger: Logger) {
        self.init { entry in
            var metadata: Logger.Metadata = [
                LogKey.action: "\(entry.operation)", LogKey.errorCode: "\(entry.code.rawValue)",
                LogKey.errorReason: "\(entry.reason)",
            ]
            if !entry.requestID.isEmpty { metadata[LogKey.requestID] = "\(entry.requestID)" }
            if let traceParent = entry.traceParent { metadata[LogKey.traceParent] = "\(traceParent)" }
            let level: Logger.Level =
                switch entry.severity {
                case .fault: .error
                case .obstacle: .warning
                case .passing: .debug
                }
            logger.log(level: level, "an operation failed", metadata: metadata)
        }
    }
}

import Logging
import Telemetry
import TraceContext

/// Logs one call under the API server's `uid`, by which the call is found in that server's log, too.
struct CallRecord {
    private let name: String
    private let uid: String
    private let logger: Logger
    private let traceParent = TraceParent.current
    private let started = ContinuousClock.now

    init(_ name: String, uid: String, _ logger: Logger) {
        self.name = name
        self.uid = String(uid.prefix(64))
        self.logger = logger
    }

    func succeeded(keyID: String) { logger.info("\(name)", metadata: metadata(keyID)) }

    func failed(_ refusal: PluginRefusal, keyID: String?) {
        var metadata = metadata(keyID)
        metadata[LogKey.errorCode] = "\(refusal.kind)"
        metadata[LogKey.errorReason] = "\(refusal.message)"
        logger.warning("\(name) refused", metadata: metadata)
    }

    private func metadata(_ keyID: String?) -> Logger.Metadata {
        let (seconds, attoseconds) = (ContinuousClock.now - started).components
        var metadata: Logger.Metadata = [
            LogKey.requestID: "\(uid)",
            LogKey.durationMilliseconds: "\(seconds * 1000 + attoseconds / 1_000_000_000_000_000)",
        ]
        if let keyID { metadata[LogKey.keyID] = "\(keyID.prefix(64))" }
        if let traceParent { metadata[LogKey.traceParent] = "\(traceParent.text)" }
        return metadata
    }
}

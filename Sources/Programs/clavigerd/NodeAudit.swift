import ArgumentParser
import AuditOperations
import KeyCrypto
import KeyModel
import Logging
import NodeEndpoints
import ProgramSupport
import ServiceCore
import Synchronization
import Telemetry
import Topology
import UnaryGRPC

/// How a node keeps its audit log.
struct AuditOptions: ParsableArguments {
    @Option(
        help: "The minimum time between two signed heads of the audit log. (default: 10)",
        transform: DurationParser.seconds)
    var auditHeadSeconds = 10
    @Option(help: "The age at which an audit file is closed. (default: 24)", transform: DurationParser.hours)
    var auditFileHours = 24
    @Option(
        help: ArgumentHelp(
            "The age at which audit files are pruned, unless a placement keeps them longer. By default, they are never "
                + "pruned."),
        transform: DurationParser.days)
    var auditRetentionDays: Int?

    func validate() throws {
        for (name, value, most) in [
            ("head-seconds", auditHeadSeconds, 3600), ("file-hours", auditFileHours, 8760),
            ("retention-days", auditRetentionDays ?? 1, 36500),
        ] where !(1...most).contains(value) {
            throw ValidationError("--audit-\(name): \(value) is not in the range 1 to \(most)")
        }
    }

    var schedule: AuditService.Schedule {
        AuditService.Schedule(
            headInterval: .seconds(auditHeadSeconds), fileAge: Int64(auditFileHours) * 3_600_000,
            retention: auditRetentionDays.map { Int64($0) * 86_400_000 })
    }
}

extension MetricName {
    /// How long the oldest audit record has waited for a signed head.
    static let auditUnanchored = "claviger_audit_unanchored_seconds"
    /// How far back the loss of the node would take audit records along.
    static let auditUnexported = "claviger_audit_unexported_seconds"
    /// How many audit records wait for the index that searches use.
    static let auditIndexBacklog = "claviger_audit_index_backlog_records"
}

/// Serves a node's audit log to callers, and keeps it anchored, indexed and pruned.
final class NodeAudit: Sendable {

    let service: AuditService
    private let node: String
    private let schedule: AuditService.Schedule
    private let logger: Logger
    private let failures: FailureLog
    private let told = Mutex(EventThrottle<KMSError.Code>())

    init(
        _ settings: NodeSettings, on resources: NodeResources, core: NodeCore, metrics: MetricsRegistry,
        logger: Logger
    ) throws {
        service = AuditService(core: core, directory: settings.auditPath, key: try resources.nodeKeys.signingKey())
        node = settings.node.name
        schedule = settings.audit.schedule
        self.logger = logger
        failures = core.failures
        metrics.observe(MetricName.auditUnanchored, help: "How long an audit record has waited for a signed head.") {
            [service] in [MetricSample(Double(service.unanchoredMilliseconds) / 1000)]
        }
        metrics.observe(MetricName.auditUnexported, help: "Age of the moment up to which audit records are exported.") {
            [service] in core.placements.all.compactMap { Self.unexportedTime(of: $0.name, by: service.exports) }
        }
        metrics.observe(MetricName.auditIndexBacklog, help: "Audit records that wait for the search index.") {
            [service] in service.indexBacklog.map { [MetricSample(Double($0))] } ?? []
        }
    }

    var exports: ExportProgress { service.exports }
    var partialExports: PartialExports { service.partialExports }

    /// Nil if no exporter has read the placement's records.
    private static func unexportedTime(of placement: PlacementName, by exports: ExportProgress) -> MetricSample? {
        guard let lag = exports.lag(of: placement.rawValue) else { return nil }
        let exporter = lag.isFollowed ? "following" : "periodic"
        return MetricSample(Double(lag.nanoseconds) / 1e9, ["placement": placement.rawValue, "exporter": exporter])
    }

    var handlers: [any NativeHandler] { [AuditHandler(service: service, node: node)] }

    func run() async {
        async let warning: Void = warnOfLongerMinimums()
        async let indexing: Void = service.keepIndexed()
        await anchorAndPrune()
        await warning
        await indexing
    }

    /// Says once for each placement and minimum that it overrides `--audit-retention-days`.
    private func warnOfLongerMinimums() async {
        guard let retention = schedule.retention else { return }
        var warned: [PlacementName: Int64] = [:]
        repeat {
            let minimums = service.minimums(longerThan: retention)
            for (name, minimum) in minimums where warned[name] != minimum {
                let lengths =
                    "\(AuditRetention.text(minimum)) overrides --audit-retention-days \(retention / Milliseconds.day)"
                logger.warning(
                    "the minimum audit retention of \(lengths): files are kept for longer",
                    metadata: [LogKey.placement: "\(name)"])
            }
            warned = minimums
        } while (try? await Task.sleep(for: .seconds(1))) != nil
    }

    private func anchorAndPrune() async {
        await service.run(schedule) { [self] error in
            if error.cause != nil, !Task.isCancelled { failures.report(error, during: "audit anchoring") }
            // What no election mends is an error, logged once a minute.
            let lasts = [.corruption, .internalError, .invalidKeyState].contains(error.code) && !Task.isCancelled
            logger.log(
                level: lasts && told.withLock { $0.admits(error.code) } ? .error : .debug,
                "the audit log could not be anchored or pruned", metadata: [LogKey.errorReason: "\(error)"])
        }
    }
}

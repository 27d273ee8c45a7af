import Addressing
import Compliance
import ComplianceOperations
import Glibc
import KeyCrypto
import KeyModel
import KeyOperations
import Logging
import NodeEndpoints
import Peering
import ProgramSupport
import Raft
import Sealing
import SecretOperations
import ServiceCore
import Telemetry
import Topology
import UnaryGRPC
import Verification

extension MetricName {
    /// Subjects of each continuous check that depart from what was declared.
    static let departures = "claviger_compliance_departures"
    /// Behaviour that was new for a principal, by signal.
    static let anomalySignals = "claviger_anomaly_signals_total"
    /// Principals whose score flags them now.
    static let flaggedPrincipals = "claviger_anomaly_flagged_principals"
    /// Audit records that came too fast to be scored.
    static let unscoredRecords = "claviger_anomaly_skipped_records_total"
}

/// A node's reports, continuous checks and anomaly scoring, with their metrics and log lines.
struct NodeCompliance: Sendable {

    private static let learningVariable = "CLAVIGER_ANOMALY_LEARNING"

    private let reports: ReportService
    private let receipts: ReceiptService
    /// It is here because it signs receipts with the keys of reports.
    private let secrets: SecretHandler
    private let monitor: ComplianceMonitor
    private let anomalies: AnomalyDetector
    /// Between two passes of the checks. A window of the scorer has several, since they bring it the usage rows.
    private let pause: Duration

    init(
        _ settings: NodeSettings, on resources: NodeResources, core: NodeCore, lifecycle: LifecycleService,
        keyring: Keyring, metrics: MetricsRegistry, logger: Logger
    ) throws {
        let timing = try Self.timing()
        pause = .milliseconds(timing.window / 4)
        let signingKey = try resources.nodeKeys.signingKey()
        let seals = SealSurvey(on: resources.network) { keyring.status.filter(\.isEnrolled).map(ReportedSeal.init) }
        reports = ReportService(
            core: core, signingKey: signingKey, clusterName: settings.topology.clusterName, seals: seals)
        receipts = ReceiptService(
            core: core, lifecycle: lifecycle, signingKey: signingKey, clusterName: settings.topology.clusterName)
        let secretService = SecretService(core: core)
        let signer = SecretReceiptSigner(
            service: secretService, signingKey: signingKey, clusterName: settings.topology.clusterName)
        secrets = SecretHandler(service: secretService, signer: signer, wallClock: core.wallClock)
        let counters = AnomalyScorer.Signal.allCases.map { signal in
            let help = "Behaviour that was new for a principal."
            return (signal, metrics.counter(MetricName.anomalySignals, help: help, labels: ["signal": signal.rawValue]))
        }
        anomalies = AnomalyDetector(core: core, timing: timing) { event in
            for (signal, counter) in counters where event.verdict.raised.contains(signal) { counter.add() }
            Self.log(event, to: logger)
        }
        monitor = ComplianceMonitor(core: core, anomalies: anomalies) { Self.log($0, to: logger) }
        register(in: metrics, for: core.placements)
    }

    var handlers: [any NativeHandler] { [ReportHandler(reports: reports, receipts: receipts), secrets] }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await reports.expireReports() }
            group.addTask { await monitor.run(every: pause) }
            group.addTask { await anomalies.run() }
        }
    }

    /// The continuous checks that fail in the placement.
    func departures(of placement: PlacementName) -> [NodeFacts.Departure] {
        let counts = monitor.departures(of: placement)
        return Check.continuous.compactMap { check in
            counts[check].map { NodeFacts.Departure(check: check.rawValue, meaning: check.meaning, count: $0) }
        }
    }

    /// How many principals this node flags in the placement.
    func flaggedCount(in placement: PlacementName) -> Int { anomalies.flaggedCount(in: placement) }

    private static func timing() throws -> AnomalyScorer.Timing {
        guard let text = getenv(learningVariable).map({ String(cString: $0) }), !text.isEmpty else { return .init() }
        guard let period = try? DurationParser.milliseconds(text), (5000...90 * Milliseconds.day).contains(period)
        else {
            throw NodeFailure("\(learningVariable) must be a duration from 5s to 90d, such as 12h")
        }
        return AnomalyScorer.Timing(learning: period)
    }

    private func register(in metrics: MetricsRegistry, for placements: PlacementTable) {
        metrics.observe(MetricName.departures, help: "Subjects that depart from what was declared, by check.") {
            placements.all.flatMap { runtime in
                let counts = monitor.departures(of: runtime.name)
                return Check.continuous.map {
                    MetricSample(Double(counts[$0] ?? 0), ["group": "\(runtime.group.rawValue)", "check": $0.rawValue])
                }
            }
        }
        metrics.observe(MetricName.flaggedPrincipals, help: "Principals that are flagged at this node.") {
            placements.all.map {
                MetricSample(Double(anomalies.flaggedCount(in: $0.name)), ["group": "\($0.group.rawValue)"])
            }
        }
        metrics.observe(MetricName.unscoredRecords, help: "Audit records that were not scored.", isCounter: true) {
            [MetricSample(Double(anomalies.skippedRecords))]
        }
    }

    private static func log(_ change: ComplianceMonitor.Change, to logger: Logger) {
        var metadata: Logger.Metadata = [LogKey.placement: "\(change.placement)", "check": "\(change.check.rawValue)"]
        guard change.count > 0 else { return logger.notice("compliance check passes again", metadata: metadata) }
        metadata[LogKey.count] = "\(change.count)"
        metadata[LogKey.errorReason] = "\(change.check.meaning): \(change.examples.joined(separator: ", "))"
        logger.warning("compliance check fails", metadata: metadata)
    }

    private static func log(_ event: AnomalyDetector.Event, to logger: Logger) {
        let isFlagged = event.verdict.flaggedUntil != nil
        logger.log(
            level: isFlagged ? .warning : .notice, isFlagged ? "principal flagged" : "new behaviour of a principal",
            metadata: [
                LogKey.placement: "\(event.placement)", "principal": "\(event.principal)",
                "signals": "\(event.verdict.signals.map(\.rawValue).joined(separator: ","))",
                "score": "\(event.verdict.score)",
            ])
    }
}

extension ReportedSeal {
    fileprivate init(_ status: SealStatus) {
        self.init(
            name: status.name, kind: status.kindName, key: status.key?.name ?? "",
            endpoint: status.key?.endpoint ?? "", jurisdictions: status.key?.jurisdictions ?? [])
    }
}

import AuditOperations
import DrillOperations
import KeyCrypto
import Logging
import NodeEndpoints
import ServiceCore
import Serving
import Telemetry
import Topology
import Transport

extension MetricName {
    /// How much longer the node is silent for a hard drill.
    static let silenceRemaining = "claviger_silence_remaining_seconds"
}

/// A node's part in hard drills, with its metric and log lines.
struct NodeDrills: Sendable {
    let service: SilenceService
    let handler: DrillHandler

    init(
        _ settings: NodeSettings, on resources: NodeResources, core: NodeCore, audit: AuditService,
        isServing: @escaping @Sendable () -> Bool, metrics: MetricsRegistry, logger: Logger
    ) throws {
        let silence = resources.silence
        service = SilenceService(core: core, silence: silence, audit: audit, isServing: isServing) { isSilent in
            logger.notice(isSilent ? "falling silent for a drill" : "the silence is over")
        }
        let signer = DrillReportSigner(
            core: core, signingKey: try resources.nodeKeys.signingKey(), clusterName: settings.topology.clusterName)
        handler = DrillHandler(silence: service, signer: signer)
        metrics.observe(MetricName.silenceRemaining, help: "How much longer the node is silent for a hard drill.") {
            [MetricSample(silence.remaining / .seconds(1))]
        }
    }
}

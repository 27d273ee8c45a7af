import KeyOperations
import Logging
import NodeEndpoints
import Telemetry
import UnaryGRPC

final class NodeAudit: Sendable {
    static let operations: [String] = []

    init(
        _ settings: NodeSettings, on resources: NodeResources, keys: KeyService, metrics: MetricsRegistry,
        logger: Logger
    ) throws {}

    func services(_ metrics: OperationMetrics) -> [any UnaryService] { [] }

    func run() async {}
}

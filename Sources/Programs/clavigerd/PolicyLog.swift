import AccessOperations
import Cluster
import KeyModel
import KeyReplication
import Logging
import NodeEndpoints
import ServiceCore
import Telemetry

/// Says in the log which stored policies probably do not mean what their writers did: after a start, and when one is
/// stored.
struct PolicyLog: Sendable {
    let core: NodeCore
    let logger: Logger

    /// Looks until cancelled.
    func run() async {
        async let placements: Void = core.controlEach(pause: .seconds(1)) { runtime, _ in
            let name = runtime.name.rawValue
            var watch = PolicyWatch()
            return {
                tell(watch.look(at: runtime.view.policies.policies, of: name), of: name)
                return .settled
            }
        }
        var watch = PolicyWatch()
        await core.cluster.watchDirectory().run(pause: .seconds(1)) { _ in
            tell(watch.look(at: core.directory.policies.policies, of: ""), of: "")
            return .settled
        }
        await placements
    }

    /// The placement is empty for policies of the federation.
    private func tell(_ findings: [PolicyWatch.Finding], of placement: String) {
        for finding in findings {
            var metadata: Logger.Metadata = [
                LogKey.policy: "\(finding.policy)", LogKey.errorReason: "\(finding.warning)",
            ]
            if !placement.isEmpty { metadata[LogKey.placement] = "\(placement)" }
            logger.warning("a stored policy may not do what its author intended", metadata: metadata)
        }
    }
}

import ClientAPI
import KeyModel
package import KeyOperations
package import UnaryGRPC

/// Refuses a service's calls at a node whose history may have been abandoned: one that knows that it is fenced, or
/// whose caller knows a later incarnation of it. Clients go on to another node.
package struct FenceGate: UnaryService {
    /// What an operator needs in order to see a fenced node, and to go on from its stores.
    private static let openMethods = [
        FederationMethod.nodeStatus, FederationMethod.inventory, RecoveryMethod.recover.path,
    ]

    private let service: any UnaryService
    private let fence: NodeFence

    package init(_ service: any UnaryService, fence: NodeFence) {
        self.service = service
        self.fence = fence
    }

    package var methods: [String] { service.methods }

    package func prepare(_ loop: UnaryLoop) { service.prepare(loop) }

    package func handle(_ call: UnaryCall) {
        let outdated = call.knownIncarnation.flatMap { fence.refusal(byLineage: $0.lineage, incarnation: $0.number) }
        guard let refusal = fence.refusal ?? outdated, !Self.openMethods.contains(call.method) else {
            return service.handle(call)
        }
        var status = refusal.grpcStatus
        status.wasProcessed = false
        call.fail(status)
    }
}

import KeyOperations
import NodeEndpoints
import UnaryGRPC

/// The parts of a node that make and restore backups, and recover groups.
struct NodeBackups: Sendable {
    private let federation: FederationService
    private let backups: BackupService
    private let restores: RestoreService
    private let recovery: RecoveryService

    init(on resources: NodeResources, federation: FederationService) {
        self.federation = federation
        backups = BackupService(service: federation.service)
        restores = RestoreService(service: federation.service, keys: resources.nodeKeys)
        recovery = RecoveryService(federation: federation)
    }

    func services(_ metrics: OperationMetrics) -> [any UnaryService] {
        let handler = BackupHandler(
            service: federation.service, backups: backups, restores: restores, recovery: recovery, metrics: metrics)
        return [AsyncUnaryAdapter(handler, limit: 16)]
    }

    /// Works until cancelled.
    func run() async {
        async let restoring: Void = restores.run()
        await backups.run()
        await restoring
    }
}

import KeyOperations
import NodeEndpoints
import UnaryGRPC

/// The parts of a node that make and restore backups, and recover groups.
struct NodeBackups: Sendable {
    private let federation: FederationService
    private let admission: CertificateAdmission
    private let backups: BackupService
    private let restores: RestoreService
    private let recovery: RecoveryService

    init(_ settings: NodeSettings, on resources: NodeResources, federation: FederationService) {
        self.federation = federation
        admission = resources.admission
        backups = BackupService(
            service: federation.service, federation: FederationBackup(federation: federation, file: settings.topology))
        restores = RestoreService(federation: federation, keys: resources.nodeKeys)
        recovery = RecoveryService(federation: federation)
    }

    static var operations: [String] {
        BackupHandler.operations + RestoreHandler.operations + RecoveryHandler.operations
    }

    func services(_ metrics: OperationMetrics) -> [any UnaryService] {
        let keys = federation.service
        return [
            AsyncUnaryAdapter(BackupHandler(service: keys, backups: backups, metrics: metrics), limit: 16),
            AsyncUnaryAdapter(
                RestoreHandler(service: keys, restores: restores, admission: admission, metrics: metrics), limit: 16),
            AsyncUnaryAdapter(RecoveryHandler(recovery: recovery, metrics: metrics), limit: 16),
        ]
    }

    /// Works until cancelled.
    func run() async {
        async let restoring: Void = restores.run()
        await backups.run()
        await restoring
    }
}

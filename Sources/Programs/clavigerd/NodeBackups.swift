import FederationOperations
import NodeEndpoints
import RecoveryOperations
import RemnantOperations
import ServiceCore
import Serving
import UnaryGRPC

/// The parts of a node that make and restore backups, and recover groups.
struct NodeBackups: Sendable {
    private let federation: FederationService
    private let admission: CertificateAdmission
    private let backups: BackupService
    private let restores: RestoreService
    private let recovery: RecoveryService

    init(_ settings: NodeSettings, on resources: NodeResources, federation: FederationService, remnants: RemnantKeeper)
    {
        self.federation = federation
        admission = resources.admission
        backups = BackupService(
            core: federation.core, federation: FederationBackup(federation: federation, file: settings.topology))
        restores = RestoreService(federation: federation, keys: resources.nodeKeys, remnants: remnants)
        recovery = RecoveryService(federation: federation)
    }

    var handlers: [any NativeHandler] {
        let core = federation.core
        return [
            BackupHandler(backups: backups, custodians: CustodianService(core: core), node: core.node),
            RestoreHandler(restores: restores, admission: admission, node: core.node),
            MergeHandler(restores: restores, node: core.node),
            RecoveryHandler(recovery: recovery), HistoryHandler(histories: HistoryService(core: core)),
        ]
    }

    /// Works until cancelled.
    func run() async {
        async let restoring: Void = restores.run()
        await backups.run()
        await restoring
    }
}

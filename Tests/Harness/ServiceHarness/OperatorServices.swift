package import FederationOperations
import KeyCrypto
package import RecoveryOperations
import ServiceCore
import Topology

/// The services with which operators run the federation and back it up, at one node. They keep their sessions, so a
/// test makes them once.
package struct OperatorServices: Sendable {
    package let federation: FederationService
    package let backups: BackupService
    package let restores: RestoreService

    package init(_ node: FederationNode) throws {
        federation = FederationService(
            core: node.core, controller: node.directoryController, network: node.network,
            hints: LeaderHints(core: node.core, network: node.network), startDrain: {}, isDraining: { false },
            isolation: NodeIsolation(handOver: { true }, takeUp: {}))
        backups = BackupService(
            core: node.core, federation: FederationBackup(federation: federation, file: try Self.topology()))
        let seal = try DevFileSeal(path: node.secrets + "/dev-seal.key", isProduction: false)
        restores = RestoreService(
            federation: federation, keys: try NodeKeys(directory: node.secrets, seal: seal), remnants: node.remnants)
    }

    private static func topology() throws -> FederationTopology {
        let text = """
            cluster: {name: one}
            trustDomain: claviger.local
            operators: [\(Federation.operatorID)]
            regions:
              a: {cloud: aws, jurisdictions: [EU]}
              b: {cloud: gcp, jurisdictions: [EU]}
              c: {cloud: azure, jurisdictions: [EU]}
            nodes:
              - {name: a, number: 1, region: a, host: 127.0.0.1, peerPort: 1, apiPort: 2, metricsPort: 3}
              - {name: b, number: 2, region: b, host: 127.0.0.1, peerPort: 4, apiPort: 5, metricsPort: 6}
              - {name: c, number: 3, region: c, host: 127.0.0.1, peerPort: 7, apiPort: 8, metricsPort: 9}
            placements:
              eu: {jurisdictions: [EU]}
            """
        return try FederationTopology.parse(text, source: "topology")
    }
}

import Audit
import Backup
import Cluster
import Glibc
import Identity
import KeyCrypto
import KeyModel
import KeyReplication
import Logging
import NodeEndpoints
import Peering
import Raft
import Sealing
import ServiceCore
import Serving
import Storage
import Telemetry
import Topology
import Transport

/// What a node opens at its start: its secrets, its store and audit log, the network, and the groups found on disk.
struct NodeResources {
    let identity: StoreIdentity
    let nodeKeys: NodeKeys
    let epochs: EpochStore
    let remnants: RemnantStore
    let audit: AuditLog
    let changes: ChangeAuditor
    let admission: CertificateAdmission
    let network: TLSPeerNetwork
    let cluster: ClusterNode
    let fence: NodeFence
    let directory = DirectoryView()
    let placements = PlacementTable()
    /// A hard drill puts all connections of the node under it.
    let silence = Silence()

    init(
        _ settings: NodeSettings, _ material: IdentityMaterial, seal: Keyring, metrics: MetricsRegistry, logger: Logger
    ) throws {
        let store = try Node.store(settings, seal: seal)
        guard let identity = store.identity else { throw NodeFailure("the store has no identity") }
        self.identity = identity
        nodeKeys = try NodeSecrets.open(seal) { () throws(CryptoError) in
            try NodeKeys(directory: settings.secretsPath, seal: seal)
        }
        epochs = try NodeSecrets.open(seal) { () throws(CryptoError) in
            try EpochStore(
                directory: settings.secretsPath, cluster: settings.topology.clusterID,
                replica: identity.replica.rawValue, seal: seal)
        }
        remnants = try RemnantStore(data: settings.data, cluster: settings.topology.clusterID, seal: seal)
        let configuration = AuditConfiguration(
            directory: settings.auditPath, node: settings.node.name, region: settings.node.region)
        audit = try AuditLog(configuration, metrics: metrics)
        changes = ChangeAuditor(audit: audit, configuration: configuration) { [directory] in
            directory.state.cluster?.provenance
        }
        admission = try CertificateAdmission(material, regions: settings.topology.regions.map(KeyModel.Region.init)) {
            [directory] in directory.state
        }
        network = try Node.network(
            settings, identity: identity, credentials: TLSCredentials(material, admission.peers),
            sealingKey: nodeKeys.publicKey, silence: silence, logger: logger)

        // The groups on disk get their state machines here; the views are what the use cases read.
        let directory = directory
        let changes = changes
        var views: [(GroupID, PlacementName, KeyView, ChangedRows)] = []
        cluster = try ClusterNode(
            configuration: try Node.shard(settings, replica: identity.replica), store: store, volume: store.volume,
            network: network,
            machineFor: { stored throws(ClusterError) in
                if stored.group == GroupID.directory { return (DirectoryReplica(view: directory), []) }
                guard let name = try? PlacementName(String(decoding: stored.label, as: UTF8.self)) else {
                    throw ClusterError.refused("group \(stored.group.rawValue) belongs to no placement")
                }
                let view = KeyView()
                let changed = ChangedRows()
                views.append((stored.group, name, view, changed))
                let observer = changes.observer(of: stored.group, placement: name.rawValue)
                return (TrackedReplica(KeyReplica(view: view, observer: observer), noting: changed), [])
            },
            observer: { Node.log($0, to: logger) },
            fatal: { error in
                ProcessLog.exit(70, after: "clavigerd: \(error); exiting immediately\n")
            })
        fence = NodeFence(node: settings.node.name, cluster: cluster, directory: directory)
        for (group, name, view, changed) in views {
            if let status = cluster.publishedStatus(of: group) {
                placements.insert(
                    PlacementRuntime(name: name, group: group, view: view, status: status, changedRows: changed))
            }
        }
    }

    /// What the services on these resources share.
    func serviceCore(_ settings: NodeSettings, logger: Logger) throws -> NodeCore {
        NodeCore(
            node: settings.node.name, region: KeyModel.Region(settings.region),
            clusterID: settings.topology.clusterID, cluster: cluster, placements: placements, directory: directory,
            materials: try KeyUnwrapper(cluster: settings.topology.clusterID, epochs: epochs), audit: audit,
            changes: changes, failures: FailureLog(logger: logger), nameResolvers: Node.keyNameResolvers,
            random: { try SystemRandom().bytes($0) }, wallClock: Node.wallClock)
    }
}

extension KeyModel.Region {
    init(_ region: FederationTopology.Region) {
        self.init(name: region.name, cloud: region.cloud, jurisdictions: region.jurisdictions)
    }
}

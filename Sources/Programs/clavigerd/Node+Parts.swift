import Cluster
import Glibc
import Logging
import Peering
import ProgramSupport
import Raft
import Sealing
import Storage
import Telemetry
import Topology
import Transport
import Wire

/// How each part is made from the settings.
extension Node {
    /// Opens the store; an empty one is made this node's, under the incarnation that the directory gave it if it lost a
    /// disk.
    static func store(_ settings: NodeSettings, seal: Keyring) throws -> RocksDBStore {
        var store = try openStore(settings)
        let rejoin = try RejoinIdentity.read(settings)
        if let identity = store.identity {
            guard identity.cluster == settings.topology.clusterID, identity.node == settings.node.number else {
                throw NodeFailure("the store in \(settings.storePath) belongs to another federation or node")
            }
            if let rejoin, try rejoin.keeps(store, of: identity) {
                try rejoin.takeOver(store, of: identity, settings, seal: seal)
                store.close()
                try RejoinIdentity.discard(settings)
                return try openStore(settings)
            }
            guard let rejoin, try rejoin.mayReplace(store, of: identity) else {
                try RejoinIdentity.discard(settings)
                return store
            }
            store.close()
            try RejoinIdentity.removeStore(settings)
            store = try openStore(settings)
        }
        try RejoinIdentity.clearEpochKeys(settings, isRejoining: rejoin != nil)
        let given = rejoin ?? RejoinIdentity(incarnation: 1, store: RejoinIdentity.freshStore())
        try store.initialize(
            StoreIdentity(
                cluster: settings.topology.clusterID, node: settings.node.number, incarnation: given.incarnation,
                store: given.store))
        try RejoinIdentity.discard(settings)
        return store
    }

    private static func openStore(_ settings: NodeSettings) throws -> RocksDBStore {
        var options = RocksDBStoreOptions()
        if let tables = settings.descriptors.tables { options.settings = "max_open_files=\(tables)" }
        do throws(StorageError) {
            return try RocksDBStore(path: settings.storePath, options: options)
        } catch {
            if case .lostAcknowledged = error {
                throw NodeFailure("\(error). This node must not vote again with this store: \(settings.recovery)")
            }
            throw error
        }
    }

    static func network(
        _ settings: NodeSettings, identity: StoreIdentity, credentials: TLSCredentials, sealingKey: [UInt8],
        silence: Silence, logger: Logger
    ) throws -> TLSPeerNetwork {
        let node = settings.node
        let hello = PeerHello(
            cluster: identity.cluster, replica: identity.replica, store: identity.store, node: node.name,
            region: node.region, sealingKey: sealingKey)
        return try TLSPeerNetwork(
            configuration: PeeringConfiguration(
                trustDomain: settings.topology.trustDomain, hello: hello, host: node.listen ?? node.host,
                port: Int(node.listenPorts?.peer ?? node.peerPort)),
            identity: TLSIdentity(credentials), peers: settings.peers, silence: silence, logger: logger)
    }

    static func shard(_ settings: NodeSettings, replica: ReplicaID) throws -> ShardConfiguration {
        var generator = SystemRandomNumberGenerator()
        var configuration = ShardConfiguration(replica: replica, seed: generator.next(), session: generator.next())
        let timing = settings.topology.timing
        configuration.tick = UInt64(timing.tick / .nanoseconds(1))
        configuration.heartbeatTicks = timing.heartbeatTicks
        configuration.electionTicks = timing.electionTicks
        configuration.threads = settings.threads.shardThreads
        // Long enough for a caller's next write to arrive, and far less than any way between regions.
        configuration.commitDelay = 3_000_000
        return configuration
    }

    /// Who is in the directory at first: the topology's voters, and everybody else as learners.
    static func directoryMembership(_ topology: FederationTopology) -> Membership {
        let replica = { (node: FederationTopology.Node) in ReplicaID(node: node.number) }
        let voters = topology.nodes.filter { topology.directoryVoters.contains($0.name) }.map(replica)
        let learners = topology.nodes.filter { !topology.directoryVoters.contains($0.name) }.map(replica)
        return Membership(voters: voters.sorted(), learners: learners.sorted())
    }

    static func log(_ notice: ShardNotice, to logger: Logger) {
        switch notice {
        case .leaderChanged(let group, let term, let leader):
            logger.notice(
                "leader changed",
                metadata: [
                    LogKey.raftGroup: "\(group.rawValue)", LogKey.raftTerm: "\(term.rawValue)",
                    LogKey.peerID: "\(leader.node).\(leader.incarnation)",
                ])
        case .leaderDied(let group, let leader):
            logger.notice(
                "leader's process died",
                metadata: [LogKey.raftGroup: "\(group.rawValue)", LogKey.peerID: "\(leader.node)"])
        case .steppedAside(let group, let replica, let sync):
            logger.warning(
                "this node's disk is slow, so another node should lead",
                metadata: [
                    LogKey.raftGroup: "\(group.rawValue)", LogKey.peerID: "\(replica.node)",
                    LogKey.durationMilliseconds: "\(sync / 1_000_000)",
                ])
        case .snapshotInstalled(let group, let position):
            logger.notice(
                "snapshot installed",
                metadata: [LogKey.raftGroup: "\(group.rawValue)", LogKey.raftIndex: "\(position.index.rawValue)"])
        case .halted(let group, let reason):
            logger.critical(
                "group stopped", metadata: [LogKey.raftGroup: "\(group.rawValue)", LogKey.errorReason: "\(reason)"])
        case .quarantined(let group, let reason):
            logger.critical(
                "this node lost acknowledged state: keep its disk, and run `claviger recover`",
                metadata: [LogKey.raftGroup: "\(group.rawValue)", LogKey.errorReason: "\(reason)"])
        }
    }
}

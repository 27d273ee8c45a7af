import Cluster
package import KeyModel
import KeyReplication
package import Peering
import Raft
package import ServiceCore
import Synchronization

extension PeerService {
    /// Asks a node who leads the groups that it holds. The answer names groups and replicas, nothing inside them.
    package static let leaders = PeerService(rawValue: 18)
}

/// Who leads the groups that this node does not hold, as their holders say, so that every node can direct clients to
/// the leader. It also learns which of their non-voters can serve.
package final class LeaderHints: Sendable {
    private let core: NodeCore
    private let network: any PeerNetwork
    private let known = Mutex<[UInt64: UInt64]>([:])
    private let serving = Mutex<[UInt64: [UInt64]]>([:])
    private let trigger = Trigger()

    /// How long holders are asked once a second after a hint was read, a peer came or went, or the directory changed.
    private static let activeTime = Duration.seconds(15)

    package init(core: NodeCore, network: any PeerNetwork) {
        self.core = core
        self.network = network
        ServingNonVoters.serve(at: core)
        let cluster = core.cluster
        network.serve(.leaders) { _, _ in
            let statuses = cluster.publishedStatuses
            let leaders = statuses.flatMap { [$0.group.rawValue, $0.leader.rawValue] }
            return PeerBodyWriter(numbers: [UInt64(statuses.count)] + leaders).bytes
        }
    }

    /// The replica that leads the group, zero when nobody has said.
    package func leader(of group: UInt64) -> UInt64 {
        trigger.fire()
        return known.withLock { $0[group] ?? 0 }
    }

    /// The non-voters of the group that have the epoch keys in use; none when nobody has said.
    func servingNonVoters(of group: UInt64) -> [UInt64] { serving.withLock { $0[group] ?? [] } }

    /// Keeps the hints up to date until cancelled: once a second while they are used or may change, else every 10.
    package func run() async {
        var activeUntil = ContinuousClock.now + Self.activeTime
        let trigger = core.cluster.watchDirectory(trigger, andPeers: true)
        await trigger.run(pause: .seconds(1), resync: .seconds(10)) { hasFired in
            if hasFired { activeUntil = .now + Self.activeTime }
            let foreign = core.directory.state.groups.filter { core.placements[$0.placement] == nil }
            await ask(about: foreign)
            for group in foreign where !group.nonVoters.isEmpty && !Task.isCancelled {
                guard let replicas = await ServingNonVoters.ask(about: group, from: core) else { continue }
                serving.withLock { $0[group.id] = replicas }
            }
            return !foreign.isEmpty && .now < activeUntil ? .soon : .settled
        }
    }

    /// Asks one reachable holder of each group.
    private func ask(about groups: [DirectoryGroup]) async {
        var asked: Set<UInt64> = []
        for group in groups {
            guard let holder = group.holders.first(where: { network.isConnected(to: ReplicaID($0)) }),
                asked.insert(holder).inserted,
                let bytes = try? await network.call(.leaders, on: ReplicaID(holder), body: [1], timeout: .seconds(1)),
                let leaders = try? Self.decode(bytes)
            else { continue }
            known.withLock { known in for (group, leader) in leaders { known[group] = leader } }
        }
    }

    /// Reads a holder's answer.
    package static func decode(_ bytes: [UInt8]) throws(KMSError) -> [(group: UInt64, leader: UInt64)] {
        var reader = try PeerBodyReader(bytes)
        let count = try reader.number()
        guard count <= 4096 else { throw KMSError(.invalidRequest, "a call between nodes is malformed") }
        var leaders: [(group: UInt64, leader: UInt64)] = []
        for _ in 0..<count { leaders.append((try reader.number(), try reader.number())) }
        try reader.finish()
        return leaders
    }
}

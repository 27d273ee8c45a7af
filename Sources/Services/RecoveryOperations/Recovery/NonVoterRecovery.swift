import Cluster
import FederationOperations
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import Storage

/// Decides whether a recovery may take a non-voter's log. An epoch begins to wrap without the non-voters, so that log
/// can have moved every tenant key under an epoch key that only the lost voters had. The recovery would then replace
/// rows that another survivor can open with rows that nobody can.
///
/// The keys must be on this node's own disk. It asks the other survivors for them all the time, so it has every key
/// that one of them can hand over. A receipt would only say that a key was there once.
struct NonVoterRecovery {
    let runtime: PlacementRuntime
    let core: NodeCore

    /// Throws unless this node has every epoch key that its whole log needs. No option overrides that.
    func check(among survey: SurvivorSurvey) async throws(KMSError) {
        let view = runtime.view
        let group = runtime.group
        let stored = core.materials.epochs.list(of: runtime.name.rawValue).map(\.checkValue)
        let lacked = await core.cluster.inspect(group) { store -> [EpochNumber]? in
            guard let log = try? store.log(of: group) else { return nil }
            return try? view.epochsLacked(forRecoveryOf: log, stored: stored)
        }
        guard let lacked, view.damage == nil else {
            throw KMSError(
                .corruption,
                "node \(core.node) cannot read its replica of placement \(runtime.name): stop the node and keep its "
                    + "disk, to recover from another survivor")
        }
        guard let number = lacked.first else { return }
        throw KMSError(reason: .nonVoterLacksEpochKey, problem(lacking: number, survey))
    }

    private func problem(lacking number: EpochNumber, _ survey: SurvivorSurvey) -> String {
        let receipts = runtime.view.epoch(number)?.receipts ?? []
        let recorded = receipts.map(\.replica).filter { ReplicaID($0).node != core.cluster.replica.node }
        let owners = recorded.isEmpty ? survey.lost.map(\.replica.rawValue) : recorded
        let others = survey.survivors.dropFirst().filter { $0.log.last != .zero }
        let alternative =
            others.first.map {
                "stop node \(core.node), keep its disk and retry, which recovers from node \($0.node) and loses the "
                    + "writes after entry \($0.log.last.index.rawValue)"
            } ?? "set the disk of node \(core.node) aside and restore a backup"
        return "the non-voter \(core.node) has the most advanced log, but that log needs the key of epoch \(number), "
            + "which no survivor has given it: \(core.directory.state.adviceToBringBack(owners)), and retry; or "
            + alternative
    }
}

extension DirectoryState {
    /// How one of these replicas becomes a survivor. To start a node that was fenced since is not enough.
    func adviceToBringBack(_ replicas: [UInt64]) -> String {
        func names(of listed: [UInt64]) -> String {
            listed.compactMap { node(ReplicaID($0).node)?.name }.joined(separator: ", ")
        }
        let advice = "bring one of \(names(of: replicas)) back"
        let fenced = replicas.filter { isFenced(replica: $0) }
        guard !fenced.isEmpty else { return advice }
        return advice + " (fenced: \(names(of: fenced)); start such a node with its old disk, and let it rejoin)"
    }
}

package import Administration
package import ClientAPI
import KeyModel
import Verification

/// Chooses the node that is asked first for a recovery's plan, and refuses a recovery that would lose what another
/// node still has.
package struct SurvivorChoice {
    package let first: String

    private let isDirectory: Bool
    private let replicas: [Replica]

    /// - Parameter placement: nil for the directory.
    package init(for placement: String?, in survey: FederationSurvey) throws {
        var group: UInt64? = FederationSurvey.directoryGroup
        var adoption: String?
        if let placement {
            group = survey.placement(named: placement)?.group
            let forgotten = survey.replicas(named: placement).first { $0.status.id != group }
            adoption = forgotten.map {
                "node \($0.node) has a replica that the directory has forgotten: run `claviger recover`, or "
                    + "`claviger placement adopt`"
            }
        }
        guard let group else { throw CommandFailure(adoption ?? "there is no placement '\(placement ?? "")'") }
        isDirectory = placement == nil
        replicas = survey.federation.nodes.compactMap { Replica(of: group, at: $0.name, in: survey) }
        let unfenced = replicas.filter { !$0.isNodeFenced }
        // An older replica of a placement may not know the holder of a later one.
        guard let chosen = isDirectory ? unfenced.first : unfenced.max(by: { $0.end < $1.end }) else {
            try Self.refuse(for: replicas.max { $0.end < $1.end })
            throw CommandFailure(adoption ?? "no node that answers has any of its data left: see `claviger recover`")
        }
        if !isDirectory { try Self.refuseEarlierHistory(than: chosen, among: replicas) }
        first = chosen.node
    }

    /// Throws if the plan gives up a node that answers, or if a fenced node has more of a placement than its survivor.
    package func check(_ plan: Claviger_V1_RecoverResponse) throws {
        let holders = replicas.filter { !$0.isNodeFenced }.map(\.node)
        // The survivor may be the one that is cut off.
        if let alive = plan.unheard(among: holders) {
            throw CommandFailure(
                "node \(alive) is not lost: it answers this command, although the survivors cannot reach it")
        }
        guard let best = plan.survivors.first, !isDirectory else { return }
        let end = HistoryPosition(generation: 0, term: best.lastTerm, index: best.lastIndex)
        let ahead = replicas.filter { $0.isNodeFenced && $0.end > end }
        try Self.refuse(for: ahead.max { $0.end < $1.end })
    }

    /// Throws if holders that missed a recovery are in service. Each history may have keys that the other lacks.
    private static func refuseEarlierHistory(than kept: Replica, among replicas: [Replica]) throws {
        let earlier = replicas.filter { $0.isLed && $0.end.term < kept.end.term }.map(\.node).joined(separator: ", ")
        guard kept.isKept, !earlier.isEmpty else { return }
        throw CommandFailure(
            "node \(kept.node) keeps a later history than the one in service at \(earlier), and each may have keys "
                + "that the other lacks. From feature level 6 on, `claviger recover` keeps the keys of both. To "
                + "continue the later one, back up the placement, stop \(earlier), and retry this command. To give it "
                + "up, rejoin \(kept.node) with an empty disk. \(DiskAdvice.salvageFirst)")
    }

    /// Throws if a fenced node has more of the group than any other.
    private static func refuse(for fenced: Replica?) throws {
        guard let fenced else { return }
        throw CommandFailure(
            "node \(fenced.node) is fenced, and has the most recent data, up to entry \(fenced.end.index) of term "
                + "\(fenced.end.term): run `claviger recover`, or run `claviger node rejoin \(fenced.node) "
                + "--keep-stores` and retry this command, or stop that node to give up its writes")
    }
}

extension Claviger_V1_RecoverResponse {
    /// One of these nodes, whose replicas answer the command, that the plan gives up because its survivor did not hear
    /// it. A node that is back with a new disk may be a survivor, while only its former disk is lost.
    func unheard(among running: [String]) -> String? {
        let heard = survivors.map(\.node).filter(returned.contains)
        return lost.first { running.contains($0) && !heard.contains($0) }
    }
}

/// What one node that answers has of a group.
private struct Replica {
    let node: String
    let end: HistoryPosition
    let isNodeFenced: Bool
    /// Whether it has stopped and waits for a recovery.
    let isKept: Bool
    /// Whether it runs and knows a leader.
    let isLed: Bool

    init?(of group: UInt64, at node: String, in survey: FederationSurvey) {
        guard let status = survey.answer(of: node)?.status,
            let replica = status.groups.first(where: { $0.id == group && $0.applied > 0 }),
            status.fence.isEmpty || NodeFacts.Standing.fenced(status.fence).mayReturnWithStores
        else { return nil }
        self.node = node
        end = HistoryPosition(generation: 0, term: replica.lastTerm, index: replica.lastIndex)
        isNodeFenced = !status.fence.isEmpty
        isKept = replica.isFenced
        isLed = replica.stopped.isEmpty && !replica.leader.isEmpty
    }
}

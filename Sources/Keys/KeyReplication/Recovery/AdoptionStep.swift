package import KeyModel
import Raft

/// What the directory takes over from a replica. It has no voters if the directory has forgotten nothing.
package struct AdoptionPlan: Hashable, Sendable {
    package var voters: [String] = []
    package var nonVoters: [String] = []
    package var warnings: [String] = []
    package var isDone = false

    package init() {}
}

/// What a node tells a recovered directory that may have lost the placement of its replica, or a move of it.
package enum AdoptionStep: Hashable, Sendable {
    case nothingForgotten
    case adopt(GroupAdoption, AdoptionPlan)

    /// Throws if the forgotten placement does not fit into the topology any more.
    package static func next(given evidence: NodeEvidence) throws(KMSError) -> NextStep<AdoptionStep> {
        if let inquiry = try evidence.confirmationOfOwnDirectory() { return .inquire(inquiry) }
        guard let placement = evidence.placement, let adoption = evidence.adoption else {
            return .take(.nothingForgotten)
        }
        var plan = try plan(adoption, of: placement, in: evidence.directory)
        if let displaced = evidence.directory.group(adoption.displaced) {
            if let inquiry = try checkNeverWorked(displaced, evidence) { return .inquire(inquiry) }
            plan.warnings.append(
                "the placement that was created again as \(placement.name) never worked, and is dropped")
        }
        return .take(.adopt(adoption, plan))
    }

    private static func plan(
        _ adoption: GroupAdoption, of placement: NodeEvidence.HeldPlacement, in state: DirectoryState
    )
        throws(KMSError) -> AdoptionPlan
    {
        var plan = AdoptionPlan()
        plan.voters = adoption.group.nodes.compactMap { state.node($0)?.name }
        plan.nonVoters = adoption.group.nonVoterNodes.compactMap { state.node($0)?.name }
        guard !plan.voters.isEmpty else {
            throw KMSError(
                reason: .adoptionRefused, "no voter of placement \(placement.name) is in the topology: add them first")
        }
        for holder in placement.view.holders {
            let entry = state.node(ReplicaID(holder.replica).node)
            if let entry, entry.name != holder.node {
                throw KMSError(
                    reason: .adoptionRefused,
                    "the number of the holder \(holder.node) belongs to node \(entry.name) now: restore a backup")
            }
            if entry?.isRemoved ?? true {
                plan.warnings.append("\(holder.node) is left out: it is not in the topology")
            }
        }
        return plan
    }

    private static func checkNeverWorked(_ group: DirectoryGroup, _ evidence: NodeEvidence) throws(KMSError) -> Inquiry?
    {
        let others = evidence.directory.nodes.filter { group.involves($0.number) && $0.number != evidence.replica.node }
        if let inquiry = evidence.question(to: others.map { ReplicaID($0.replica) }, about: GroupID(group.id)) {
            return inquiry
        }
        let problem = "placement \(group.placement) was created again"
        let logs = others.compactMap { evidence.answer(of: ReplicaID($0.replica)).log }
        guard logs.allSatisfy({ $0.last == .zero }) else {
            throw KMSError(
                reason: .adoptionRefused, "\(problem), and has begun to work: remove it from the topology first")
        }
        if let silent = others.first(where: { evidence.answer(of: ReplicaID($0.replica)) == .silent }) {
            throw KMSError(
                reason: .adoptionRefused, "\(problem), and node \(silent.name) may have keys of it: start that node")
        }
        return nil
    }
}

extension NodeEvidence {
    /// What the directory here has forgotten of the node's replica, or nil.
    var adoption: GroupAdoption? {
        guard let view = placement?.view, let record = view.placement, let log = own?.log else { return nil }
        return directory.adoption(
            ofGroup: group.rawValue, record: record, holders: view.holders, former: view.lifecycle.formerHolders,
            lastTerm: log.last.term.rawValue)
    }

    /// As `confirmationOfDirectory`, with a refusal of its own for a replica of the directory that has halted.
    func confirmationOfOwnDirectory() throws(KMSError) -> Inquiry? {
        guard !isDirectoryHalted else {
            throw KMSError(reason: .directoryHalted(node: node), "the directory has halted at node \(node)")
        }
        return try confirmationOfDirectory()
    }
}

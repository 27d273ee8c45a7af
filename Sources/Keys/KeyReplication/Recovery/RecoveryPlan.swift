package import KeyModel
import Raft
import Sovereignty
import TimeFormats

/// What is left of a group that has lost its majority, as one survivor sees it. Times are milliseconds since 1970.
package struct RecoveryPlan: Sendable {
    package let group: UInt64
    package let survey: SurvivorSurvey
    /// Every write that was acknowledged before this time is here; zero if not known.
    package var confirmedAt: Int64 = 0
    /// What approvers sign; empty where the placement has none.
    package var request = ""
    package var required: UInt32 = 0
    package var approvedBy: [String] = []
    /// Where this replica knows that backups or their shares were written, the latest last.
    package var backupLocations: [String] = []
    /// Of the directory: the subjects that are revoked here, and the date of the last command.
    package var revoked: [String] = []
    package var lastCommandAt: Int64 = 0
    /// The trail and the branches that this node has applied.
    package var history = KnownHistory()
    /// Sentences for the operator.
    package var warnings: [String] = []
    /// Other placements that have no majority without the lost nodes, and may need their disks.
    package var placementsInNeed: [String] = []
    /// Lost nodes that are back already, as their next incarnation.
    package var returned: [String] = []
    /// Set in two regions. One of them may have worked alone for any time, so no export proves that all of its
    /// revocations are known.
    package private(set) var mustHold = false
    package var isDone = false

    package var survivors: [(node: String, log: LogReport)] { survey.survivors }
    /// The survivor with the most advanced log: it has all that any of them knows to be committed.
    package var best: (node: String, log: LogReport) { survey.survivors[0] }
    /// Voters and non-voters that do not answer.
    package var lost: [String] { survey.lost.map(\.node) }

    /// The survey must have a survivor.
    init(_ survey: SurvivorSurvey, _ evidence: NodeEvidence) {
        group = evidence.group.rawValue
        self.survey = survey
        confirmedAt = evidence.own?.sinceQuorum.map { evidence.date - Int64($0 / .milliseconds(1)) } ?? 0
        warnings = survey.silentLearners.map { node in
            "node \(node) does not answer; if it has entries that the survivors lack, start it first. Otherwise, when "
                + "it returns, it is fenced, or its replica loses those entries or halts"
        }
        warnings += survey.passedOver.map { node in
            "an interrupted recovery goes on, although node \(node) has a longer log: that node keeps it as a remnant, "
                + "which `claviger recover` merges"
        }
        if evidence.fence != nil {
            warnings.append(
                "receipts may omit a disk that became a holder after node \(evidence.node) was fenced: once every "
                    + "placement is recovered, destroy the unused disks of all nodes")
        }
        if let row = evidence.row, row.regionMode != nil || evidence.own?.members.hasRegions == true { hold(row) }
        noteOtherPlacements(in: evidence.directory, without: survey.lost.map(\.replica.rawValue))
        if let view = evidence.placement?.view {
            backupLocations = view.escrows.max { $0.lastBackupAt < $1.lastBackupAt }?.locations ?? []
            history.trail = view.history.trail
            history.ledger.branches = view.ledger.branches
        } else {
            revoked = evidence.directory.cluster?.revocations.map(\.subject) ?? []
            lastCommandAt = evidence.directory.cluster?.clock ?? 0
            history.trail = evidence.directory.cluster?.trail ?? Trail()
        }
    }

    /// Survivors that could prove to have every write of two regions would need no recovery. So each one ends held.
    private mutating func hold(_ row: DirectoryGroup) {
        mustHold = true
        let advice =
            ", and the survivors may lack those writes: bring the lost nodes back if you can. Otherwise keep their "
            + "disks, and give `claviger recover` their last backup and their audit exports"
        switch row.witness.mode {
        case .alone(let region):
            let since = TimestampFormat.text(seconds: row.witness.since / 1000)
            warnings.append("region \(region) has worked alone since \(since)" + advice)
        case .noFailover: warnings.append("a region may have worked alone" + advice)
        case .both: break
        }
        warnings.append(
            "the placement ends held: repeat what the lost nodes have disabled or revoked, and then run "
                + "`claviger placement open \(row.placement)`")
    }

    /// A fence is on a node, so it takes a voter from every placement that the node holds.
    private mutating func noteOtherPlacements(in state: DirectoryState, without replicas: [UInt64]) {
        let nodes = replicas.compactMap { state.node(ReplicaID($0).node) }
        let isGone = { (node: DirectoryNode) in replicas.contains(node.replica) || !node.hasJoined }
        returned = nodes.filter { !isGone($0) }.map(\.name)
        for other in state.groups where other.id != group {
            let hit = nodes.filter { isGone($0) && other.nodes.contains($0.number) }.map(\.name)
            let left = other.nodes.compactMap(state.node(_:)).filter { !isGone($0) }
            // One that was recovered already goes on with its survivor until the others are back.
            let isRecovered = !other.isSettled && left.contains { $0.replica == other.founder?.replica }
            for node in nodes where isGone(node) && other.nonVoterNodes.contains(node.number) {
                warnings.append("placement \(other.placement) loses its non-voter \(node.name) too")
            }
            guard !hit.isEmpty, !isRecovered else { continue }
            let names = hit.joined(separator: ", ")
            var electorate = state.electorate(of: other.replicas.map { ReplicaID($0) }, in: other.id)
            // A recovered directory grants nothing at first, and may have missed a grant.
            electorate.hasWitness = group != GroupClaim.directory
            for region in other.regions where !electorate.hasWitness && !left.contains(where: { $0.region == region }) {
                warnings.append(
                    "region \(region) may have worked alone in placement \(other.placement), and no survivor would "
                        + "have those writes: bring it back if you can")
            }
            guard !electorate.canGoOn(with: { voter in left.contains { $0.number == voter.node } }) else {
                warnings.append("placement \(other.placement) loses the replicas of \(names) too")
                continue
            }
            placementsInNeed.append(other.placement.rawValue)
            warnings.append("placement \(other.placement) has no majority without \(names), and may need their disks")
            let nonVoters = other.nonVoterNodes.compactMap(state.node(_:)).filter { !isGone($0) }
            guard left.isEmpty, !nonVoters.isEmpty else { continue }
            warnings.append(
                "placement \(other.placement) has no voter left, and a non-voter that lacks an epoch key cannot "
                    + "recover it: a voter must then rejoin with its old disk")
        }
    }
}

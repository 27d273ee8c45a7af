import KeyModel
import Raft

/// Decides whether the survivors can open what this node's whole log leaves. An epoch begins to wrap once a majority of
/// the voters has its key, and that majority may be the lost one.
struct EpochKeyCheck {
    private let evidence: NodeEvidence
    private let survey: SurvivorSurvey
    /// The epochs whose keys this node lacks.
    private let lacked: [Epoch]

    init(_ log: WholeLog, of placement: NodeEvidence.HeldPlacement, _ survey: SurvivorSurvey, _ evidence: NodeEvidence)
        throws(KMSError)
    {
        guard case .epochs(let epochs) = log else {
            throw KMSError(
                .corruption,
                "node \(evidence.node) cannot read its replica of placement \(placement.name): stop the node and keep "
                    + "its disk, to recover from another survivor")
        }
        self.evidence = evidence
        self.survey = survey
        lacked = epochs.filter { !placement.storedKeys.contains($0.keyCheckValue) }
    }

    /// Returns the warnings for the operator. `holds` says that only operators are served afterwards.
    func warnings(holds: Bool) throws(KMSError) -> [String] {
        guard !survey.isAtNonVoter else {
            try checkNonVoter()
            return ["node \(evidence.node) is a non-voter, and votes until the placement has voters again"]
        }
        guard let epoch = lacked.first(where: { $0.tenantKeys > 0 && !isAtOtherSurvivor($0) }) else { return [] }
        let problem =
            "no survivor has the key of epoch \(epoch.number), which wraps \(epoch.tenantKeys) tenant keys: "
            + "\(adviceToBringBack(epoch.receipts.map(\.replica))), or empty the survivors' disks and restore a backup"
        guard holds else { throw KMSError(reason: .epochKeyLost, problem) }
        return [problem]
    }

    /// The receipt of a lost disk does not count for the survivor that has taken its place.
    private func isAtOtherSurvivor(_ epoch: Epoch) -> Bool {
        let lost = survey.lost.map(\.replica)
        let disks = epoch.receipts.map { ReplicaID($0.replica) }.filter { !lost.contains($0) }
        let owners = disks.compactMap { evidence.directory.node($0.node)?.name }
        return survey.survivors.contains { $0.node != evidence.node && owners.contains($0.node) }
    }

    /// A non-voter's log can have moved every tenant key under an epoch key that only the lost voters had. A recovery
    /// would then replace rows that another survivor can open with rows that nobody can. No option overrides that.
    ///
    /// The keys must be on this node's own disk. It asks the other survivors for them all the time, so it has every key
    /// that one of them can hand over. The current epoch counts even if it wraps nothing, because no replica can get a
    /// vote without its key.
    private func checkNonVoter() throws(KMSError) {
        guard let epoch = lacked.first(where: { $0.state == .active && $0.isNeeded }) else { return }
        let node = evidence.node
        let recorded = epoch.receipts.map(\.replica).filter { ReplicaID($0).node != evidence.replica.node }
        let owners = recorded.isEmpty ? survey.lost.map(\.replica.rawValue) : recorded
        let runnerUp = survey.survivors.dropFirst().first { $0.log.last != .zero }
        let alternative =
            runnerUp.map {
                "stop node \(node), keep its disk and retry, which recovers from node \($0.node) and loses the "
                    + "writes after entry \($0.log.last.index.rawValue)"
            } ?? "set the disk of node \(node) aside and restore a backup"
        throw KMSError(
            reason: .nonVoterLacksEpochKey,
            "the non-voter \(node) has the most advanced log, but that log needs the key of epoch \(epoch.number), "
                + "which no survivor has given it: \(adviceToBringBack(owners)), and retry; or " + alternative)
    }

    /// How one of these replicas becomes a survivor. To start a node that was fenced since is not enough.
    private func adviceToBringBack(_ replicas: [UInt64]) -> String {
        let state = evidence.directory
        func names(of listed: [UInt64]) -> String {
            listed.compactMap { state.node(ReplicaID($0).node)?.name }.joined(separator: ", ")
        }
        let advice = "bring one of \(names(of: replicas)) back"
        let fenced = replicas.filter { state.isFenced(replica: $0) }
        guard !fenced.isEmpty else { return advice }
        return advice + " (fenced: \(names(of: fenced)); start such a node with its old disk, and let it rejoin)"
    }
}

import KeyModel
import KeyReplication
import Raft

/// The faults `overtaken-loads` and `later-holders`, which aim at moments of a restore.
extension SimulatedFederation {
    /// How often a load waits for the new epoch before it goes on without one.
    private static let mostWaits = 30

    /// Runs `load`, whose tenant keys are wrapped under `epoch`. A group's first load waits until that is replaced.
    func perhapsOvertake(
        _ epoch: EpochNumber, for job: Disaster.Job, at node: SimulatedNode, load: @escaping () -> Void
    ) {
        guard plan.faults.contains(.overtakenLoads), let leading = leader(of: job.group)?.holder(of: job.group),
            disaster.overtaken.insert(job.group).inserted
        else { return load() }
        beginEpoch(at: leading)
        outwait(epoch, times: Self.mostWaits, for: job, at: node, then: load)
    }

    private func outwait(
        _ epoch: EpochNumber, times: Int, for job: Disaster.Job, at node: SimulatedNode, then load: @escaping () -> Void
    ) {
        guard times > 0, node.view(of: job.group)?.epochStatus.current == epoch else { return load() }
        proceed(job, at: node) { [unowned self] in outwait(epoch, times: times - 1, for: job, at: node, then: load) }
    }

    /// Stops the backups, and then gives the first placement a non-voter. Returns whether the disaster may strike.
    func admitLaterHolder() -> Bool {
        let work = manager.work[1]
        guard !disaster.areBackupsStopped else { return pendingNonVoter(of: work) == nil }
        guard disaster.backups[work.group] != nil else { return false }
        disaster.areBackupsStopped = true
        // One node at least has to keep the directory.
        guard work.holders.count + 1 < nodes.count else { return true }
        let added = streams[.laterHolders].choose(1, of: candidates(for: work.group, among: staying))
        manager.work[1].chosenNonVoters = added
        record(.management, nil, about: work.group, "should have the non-voters \(added)")
        return false
    }
}

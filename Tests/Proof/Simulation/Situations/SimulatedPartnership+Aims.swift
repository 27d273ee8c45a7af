import KeyModel
import KeyReplication
import Raft

/// The faults `stale-backups`, `late-destructions` and `backlogs`, which aim at moments between partners.
extension SimulatedPartnership {
    /// The true time by which the subscriber's disaster is due even without a wipe.
    private static let longestWait: UInt64 = 30_000_000_000
    /// At one entry per round trip these take about eight seconds.
    private static let backlog = 400

    /// Stops the subscriber's backups at the first destruction, and puts its disaster off until a receipt is complete.
    func putDisasterOffUntilWipe() {
        guard !history.hasCompletedReceipt, now < Self.longestWait else { return }
        let pause: UInt64 = 50_000_000
        let until = now + 2 * pause
        let lost = subscriber.federation
        if !history.destroyedByOwner.isDisjoint(with: history.departed) { lost.disaster.areBackupsStopped = true }
        lost.disaster.dueAt = max(lost.disaster.dueAt, until)
        for side in [owner, subscriber] { side.federation.troubleEnds = max(side.federation.troubleEnds, until) }
        after(pause) { [unowned self] in putDisasterOffUntilWipe() }
    }

    /// Runs `request`. If that asks for a destruction, the network delays what the owner's node sends for it.
    func perhapsDelaying(_ body: KeyCommand.Body, request: () -> Void) {
        let federation = owner.federation
        federation.network.delaysEveryMessage = federation.plan.faults.contains(.lateDestructions) && body.isDestruction
        request()
        federation.network.delaysEveryMessage = false
    }

    /// Fills the owner's log with entries that change nothing before its first approvers, and ends the trouble.
    func perhapsPileUpBacklog(before body: KeyCommand.Body, at holder: SimulatedHolder) {
        guard owner.federation.plan.faults.contains(.backlogs), !history.hasHadBacklog,
            case .access(.setApprovers(let approvers)) = body, !approvers.isEmpty
        else { return }
        history.hasHadBacklog = true
        for _ in 0..<Self.backlog {
            propose(.raiseFeatureLevel(holder.view.featureLevel), as: "admin", at: holder, of: owner)
        }
        for side in [owner, subscriber] { side.federation.troubleEnds = now }
    }
}

extension SimulationPlan {
    /// Lets a group commit one entry in a round trip of 20 ms.
    mutating func slowDownForBacklog() {
        limits.append = 1
        limits.inflight = 1
        distance = 10_000_000
    }
}

extension KeyCommand.Body {
    /// Whether the command destroys versions, or schedules that.
    var isDestruction: Bool {
        switch self {
        case .lifecycle(.changeState(_, _, .destroy)), .lifecycle(.changeState(_, _, .scheduleDestruction)): true
        default: false
        }
    }
}

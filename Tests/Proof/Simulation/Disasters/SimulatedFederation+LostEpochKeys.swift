import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// How far the fault `lost-epoch-keys` has come.
struct LostEpochKey {
    /// When the holders that have the key are lost.
    enum Moment: CaseIterable {
        /// The epoch is active, and wraps nothing yet.
        case unused
        /// Only entries that the survivor has not applied move tenant keys under the epoch.
        case inLogTail
        case inRows
    }

    let moment: Moment
    /// Until then nobody watches the survivor's log closely.
    var watchedUntil: UInt64 = 0
    /// Until then the survivor stores no epoch key. That outlasts the keys which are on their way at the loss.
    var missesKeysUntil = UInt64.max
}

/// One holder cannot store the key of a new epoch, and the others are lost when that epoch comes into use. Operators
/// recover from that holder if its node lets them, and otherwise restore a backup.
extension SimulatedFederation {
    private var random: RandomStream { streams[.lostEpochKeys] }

    /// It is not the preferred leader, and has no vote in the directory.
    private var survivor: SimulatedNode { node(plan.nodes) }

    var holdersWithEpochKey: [Int] { plan.placements[0].holders.filter { $0 != survivor.number } }

    /// Whether the node's disk takes no epoch keys at present.
    func missesEpochKeys(_ node: SimulatedNode) -> Bool {
        now < disaster.lostEpochKey?.missesKeysUntil ?? 0 && node === survivor
    }

    /// Brings an epoch into use without the survivor, and strikes at the chosen moment.
    func advanceLostEpochKey() {
        let group = plan.placements[0].group
        guard let aim = disaster.lostEpochKey else {
            guard isSurvivable([]) else { return }
            let moments = LostEpochKey.Moment.allCases
            disaster.lostEpochKey = LostEpochKey(moment: moments[random.draw(below: moments.count)])
            return record(.fault, survivor, "cannot store epoch keys")
        }
        guard now >= aim.watchedUntil, let leading = leader(of: group)?.holder(of: group) else { return }
        if lackedBySurvivor(leading.view.openEpochs).isEmpty { beginEpoch(at: leading) }
        disaster.lostEpochKey?.watchedUntil = now + 2_000_000_000
        watchSurvivor(of: group)
    }

    /// An entry can stay in the log's tail for as little as one round trip, so this looks every millisecond.
    private func watchSurvivor(of group: GroupID) {
        guard disaster.stage == .ahead, let aim = disaster.lostEpochKey, now < aim.watchedUntil else { return }
        guard hasCome(aim.moment, in: group) else {
            return schedule(at: now + 1_000_000) { self.watchSurvivor(of: group) }
        }
        disaster.lostEpochKey?.missesKeysUntil = now + 1_000_000_000
        strike(holdersWithEpochKey)
    }

    /// A moment that was missed counts as come.
    private func hasCome(_ moment: LostEpochKey.Moment, in group: GroupID) -> Bool {
        guard survivor.condition == .running, let view = survivor.view(of: group) else { return false }
        let lacked = lackedBySurvivor(view.openEpochs)
        guard !lacked.isEmpty else { return false }
        if lacked.contains(where: { $0.tenantKeys > 0 }) { return true }
        switch moment {
        case .unused: return lacked.contains { $0.state == .active }
        case .inRows: return false
        case .inLogTail:
            guard hasUnappliedRewrap(of: group, after: view.position.index) else { return false }
            events.note(.rewrapLeftInLogTail)
            return true
        }
    }

    private func lackedBySurvivor(_ epochs: [Epoch]) -> [Epoch] {
        let store = survivor.epochKeys[plan.placements[0].group] ?? [:]
        return epochs.filter { $0.isNeeded && store[$0.number] == nil }
    }

    /// Reads the log without `WholeLog`, so that a mistake there cannot spoil the aim.
    private func hasUnappliedRewrap(of group: GroupID, after applied: LogIndex) -> Bool {
        guard let log = try? survivor.disk.store.log(of: group), applied < log.lastIndex else { return false }
        let tail = try? log.entries(
            from: LogIndex(applied.rawValue + 1), to: LogIndex(log.lastIndex.rawValue + 1), maxBytes: .max)
        return (tail ?? []).contains { entry in
            guard entry.kind == .normal, let (_, body) = ProposalEnvelope.decode(entry.payload),
                case .maintenance(.rewrap)? = try? KeyCommandCodec.decode(Array(body)).body
            else { return false }
            return true
        }
    }

    /// As the refusal advises, operators empty the survivor's disk and restore a backup.
    func restoreInsteadOfRecovering(_ group: GroupID) {
        guard disaster.lostEpochKey != nil, disaster.toRecover.contains(group) else { return }
        record(.management, survivor, about: group, "lacks an epoch key, and its disk is given up")
        events.note(.epochKeyLost)
        disaster.toRecover.removeAll { $0 == group }
        disaster.toRestore.append(group)
        checker.groups[group]?.wraps.isFollowed = false
        lose(survivor, among: [], returningAt: now + random.milliseconds(100..<6000))
    }
}

import Cluster
import KeyModel
import Raft
import Storage

/// The disks of a majority as they were at one moment.
struct DiskCopies {
    let disks: [(node: SimulatedNode, store: any SimulatedStore, epochKeys: [GroupID: SimulatedEpochStore])]
    /// The term of each group at that moment, in the order of the groups.
    let terms: [Term]
    /// The earliest time at which the machines go back to the copies.
    let dueAt: UInt64
}

/// Two of three nodes start from copies of their disks, and go on without any recovery. The third then returns with
/// writes that they never had. No election falls between the copies and their use, so the two histories share no
/// leader.
extension SimulatedFederation {
    private var random: RandomStream { streams[.diskCopies] }

    /// Takes the copies, or goes back to them.
    func advanceDiskCopies() {
        guard let terms = commonTerms, isSurvivable([]) else { return }
        guard let copies = disaster.planned.copies, copies.terms == terms else {
            let disks = random.choose(2, of: nodes.map(\.number)).sorted().compactMap { number in
                node(number).disk.backing.copyNow().map { (node(number), $0, node(number).epochKeys) }
            }
            disaster.planned.copies = DiskCopies(
                disks: disks, terms: terms, dueAt: now + random.milliseconds(200..<2500))
            return
        }
        let group = plan.placements[0].group
        let copied = copies.disks.compactMap { try? $0.store.store.log(of: group).lastIndex }.max() ?? .zero
        guard now >= copies.dueAt,
            let ahead = nodes.first(where: { node in !copies.disks.contains { $0.node === node } }),
            ahead.published(of: group)?.applied ?? .zero > copied
        else { return }
        goBack(to: copies, without: ahead)
    }

    /// Nil unless all nodes run, and agree on the term of each group.
    private var commonTerms: [Term]? {
        guard nodes.allSatisfy({ $0.condition == .running }) else { return nil }
        let terms = nodes.map { $0.replicas.map(\.published.term) }
        return terms.allSatisfy { $0 == terms[0] } ? terms[0] : nil
    }

    private func goBack(to copies: DiskCopies, without ahead: SimulatedNode) {
        record(.fault, nil, "DISASTER: all but \(ahead.name) start from COPIES of their disks")
        events.note(.startedFromCopies)
        disaster.stage = .struck
        disaster.toRecover = manager.work.map(\.group)
        disaster.planned.nodeAhead = (ahead, now + random.milliseconds(1000..<8000))
        giveUp(ahead, among: [])
        for (group, term) in zip(disaster.toRecover, copies.terms) {
            let applied = copies.disks.compactMap { try? $0.store.store.groups().first { $0.group == group }?.applied }
            let shared = applied.max() ?? .zero
            let first = LogPosition(term: Term(term.rawValue + 1), index: shared.index.next)
            checker.groups[group]?.begin(
                .init(founder: copies.disks[0].node.replica, position: first), sharing: shared, without: [ahead.replica]
            )
        }
        target.directoryIndex = 0
        for (node, store, epochKeys) in copies.disks {
            // By then no message of the former processes is under way.
            crash(node, isSeen: true, restartAfter: 2_000_000_000)
            (node.disk, node.epochKeys, node.holders) = (SimulatedDisk(store), epochKeys, [])
        }
        beginPlannedRecovery()
    }

    /// Brings the third node back once both others have entries of a later term, so that it can win no election.
    func manageNodeAhead() {
        guard let (ahead, returnsAt) = disaster.planned.nodeAhead, now >= returnsAt else { return }
        let isInNewHistory = { (node: SimulatedNode) in
            self.disaster.toRecover.allSatisfy { group in
                node.lastPosition(of: group).term >= self.checker.groups[group]?.start?.position.term ?? .zero
            }
        }
        if ahead.isSwitchedOff, nodes.allSatisfy({ $0 === ahead || isInNewHistory($0) }) {
            record(.fault, ahead, "RETURNS, and is not fenced")
            ahead.isSwitchedOff = false
            for other in nodes { network.setSevered(ahead.number, other.number, false) }
            restart(ahead)
        }
        // A loss of power can make it forget that its last entries were committed. It then follows like any replica.
        if ahead.isGivenUp, isInNewHistory(ahead) { takeBack(ahead) }
        if !ahead.isGivenUp { disaster.planned.nodeAhead = nil }
    }

    /// Whether operators reach the node although its history is abandoned.
    func isAhead(_ node: SimulatedNode) -> Bool { disaster.planned.nodeAhead?.node === node }
}

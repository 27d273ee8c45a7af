import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// The work that shards hand out. With the fault `backgroundWork` it takes as long as for a large group, so that
/// elections, further offers, removals and crashes come between its steps.
extension SimulatedFederation {
    private var random: RandomStream { streams[.backgroundWork] }

    func startInBackground(_ work: BackgroundWork, at node: SimulatedNode) {
        guard plan.faults.contains(.backgroundWork) else { return work.run() }
        // Now and then it outlasts the sender's patience.
        let isVeryLong = phase == .trouble && random.draw(below: 16) == 0
        let milliseconds = UInt64(1 + random.draw(below: isVeryLong ? 15_000 : 800))
        let process = node.process
        schedule(at: now + milliseconds * 1_000_000) {
            self.endInBackground(work, at: node, isLost: node.process != process || node.condition == .down)
        }
    }

    private func endInBackground(_ work: BackgroundWork, at node: SimulatedNode, isLost: Bool) {
        if !isLost { work.run() }
        switch work {
        case .release: break
        case .sweep: events.note(isLost ? .crashInBackgroundWork : .sweptInBackground)
        case .read(let read):
            guard !isLost else { return events.note(.crashInBackgroundWork) }
            events.note(.snapshotReadInBackground)
            record(.local, node, about: read.group, "has read a snapshot")
            perhapsDieAtInstallation(node)
            turn(node, [.snapshotRead(read)])
        }
    }

    /// I83: a replica that has installed a snapshot serves the keys of its rows.
    func checkViewAgainstRows(of group: GroupID, at node: SimulatedNode) {
        guard let view = node.view(of: group), let table = try? node.disk.store.table(of: group) else { return }
        let stored = KeyView(resourceCatalog: view.resourceCatalog)
        stored.load(table, at: view.position)
        let served: [Key] = view.keys(limit: .max).map(\.key)
        let expected: [Key] = stored.keys(limit: .max).map(\.key)
        checker.require(
            served == expected && view.holders == stored.holders, "I83",
            "group \(group.rawValue) on \(node.name) serves other rows than its snapshot has")
    }

    /// I83: what a transfer or a removal has left on a disk, or nil.
    var leftoverOnDisk: String? {
        guard plan.faults.contains(.backgroundWork) else { return nil }
        for node in nodes {
            guard node.disk.isSwept else { return "\(node.name) has not swept a removed group" }
            for replica in node.replicas where (try? node.disk.staged(for: replica.group)) != nil {
                return "\(node.name) keeps a part of a snapshot of group \(replica.group.rawValue)"
            }
        }
        return nil
    }
}

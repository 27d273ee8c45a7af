import Cluster
import KeyModel
import KeyReplication
import Raft
import ServiceCore

/// The third and fourth lock for consensus: a placement's entries and snapshots go only to peers whose certified region
/// it permits, and this node takes them in only from such a peer, and only if its own region is permitted.
///
/// A yes may be remembered: neither the jurisdictions of a placement nor those of a region ever change.
final class PlacementGuard: GroupGuard {
    private let directory: DirectoryView
    private let region: String
    private let locks: SovereigntyLocks

    init(directory: DirectoryView, region: String, locks: SovereigntyLocks) {
        self.locks = locks
        self.directory = directory
        self.region = region
    }

    func maySend(_ group: GroupID, toRegion region: String) -> Bool {
        permits(region: region, toHold: group, by: .send, in: directory.state)
    }
    func mayReceive(_ group: GroupID, fromRegion sender: String) -> Bool {
        let state = directory.state
        return [region, sender].allSatisfy {
            permits(region: $0, toHold: group, by: .receive, in: state)
        }
    }

    /// The directory's group holds no key material and is everybody's; a group that the directory does not know is
    /// nobody's.
    private func permits(region: String, toHold group: GroupID, by lock: SovereigntyLock, in state: DirectoryState)
        -> Bool
    {
        if group == GroupID.directory { return true }
        guard let placement = state.group(group.rawValue).flatMap({ state.placement($0.placement) }) else {
            return false
        }
        return locks.permit(region: region, toHold: placement, by: lock, in: state)
    }
}

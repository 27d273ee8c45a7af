package import KeyModel
package import Raft

/// The epoch keys on a node's disk that no receipt waits for under the node's present incarnation.
///
/// A node that gives up a kept replica spares the keys that the placement needs, because it may have their only copy.
/// If such an epoch is retired before the node is a holder again, only the former incarnation stands for the key.
package enum StrayEpochKeys {
    /// `view` is that of the node's replica, or nil without one. It may be behind: an epoch that is retired after the
    /// node's admission waits for the node's wipe.
    package static func among(_ stored: [EpochNumber], at own: ReplicaID, by view: KeyView?) -> [EpochNumber] {
        guard let view, view.holder(own.rawValue) != nil else { return stored }
        return stored.filter { number in
            guard let epoch = view.epoch(number), epoch.state == .retired else { return false }
            return !epoch.wipes.contains { $0.replica == own.rawValue && $0.confirmedAt == nil }
        }
    }

    /// Whether a node without a replica wipes them with its last remnant of the placement, when every voter has the
    /// keys in use. A node that is to be a holder leaves that to its replica.
    package static func goWithLastRemnant(of placement: PlacementName, at own: ReplicaID, in state: DirectoryState)
        -> Bool
    {
        !state.groups(of: placement).contains { $0.holderNodes.contains(own.node) }
    }
}

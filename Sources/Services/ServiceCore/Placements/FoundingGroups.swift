package import Raft
import Synchronization

/// The groups that this node is founding for a restore, until the restore has closed them.
package final class FoundingGroups: Sendable {
    private let groups = Mutex<Set<GroupID>>([])

    /// Whether the group is being founded here.
    package func contains(_ group: GroupID) -> Bool { groups.withLock { $0.contains(group) } }

    /// Returns false if another restore is founding the group already.
    package func begin(_ group: GroupID) -> Bool { groups.withLock { $0.insert(group).inserted } }

    /// Follows each successful `begin`.
    package func end(_ group: GroupID) { groups.withLock { _ = $0.remove(group) } }
}

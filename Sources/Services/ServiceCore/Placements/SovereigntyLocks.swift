package import KeyModel
import KeyReplication

/// One of the five checks that keep a key inside its placement. Each is enough alone.
package enum SovereigntyLock: String, CaseIterable, Sendable {
    /// At the call: the directory takes no group outside its placement, and nodes outside serve no plaintext.
    case admission
    /// In apply: `KeyReplica` refuses holders and members outside, alike on every replica.
    case apply
    /// Before a payload, snapshot or epoch key leaves for a peer.
    case send
    /// Before anything of a group is taken in.
    case receive
    /// Epoch keys exist at permitted holders only, so rows that stray are unreadable.
    case wrap
}

/// The locks that a node enforces. Every program enforces all. Tests leave four out, and show that the fifth holds.
package struct SovereigntyLocks: Sendable {
    package static let all = SovereigntyLocks(without: [])

    private let disabled: Set<SovereigntyLock>

    package init(without disabled: Set<SovereigntyLock>) { self.disabled = disabled }

    /// Whether the node makes this check.
    package func enforces(_ lock: SovereigntyLock) -> Bool { !disabled.contains(lock) }

    /// Whether the lock lets a node whose certificate names `region` hold the placement.
    package func permit(
        region: String, toHold runtime: PlacementRuntime, by lock: SovereigntyLock, in directory: DirectoryState
    ) -> Bool {
        guard let placement = runtime.view.placement?.placement ?? directory.placement(runtime.name) else {
            return false
        }
        return permit(region: region, toHold: placement, by: lock, in: directory)
    }

    /// As above, for a placement of which this node may have no replica.
    package func permit(
        region: String, toHold placement: Placement, by lock: SovereigntyLock, in directory: DirectoryState
    ) -> Bool {
        guard enforces(lock) else { return true }
        guard let place = directory.region(named: region) else { return false }
        return placement.permits(region: place)
    }
}

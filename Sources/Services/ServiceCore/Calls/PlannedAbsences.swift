import Synchronization

/// Whatever is about to take this node out of service: a drain or a drill.
///
/// Each of them plans its absence first, and asks the peers afterwards. A node with a planned absence tells every peer
/// not to count on it. Of the nodes that leave at the same time, for whatever reasons, the last one to plan it
/// therefore counts none of the others.
package final class PlannedAbsences: Sendable {
    private let causes = Mutex<[@Sendable () -> Bool]>([])

    package init() {}

    /// Whether peers may count on this node.
    package var isEmpty: Bool { !causes.withLock { $0 }.contains { $0() } }

    /// - Parameter isPlanned: true from before the peers are asked until the node is back, or stays after all.
    package func include(_ isPlanned: @escaping @Sendable () -> Bool) { causes.withLock { $0.append(isPlanned) } }
}

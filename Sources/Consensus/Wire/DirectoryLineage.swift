/// Names one history of the directory. Incarnations are comparable only within one.
package struct DirectoryLineage: Hashable, Sendable {
    /// It never changes, and differs in a federation that was set up anew.
    package let first: UInt64
    /// It rises when a recovery continues from a fenced node.
    package let present: UInt64

    /// Nil if a number is zero, as below feature level 5.
    package init?(first: UInt64, present: UInt64) {
        guard first != 0, present != 0 else { return nil }
        self.first = first
        self.present = present
    }

    /// Whether a recovery has given up the other history for this one.
    package func succeeds(_ other: DirectoryLineage) -> Bool { first == other.first && present > other.present }
}

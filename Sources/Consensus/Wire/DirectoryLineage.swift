/// Names one history of the directory. Incarnations are comparable only within one.
package struct DirectoryLineage: Hashable, Sendable {
    /// It never changes, and differs in a federation that was set up anew.
    package let first: UInt64
    /// It rises when a recovery continues from a fenced node.
    package let present: UInt64
    /// The date of the directory's last recovery, or zero. It tells apart two recoveries of the same log.
    package let recovery: UInt64

    /// Nil if `first` or `present` is zero, as below feature level 5.
    package init?(first: UInt64, present: UInt64, recovery: UInt64 = 0) {
        guard first != 0, present != 0 else { return nil }
        self.first = first
        self.present = present
        self.recovery = recovery
    }

    /// Whether this history comes from a later recovery, which has continued the other one or given it up.
    package func succeeds(_ other: DirectoryLineage) -> Bool {
        first == other.first && (present, recovery) > (other.present, other.recovery)
    }
}

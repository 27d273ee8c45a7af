/// The federation that has made a backup.
///
/// A federation that was set up again has the ID of the lost one, and continues its backups. So has a copy for a
/// rehearsal, whose backups must never pass for those of the original.
package struct BackupOwner: Hashable, Sendable {
    /// The federation's ID, in hexadecimal.
    package let cluster: String
    /// The mark of a copy. Nil for a federation that is none.
    package let copy: UInt64?

    package init(cluster: String, copy: UInt64? = nil) {
        self.cluster = cluster
        self.copy = copy
    }

    /// Whether this federation may choose the other's backups unasked: its own, and a copy also the original's.
    package func reads(_ other: BackupOwner) -> Bool {
        cluster == other.cluster && (other.copy == nil || other.copy == copy)
    }
}

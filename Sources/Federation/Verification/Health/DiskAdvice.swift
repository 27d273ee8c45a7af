/// What every message says that has an operator give up a disk.
package enum DiskAdvice {
    /// A sentence that follows such advice. No node can tell whether the others have all the keys on that disk.
    package static let salvageFirst =
        "The disk may have the only copy of a key: before you erase any of it, start another node with "
        + "'--salvage OLD', where OLD is its data directory, and run 'claviger recover'"
}

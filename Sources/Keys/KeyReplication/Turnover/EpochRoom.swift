package import KeyModel

/// The room in a node's file of epoch keys, which all its placements share.
package struct EpochRoom: Sendable {
    private let stored: Int
    private let capacity: Int

    package init(stored: Int, capacity: Int) {
        self.stored = stored
        self.capacity = capacity
    }

    /// Throws unless a placement that has `kept` of the keys may begin an epoch.
    ///
    /// A placement that waits for a non-voter leaves the last quarter to the others. To replace its tenant keys, which
    /// a former holder may know, it may use half of that quarter.
    package func checkBegin(kept: Int, replacesTenantKeys: Bool) throws(KMSError) {
        let reserve = kept <= EpochStep.maximumWaiting + 1 ? 0 : capacity / (replacesTenantKeys ? 8 : 4)
        guard stored >= capacity - reserve else { return }
        throw KMSError(
            .quotaExceeded,
            "no epoch can begin: this node stores \(stored) of at most \(capacity) epoch keys, \(kept) of them for "
                + "this placement; bring back or remove the holders that `claviger placement epochs` waits for")
    }
}

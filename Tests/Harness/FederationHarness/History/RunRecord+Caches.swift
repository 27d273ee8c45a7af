extension RunRecord {
    /// What the sidecars of a `CacheChurn` did. Times are nanoseconds since the beginning of the load.
    package struct CacheRun: Sendable, Equatable {
        /// The most sidecars that served at one time.
        package var peak = 0
        package var killed = 0
        /// When the destruction was asked for, and when its scheduling was acknowledged.
        package var destructionBegan: Int64?
        package var scheduled: Int64?
        /// The receipt's date until which caches may serve.
        package var promisedEnd: Int64?
        /// Whether every holder has confirmed its wipe itself.
        package var isReceiptComplete = false
        /// When the last call began that the destroyed key has served, and the last one that it has not.
        package var lastServed: Int64?
        package var lastRefused: Int64?
        /// Calls that had to succeed and did not, for a person.
        package var failures: [String] = []

        package init() {}
    }
}

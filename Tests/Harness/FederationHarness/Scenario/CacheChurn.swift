/// Sidecars of `claviger cache serve` that come and are killed, while one of their keys is destroyed.
package struct CacheChurn: Sendable, Equatable {
    /// The sidecars that run from the beginning to the end.
    package static let fewest = 2

    package var placement: String
    /// How many run at the peak.
    package var sidecars: Int
    /// The cache policy of their keys.
    package var maxAge: Duration
    /// When the key is destroyed, from the beginning of the load.
    package var destroyAt: Duration

    package init(placement: String, sidecars: Int, maxAge: Duration, destroyAt: Duration) {
        self.placement = placement
        self.sidecars = sidecars
        self.maxAge = maxAge
        self.destroyAt = destroyAt
    }
}

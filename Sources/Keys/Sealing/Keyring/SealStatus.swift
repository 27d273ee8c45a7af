/// One seal of a node, and how it last answered.
package struct SealStatus: Sendable {
    /// What came of asking a seal for the root key.
    package struct Proof: Sendable {
        /// When it last gave it, since the node's start.
        package var provedAt: ContinuousClock.Instant?
        /// Why it did not when it was last asked.
        package var problem: SealError?

        /// Nil if it was not asked yet.
        package var isPassed: Bool? {
            guard problem == nil else { return false }
            return provedAt == nil ? nil : true
        }
    }

    /// What came of asking a seal for the root key with a wrong binding.
    package enum Binding: Sendable { case holds, isIgnored, gotNoAnswer }

    package let name: String
    /// Nil for the development file.
    package let kind: SealDefinition.Kind?
    /// False for one that a file names and nobody has added.
    package let isEnrolled: Bool
    package let proof: Proof
    package var escrow: EscrowWrap?
    /// Of a key service, as the seals file has it. Nil while that file names another key than the one that sealed.
    package var key: KeyServiceKey?
    /// The version of a service's key that the root key is under; empty where there are no versions.
    package var keyVersion = ""
    /// What came of wrapping under the service's present version.
    package var rewrap = Proof()
    /// Nil until the seal has given the root key.
    package var binding: Binding?

    /// The kind as people see it.
    package var kindName: String { kind.map { "\($0)" } ?? SealDefinition.developmentName }

    /// Whether it gave the root key when it was last asked. Nil if it was not asked yet, as an escrow seldom is.
    package var isUp: Bool? { proof.isPassed }
}

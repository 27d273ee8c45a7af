extension Claviger_V1_Placement {
    /// The holders that count for majorities.
    package var voters: [String] { holders.filter { !nonVoters.contains($0) } }

    /// The voters and the non-voters. `holders` omits the non-voters that cannot serve.
    package var allHolders: [String] { voters + nonVoters }

    /// Every node that may write audit records of it, also while the holders change.
    package var auditedHolders: [String] { allHolders + changing }
}

extension Claviger_V1_Placement {
    /// The holders that count for majorities.
    package var voters: [String] { holders.filter { !nonVoters.contains($0) } }

    /// Every node that may have its keys and audit records. `holders` omits the non-voters that cannot serve.
    package var allHolders: [String] { voters + nonVoters }
}

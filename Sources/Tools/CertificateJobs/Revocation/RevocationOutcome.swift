import Administration

/// What a list of revocations says after a change, and what that means for the subject's grants.
package struct RevocationOutcome {
    /// The change as JSON shows it.
    package struct Row: Encodable {
        let subject: String
        let revoked: Bool
        let changed: Bool
        /// The grants that the subject made or may have made, and the placements where not all could be listed.
        let grants: [GrantRow]
        let placementsNotListed: [String]
        /// Nil for the list of the federation.
        var placement: String?
    }

    package let row: Row
    package let text: String
    /// Nil if the change has no bearing on grants.
    let grants: IssuedGrants?

    init(
        subject: String, isRevoked: Bool, isChanged: Bool, isByKey: Bool, placement: String?, grants: IssuedGrants?
    ) {
        self.grants = grants
        row = Row(
            subject: subject, revoked: isRevoked, changed: isChanged, grants: grants?.rows ?? [],
            placementsNotListed: grants?.unlisted ?? [], placement: placement)
        let place = placement.map { " in placement \($0)" } ?? ""
        let title = "\(subject) \(Self.outcome(isRevoked, isChanged))\(place)"
        text = ([title] + (grants?.lines(isByKey: isByKey) ?? [])).joined(separator: "\n")
    }

    /// Warns of what may still serve, without the caller's grants, which the text has listed one by one.
    func warn(of remainders: [RemainderRow]) { remainders.filter { !$0.isOfIssuedGrants }.warn() }

    private static func outcome(_ isRevoked: Bool, _ isChanged: Bool) -> String {
        switch (isRevoked, isChanged) {
        case (true, true): "is revoked"
        case (true, false): "was already revoked"
        case (false, true): "is no longer revoked"
        case (false, false): "was not on the list"
        }
    }
}

/// What a program is going to touch in its database.
package struct NeededRights: Sendable {
    /// The roles that accounts become members of.
    package let roles: [String]
    /// The standing accounts whose passwords it sets and tests.
    package let rotatedAccounts: [String]
    /// The leased accounts, which it renews and removes. Nil if it only rotates.
    package let leasedAccounts: AccountNames?

    init(roles: [LeasedRole], rotations: [RotationRule], leasedAccounts: AccountNames?) {
        self.roles = Set(roles.flatMap(\.memberOf)).sorted()
        rotatedAccounts = Set(rotations.flatMap(\.accounts)).sorted()
        self.leasedAccounts = leasedAccounts
    }
}

/// A right that the administrator lacks. The program still does all that it can without it.
package struct MissingRight: Sendable {
    /// Completes "the administrator cannot".
    package let task: String
    /// The statement by which a superuser mends that.
    package let remedy: String

    package init(to task: String, remedy: String) {
        self.task = task
        self.remedy = remedy
    }
}

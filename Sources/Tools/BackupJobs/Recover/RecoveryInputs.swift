package import ClientAPI
package import NIOCore
package import ObjectStorage
package import RecoveryPlanning

/// All that an operator gives to `claviger recover`.
package struct RecoveryInputs {
    /// What becomes of the federation whose backup a new one restores.
    package enum Succession: Sendable {
        /// It goes on, and nothing of it is fenced.
        case copy
        case originalIsLost
    }

    package var orders = DisasterOrders()
    package var locations: [ObjectLocation] = []
    /// The paths of audit exports.
    package var exports: [String] = []
    package var shares: [ReleasedFile] = []
    package var approvals: [Claviger_V1_RecoverRequest.Approval] = []
    /// Where the text is written that approvers sign in files.
    package var requestPath: String?
    package var takenSecrets: [String] = []
    package var succession: Succession?
    /// How long one call may take.
    package var timeout = TimeAmount.seconds(120)
    /// How long a step is retried, and how long the federation is waited for, before a person is asked.
    package var patience = Duration.seconds(45)

    package init() {}
}

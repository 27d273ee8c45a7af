import UnaryGRPC

/// The values of `ClientError.reason` by which Claviger's own clients decide.
package enum ReasonName {
    package static let approvalPending = "approvalPending"
    package static let differentBindingExists = "differentBindingExists"
    package static let malformedKeyName = "refused.malformedKeyName"
    package static let placementForgotten = "placementForgotten"
    package static let placementNotFound = "notFound.placement"
    package static let plaintextServedAt = "plaintextServedAt"
    package static let topologyUnreadable = "topologyUnreadable"
    package static let unknownMethod = GRPCStatus.unknownMethodReason
    /// The client has asked no node, because the federation's description lacks the placement.
    package static let unknownPlacement = "unknownPlacement"
    package static let upgradeRequired = "upgradeRequired"
}

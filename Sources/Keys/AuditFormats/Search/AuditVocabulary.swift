import KeyModel

/// The actions and outcomes that nodes of any release write. A word never leaves these lists, since its records stay.
package enum AuditVocabulary {
    /// Stands for requests at the HTTP port whose credentials were refused.
    package static let failedAuthentication = "authenticate"

    /// What a node notes about its seals, its own log and unknown callers. These records belong to no placement.
    package static let nodeActions = [
        "start", "unseal", "proveSeals", "addSeal", "removeSeals", "rotateRootKey", "audit.resume",
        "rewrapSeals", failedAuthentication,
    ]

    /// What a node notes about a placement. These records name no tenant and no key.
    static let placementNotes = [HeadStatement.action, "audit.prune", "audit.gap", "audit.unreadable", "anomaly"]

    /// Records that carry a long text of the record before them, and have its other fields.
    package static let detailAction = AuditDetail.action

    /// Calls about the federation as a whole.
    package static let federationActions = [Action.applyTopology, .transferLeadership].map(\.rawValue)

    /// Reads of the federation's condition need this permission, and are not recorded.
    static let unrecordedAction = Action.readCluster

    /// Every action that a record can have.
    package static let actions: [String] =
        Action.allCases.filter { $0 != unrecordedAction }.map(\.rawValue) + [detailAction] + placementNotes
        + nodeActions

    /// Every outcome that a record can have.
    package static let outcomes: [String] =
        ([.done] + KMSError.Code.allCases.map { AuditOutcome($0) } + [.invalidSignature, .invalidMac]).map(\.rawValue)

    /// What people and other systems call an outcome, in lower case.
    static let outcomeSynonyms: [(words: [String], outcome: String)] = [
        (["success", "succeeded", "successful", "allow", "allowed", "done", "valid"], AuditOutcome.done.rawValue),
        (["deny", "denied", "accessdenied", "forbidden", "refused", "unauthorized"], "permissionDenied"),
        (["timeout"], "deadlineExceeded"), (["invalidargument"], "invalidRequest"), (["throttled"], "quotaExceeded"),
    ]
}

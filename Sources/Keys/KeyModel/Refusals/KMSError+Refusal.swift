extension KMSError {
    /// The error that the caller gets for a refusal.
    package init(_ refusal: Refusal) { self.init(reason: Reason(refusal), refusal.message) }

    /// The error that the caller gets for a refused command. A stored sentence is repeated as it is, and has no reason.
    package init(_ rejection: Rejection) {
        switch rejection {
        case .coded(let refusal): self.init(refusal)
        case .worded(let code, let sentence): self.init(code, sentence)
        }
    }
}

extension KMSError.Reason {
    /// The reason that the refusal's number and details stand for. It has the code of the refusal.
    package init(_ refusal: Refusal) { self = Self.named(by: refusal) ?? .refused(refusal) }

    private static func named(by refusal: Refusal) -> Self? {
        switch refusal.reason {
        case .keyDisabled, .versionOfDisabledKey, .stateDisabled: .keyDisabled
        case .statePendingDestruction: .pendingDestruction
        case .stateDestroyed: .destroyed
        case .stateCompromised: .compromised
        case .stateDeactivated: .deactivated
        case .statePending, .statePreActive: .versionPending
        case .versionExpired, .leaseEnded: .expired
        case .versionBelowFloor: .belowFloor
        case .versionNotPrimary: .versionNotPrimary
        case .versionMissing: .versionUnknown
        case .versionInState, .exportObstructed:
            refusal.firstDetail.flatMap(named(by:)).flatMap { $0.code == refusal.code ? $0 : nil }
        case .keyStateForbidsChange, .versionStateForbidsChange:
            refusal.firstDetail.flatMap(status(namedBy:)).map { .stateForbidsChange($0) }
        case .wrongPurpose: .wrongPurpose
        case .upgradeNotFinished: .upgradeRequired
        case .approvalPending: KMSError.PendingApproval(refusal).map { .approvalPending([$0]) }
        default: missing(namedBy: refusal).map { .notFound($0) }
        }
    }

    private static func status(namedBy detail: Refusal) -> KeyStatus? {
        switch detail.reason {
        case .statePending: .pending
        case .statePreActive: .preActive
        case .stateActive: .active
        case .stateDisabled: .disabled
        case .stateDeactivated: .deactivated
        case .stateCompromised: .compromised
        case .statePendingDestruction: .pendingDestruction
        case .stateDestroyed: .destroyed
        default: nil
        }
    }

    private static func missing(namedBy refusal: Refusal) -> KMSError.Missing? {
        switch refusal.reason {
        case .noSuchKey, .transitKeyDeleted: .key
        case .noSuchVersion: .version
        case .noSuchEpoch: .epoch
        case .noSuchFormerHolder: .formerHolder
        case .noSuchTenantKey: .tenantKey
        case .noSuchPolicy: .policy
        case .noSuchGrant: .grant
        case .noSuchLimit: .limit
        case .noSuchApprovalRequest: .approvalRequest
        case .noSuchDestination: .backupDestination
        case .noSuchShare: .share
        case .noSuchNode: .node
        case .noSuchPlacement: .placement
        case .noSuchGroup: .group
        case .noSuchSecret: .resource(kind: "kv-secret")
        case .noSuchSubscription: .resource(kind: "subscription")
        default: nil
        }
    }
}

extension KMSError.PendingApproval {
    /// Nil unless the arguments are those of `approvalPending`. A row can hold any arguments.
    fileprivate init?(_ refusal: Refusal) {
        let arguments = refusal.arguments
        guard arguments.count == 4, case .id(let id) = arguments[0], case .count(let approvals) = arguments[1],
            case .number(let required) = arguments[2], case .placement(let placement) = arguments[3]
        else { return nil }
        self.init(id: id, placement: placement, approvals: approvals, required: required)
    }
}

extension Refusal {
    fileprivate var firstDetail: Refusal? {
        for case .detail(let detail) in arguments { return detail }
        return nil
    }
}

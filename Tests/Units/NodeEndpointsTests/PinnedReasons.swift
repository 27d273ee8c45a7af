import KeyModel
import Sovereignty

/// The names that callers get, each with its code and a sample of its reason. Never change the name or code of a line.
enum PinnedReasons {
    struct Line {
        let name: String
        let code: KMSError.Code
        let sample: KMSError.Reason

        init(_ name: String, _ code: KMSError.Code, _ sample: KMSError.Reason) {
            self.name = name
            self.code = code
            self.sample = sample
        }
    }

    static func lines() throws -> [Line] {
        let placement = try PlacementName("eu")
        let stage = Refusal(.placementHeld, .placement(placement))
        return [
            Line("wrongPurpose", .invalidRequest, .wrongPurpose),
            Line("subjectIsAuthority", .invalidRequest, .subjectIsAuthority),
            Line("topologyUnreadable", .invalidRequest, .topologyUnreadable),
            Line("accessDenied", .permissionDenied, .accessDenied(principal: "p", action: .encrypt, scope: nil)),
            Line("operatorsOnly", .permissionDenied, .operatorsOnly(nil)),
            Line("backupRevokesCaller", .permissionDenied, .backupRevokesCaller),
            Line("servedAt", .sovereigntyViolation, .servedAt(endpoints: [])),
            Line("plaintextServedAt", .sovereigntyViolation, .plaintextServedAt(endpoints: [])),
            Line("notFound.key", .keyNotFound, .notFound(.key)),
            Line("notFound.version", .keyNotFound, .notFound(.version)),
            Line("notFound.tenant", .keyNotFound, .notFound(.tenant)),
            Line("notFound.tenantKey", .keyNotFound, .notFound(.tenantKey)),
            Line("notFound.epoch", .keyNotFound, .notFound(.epoch)),
            Line("notFound.placement", .keyNotFound, .notFound(.placement)),
            Line("notFound.group", .keyNotFound, .notFound(.group)),
            Line("notFound.node", .keyNotFound, .notFound(.node)),
            Line("notFound.formerHolder", .keyNotFound, .notFound(.formerHolder)),
            Line("notFound.policy", .keyNotFound, .notFound(.policy)),
            Line("notFound.grant", .keyNotFound, .notFound(.grant)),
            Line("notFound.limit", .keyNotFound, .notFound(.limit)),
            Line("notFound.approvalRequest", .keyNotFound, .notFound(.approvalRequest)),
            Line("notFound.backupDestination", .keyNotFound, .notFound(.backupDestination)),
            Line("notFound.share", .keyNotFound, .notFound(.share)),
            Line("notFound.report", .keyNotFound, .notFound(.report)),
            Line("notFound.session", .keyNotFound, .notFound(.session)),
            Line("notFound.resource", .keyNotFound, .notFound(.resource(kind: "alias"))),
            Line("differentKeyExists", .alreadyExists, .differentKeyExists),
            Line("differentBindingExists", .alreadyExists, .differentBindingExists),
            Line("keyDisabled", .invalidKeyState, .keyDisabled),
            Line("pendingDestruction", .invalidKeyState, .pendingDestruction),
            Line("destroyed", .invalidKeyState, .destroyed),
            Line("compromised", .invalidKeyState, .compromised),
            Line("deactivated", .invalidKeyState, .deactivated),
            Line("expired", .invalidKeyState, .expired),
            Line("belowFloor", .invalidKeyState, .belowFloor),
            Line("versionPending", .invalidKeyState, .versionPending),
            Line("versionNotPrimary", .invalidKeyState, .versionNotPrimary),
            Line("versionUnknown", .invalidKeyState, .versionUnknown),
            Line("stateForbidsChange", .invalidKeyState, .stateForbidsChange(.destroyed)),
            Line("notDestroyed", .invalidKeyState, .notDestroyed),
            Line("usageUnknown", .invalidKeyState, .usageUnknown),
            Line("copyNeededByCluster", .invalidKeyState, .copyNeededByCluster),
            Line("mountClosed", .invalidKeyState, .mountClosed),
            Line("wouldLockOut", .invalidKeyState, .wouldLockOut),
            Line("wouldLoseQuorum", .invalidKeyState, .wouldLoseQuorum),
            Line("nodeNotFenced", .invalidKeyState, .nodeNotFenced),
            Line("nodeStillRunning", .invalidKeyState, .nodeStillRunning),
            Line("nodeUnreachable", .invalidKeyState, .nodeUnreachable),
            Line("nodeLeaving", .invalidKeyState, .nodeLeaving),
            Line("nodeReturning", .invalidKeyState, .nodeReturning),
            Line("diskUnknown", .invalidKeyState, .diskUnknown),
            Line("isolationEnded", .invalidKeyState, .isolationEnded),
            Line("noOtherLeader", .invalidKeyState, .noOtherLeader),
            Line("upgradeRequired", .invalidKeyState, .upgradeRequired),
            Line("groupRefused", .invalidKeyState, .groupRefused),
            Line("replicaStillNeeded", .invalidKeyState, .replicaStillNeeded),
            Line("topologyRefused", .invalidKeyState, .topologyRefused),
            Line("topologyIncomplete", .invalidKeyState, .topologyIncomplete),
            Line("removalNotAllowed", .invalidKeyState, .removalNotAllowed),
            Line("epochNotInUse", .invalidKeyState, .epochNotInUse),
            Line("auditHeadMissing", .invalidKeyState, .auditHeadMissing),
            Line("auditRetained", .invalidKeyState, .auditRetained(by: placement, age: 1)),
            Line("auditRetentionUnknown", .invalidKeyState, .auditRetentionUnknown),
            Line("noCustodians", .invalidKeyState, .noCustodians),
            Line("placementNotOpen", .invalidKeyState, .placementNotOpen(stage)),
            Line("placementNotEmpty", .invalidKeyState, .placementNotEmpty),
            Line("restoreUnfinished", .invalidKeyState, .restoreUnfinished(stage, canReplace: true)),
            Line("restoreIncomplete", .invalidKeyState, .restoreIncomplete),
            Line("restoreOptionsDropped", .invalidKeyState, .restoreOptionsDropped(redo: true, hold: false)),
            Line("replacementDropsRedo", .invalidKeyState, .replacementDropsRedo),
            Line("survivorExists", .invalidKeyState, .survivorExists(placement, isBackupAhead: false)),
            Line("backupRevokesQuorum", .invalidKeyState, .backupRevokesQuorum),
            Line("directoryWithoutQuorum", .invalidKeyState, .directoryWithoutQuorum),
            Line("directoryHalted", .invalidKeyState, .directoryHalted(node: "n")),
            Line("recoveryNotNeeded", .invalidKeyState, .recoveryNotNeeded),
            Line("recoveryTooEarly", .invalidKeyState, .recoveryTooEarly),
            Line("recoverySourceNotFenced", .invalidKeyState, .recoverySourceNotFenced),
            Line("laterHistoryExists", .invalidKeyState, .laterHistoryExists(thanAt: "n")),
            Line("incarnationReused", .invalidKeyState, .incarnationReused(node: "n")),
            Line("placementForgotten", .invalidKeyState, .placementForgotten("eu")),
            Line("adoptionRefused", .invalidKeyState, .adoptionRefused),
            Line("sharesRequired", .invalidRequest, .sharesRequired),
            Line("fencingIncomplete", .invalidKeyState, .fencingIncomplete),
            Line("approvalPending", .approvalRequired, .approvalPending([])),
            Line("recoveryApprovalPending", .approvalRequired, .recoveryApprovalPending(approvals: 0, required: 1)),
            Line("restoreRunning", .generationConflict, .restoreRunning(placement)),
            Line("rateLimited", .quotaExceeded, .rateLimited(.key, retryAfterMilliseconds: 1)),
            Line("movedTo", .stale, .movedTo(endpoints: [])),
            Line("nodeFenced", .stale, .nodeFenced(node: "n", canReturn: true)),
            Line("epochKeyLost", .sealed, .epochKeyLost),
            Line("nonVoterLacksEpochKey", .sealed, .nonVoterLacksEpochKey),
        ]
    }

    /// The refusals that callers get under one of those names, and not as `refused.NAME`.
    static let namedRefusals: [Refusal.Reason: String] = [
        .keyDisabled: "keyDisabled", .versionOfDisabledKey: "keyDisabled", .stateDisabled: "keyDisabled",
        .statePendingDestruction: "pendingDestruction", .stateDestroyed: "destroyed", .stateCompromised: "compromised",
        .stateDeactivated: "deactivated", .statePending: "versionPending", .statePreActive: "versionPending",
        .versionExpired: "expired", .leaseEnded: "expired", .versionBelowFloor: "belowFloor",
        .versionNotPrimary: "versionNotPrimary", .versionMissing: "versionUnknown", .wrongPurpose: "wrongPurpose",
        .upgradeNotFinished: "upgradeRequired", .noSuchKey: "notFound.key", .transitKeyDeleted: "notFound.key",
        .noSuchVersion: "notFound.version", .noSuchEpoch: "notFound.epoch",
        .noSuchFormerHolder: "notFound.formerHolder", .noSuchTenantKey: "notFound.tenantKey",
        .noSuchPolicy: "notFound.policy", .noSuchGrant: "notFound.grant", .noSuchLimit: "notFound.limit",
        .noSuchApprovalRequest: "notFound.approvalRequest", .noSuchDestination: "notFound.backupDestination",
        .noSuchShare: "notFound.share", .noSuchNode: "notFound.node", .noSuchPlacement: "notFound.placement",
        .noSuchGroup: "notFound.group", .noSuchSecret: "notFound.resource", .noSuchSubscription: "notFound.resource",
    ]
}

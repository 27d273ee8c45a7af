extension KMSError {
    /// Why a call was refused, as precisely as any protocol needs it. Reasons are not stored. gRPC callers get the
    /// names in `ReasonNames.swift`, which never change.
    ///
    /// The type is indirect so that it adds only one word to the result of every call.
    package indirect enum Reason: Hashable, Sendable {
        // MARK: The state of a key or a version

        /// The key, or this version of it, is disabled.
        case keyDisabled
        case pendingDestruction
        case destroyed
        case compromised
        /// The version still decrypts and verifies, but protects no new data.
        case deactivated
        /// Imported material has passed its expiry date.
        case expired
        /// The version is older than the oldest one that the key allows.
        case belowFloor
        /// The version waits for its activation.
        case versionPending
        /// Only the primary version protects new data.
        case versionNotPrimary
        /// A cryptographic call names a version that the key does not have.
        case versionUnknown
        /// The key or version has this state, which does not allow the requested change.
        case stateForbidsChange(KeyStatus)
        /// Only a destroyed version has a receipt.
        case notDestroyed
        /// A holder has not reported whether the key is in use.
        case usageUnknown
        /// A subscription cannot be removed, because a Kubernetes cluster needs its copy.
        case copyNeededByCluster

        // MARK: The request

        /// The key's algorithm or purpose does not support the operation.
        case wrongPurpose
        /// The ciphertext belongs to a key that the caller may use, but has not named.
        case otherKeyExpected
        /// The ciphertext names a key that the placement does not have.
        case keyOfCiphertextUnknown
        case notFound(Missing)
        /// The name belongs to a key that is destroyed, or that has another specification.
        case differentKeyExists
        /// The KMIP binding exists with other terms, and the call has not asked to replace it.
        case differentBindingExists
        /// The mount accepts no writes, because its removal has begun.
        case mountClosed
        /// The subject of a revocation is a certificate authority.
        case subjectIsAuthority

        // MARK: Access

        /// No policy or grant allows the call. `scope` is the key, tenant or placement, and nil for the federation.
        case accessDenied(principal: String, action: Action, scope: String?)
        /// Only operators may call now. The payload is the reason that names the stage of the restore.
        case operatorsOnly(Reason?)
        /// These requests for approval are open. There is at least one.
        case approvalPending([PendingApproval])
        case recoveryApprovalPending(approvals: Int, required: Int)
        case rateLimited(RateLimit.Scope, retryAfterMilliseconds: UInt64)
        /// The change would leave the caller, or everybody, unable to undo it.
        case wouldLockOut

        // MARK: Nodes and the federation

        /// This node may not serve the placement. The holders have these API endpoints.
        case servedAt(endpoints: [String])
        /// This node holds the placement, but its region may not see plaintext. The holders that may have these API
        /// endpoints.
        case plaintextServedAt(endpoints: [String])
        /// The placement has left this node. The holders have these API endpoints.
        case movedTo(endpoints: [String])
        case nodeFenced(node: String, canReturn: Bool)
        case nodeNotFenced
        /// The node runs, and the call requires that it is stopped or lost.
        case nodeStillRunning
        /// A node that has to take part does not answer.
        case nodeUnreachable
        case nodeLeaving
        /// This node has never been connected to the disk that wants to rejoin.
        case diskUnknown
        /// Another call ended the isolation of the node before it was in force.
        case isolationEnded
        case noOtherLeader
        case wouldLoseQuorum
        /// Nodes run an older program, or the feature level has not been raised.
        case upgradeRequired
        /// The consensus layer refused the operation.
        case groupRefused
        /// The placement has not confirmed that a replica can be removed.
        case replicaStillNeeded
        /// The text is no valid topology for this node's release.
        case topologyUnreadable
        case topologyRefused
        case topologyIncomplete
        case removalNotAllowed
        /// The epoch is unknown, or its key is not needed any more.
        case epochNotInUse

        // MARK: The audit log

        case auditHeadMissing
        /// A placement that this node no longer holds still keeps the records. `age` is in milliseconds.
        case auditRetained(by: PlacementName, age: Int64)
        case auditRetentionUnknown

        // MARK: Backup, restore and recovery

        case noCustodians
        /// The node has neither enough shares nor its own key of an epoch that the backup needs.
        case sharesRequired
        /// The placement is being restored. The refusal names the stage.
        case placementNotOpen(Refusal)
        case placementNotEmpty
        case restoreRunning(PlacementName)
        /// The restore of another backup is unfinished. The refusal names its stage.
        case restoreUnfinished(Refusal, canReplace: Bool)
        /// Chunks or keys of the backup have not arrived.
        case restoreIncomplete
        /// The interrupted restore was to repeat lost changes, or to end in a hold, and this call omits that.
        case restoreOptionsDropped(redo: Bool, hold: Bool)
        /// The restore to be replaced was to repeat lost changes, and its replacement would open without them.
        case replacementDropsRedo
        /// A node still has rows of the placement.
        case survivorExists(PlacementName, isBackupAhead: Bool)
        case backupRevokesCaller
        case backupRevokesQuorum
        case directoryWithoutQuorum
        case recoveryNotNeeded
        /// The group or the node has not been quiet for long enough.
        case recoveryTooEarly
        /// The call recovers from a fenced node, and this node is not fenced.
        case recoverySourceNotFenced
        /// The node that has fenced this one runs.
        case laterHistoryExists(thanAt: String)
        /// An abandoned directory gave the node's incarnation, or a higher one, to another disk.
        case incarnationReused(node: String)
        /// A recovered directory has forgotten the placement, or a move of it.
        case placementForgotten(String)
        /// The topology has changed so that a forgotten placement does not fit into it.
        case adoptionRefused
        /// The node's replica of the directory has stopped.
        case directoryHalted(node: String)
        /// A node is coming back with its stores.
        case nodeReturning
        /// No survivor has an epoch key that the placement needs.
        case epochKeyLost
        /// The most advanced log is a non-voter's, and that node could not get an epoch key which the log needs.
        case nonVoterLacksEpochKey
        /// The directory is recovered, and some lost nodes are not fenced yet.
        case fencingIncomplete

        /// Any other refusal of a state machine. Its number tells which.
        case refused(Refusal)
    }

    /// The kind of thing that was not found.
    package enum Missing: Hashable, Sendable {
        case key, version, tenant, tenantKey, epoch, placement, group, node, formerHolder
        case policy, grant, limit, approvalRequest, backupDestination, share, report
        /// The state that a node keeps between the calls of one backup or restore.
        case session
        /// `kind` is the name of a `ResourceKind`.
        case resource(kind: String)
    }

    /// A request for approval that lacks votes.
    package struct PendingApproval: Hashable, Sendable {
        package let id: [UInt8]
        package let placement: PlacementName
        package let approvals: Int
        package let required: UInt64
    }
}

extension KMSError.Reason {
    /// The code of every error with this reason.
    package var code: KMSError.Code {
        switch self {
        case .keyDisabled, .pendingDestruction, .destroyed, .compromised, .deactivated, .expired, .belowFloor,
            .versionPending, .versionNotPrimary, .versionUnknown, .stateForbidsChange, .notDestroyed, .usageUnknown,
            .wouldLockOut, .nodeNotFenced, .nodeStillRunning, .nodeUnreachable, .nodeLeaving, .diskUnknown,
            .isolationEnded, .noOtherLeader, .wouldLoseQuorum, .upgradeRequired, .groupRefused, .replicaStillNeeded,
            .topologyRefused, .topologyIncomplete, .removalNotAllowed, .epochNotInUse, .auditHeadMissing,
            .auditRetained, .auditRetentionUnknown, .noCustodians, .placementNotOpen, .placementNotEmpty,
            .restoreUnfinished, .restoreIncomplete, .restoreOptionsDropped, .replacementDropsRedo, .survivorExists,
            .backupRevokesQuorum, .directoryWithoutQuorum, .recoveryNotNeeded, .recoveryTooEarly,
            .recoverySourceNotFenced, .laterHistoryExists, .incarnationReused, .placementForgotten, .adoptionRefused,
            .directoryHalted, .nodeReturning, .copyNeededByCluster,
            .fencingIncomplete,
            .mountClosed:
            .invalidKeyState
        case .wrongPurpose, .subjectIsAuthority, .sharesRequired, .topologyUnreadable: .invalidRequest
        case .otherKeyExpected, .keyOfCiphertextUnknown: .ciphertextRejected
        case .notFound: .keyNotFound
        case .differentKeyExists, .differentBindingExists: .alreadyExists
        case .accessDenied, .operatorsOnly, .backupRevokesCaller: .permissionDenied
        case .approvalPending, .recoveryApprovalPending: .approvalRequired
        case .rateLimited: .quotaExceeded
        case .servedAt, .plaintextServedAt: .sovereigntyViolation
        case .movedTo, .nodeFenced: .stale
        case .restoreRunning: .generationConflict
        case .epochKeyLost, .nonVoterLacksEpochKey: .sealed
        case .refused(let refusal): refusal.code
        }
    }
}

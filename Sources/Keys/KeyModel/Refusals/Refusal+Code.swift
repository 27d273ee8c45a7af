extension Refusal.Reason {
    /// The code that the caller gets. It never changes: rows below feature level `codedRefusals` hold it, and at every
    /// level it decides whether the refusal is stored.
    package var code: KMSError.Code {
        switch self {
        case .malformedFingerprint: .invalidRequest
        case .ambiguousSelectors: .invalidRequest
        case .keyNotImported, .versionStillPending: .invalidKeyState
        case .keyReplaced: .generationConflict
        case .transitKeyDeleted: .keyNotFound
        case .rotationUnderWay: .stale
        case .malformedTransitSettings, .malformedTransitVersions, .minimumAboveLatest, .floorBelowAvailable,
            .encryptionBelowDecryption, .trimBelowAvailable, .trimAboveMinimumVersions:
            .invalidRequest
        case .deletionNotAllowed, .nameTakenSinceDeletion, .latestVersionNotFromVault, .keyFromVault,
            .rotationLooserThanTenant, .keyHalfMoved:
            .invalidKeyState
        case .receiptsFromOneCloud, .replicasStillMoving: .invalidKeyState
        case .cloudLossNotSurvived, .cloudHoldsTooMany, .cloudChangeRefused: .invalidRequest
        case .tooManyNonVoters, .voterAndNonVoter: .invalidRequest
        case .versionNeededByCluster: .invalidKeyState
        case .clusterNotRecorded, .malformedClusterName, .unexpectedOverride: .invalidRequest
        case .algorithmNotReleasable, .algorithmNotExportable, .secretNotRegistered, .tooManyAttributes,
            .malformedAttributes, .objectDoesNotFitKey:
            .invalidRequest
        case .keyNeverRotates, .preActiveKeyCannotRotate, .statePreActive, .nothingToActivate: .invalidKeyState
        case .objectNameTaken: .alreadyExists
        case .labelTaken: .alreadyExists
        case .objectDateFixed, .protectionStopped, .processingNotStarted: .invalidKeyState
        case .objectDateOutOfRange, .replacementDoesNotFit: .invalidRequest
        case .usageMaskForbids: .permissionDenied
        case .partnerUnknown, .partnerTakesNoKeys, .unpublishableActions, .leaseOutOfRange, .malformedPull,
            .sourceOutsidePartner:
            .invalidRequest
        case .partnerOutsidePlacement, .partnerServesPlaintextOutside: .sovereigntyViolation
        case .keyNotPublishable, .endingKeyNotPublishable, .publicationWithoutApprovers, .partnerPlacementChanged,
            .notPublished, .versionAwaitsPartners, .partnerSilent, .noOpenPartnerWipe, .keyIsCopy, .copyDisabledByOwner,
            .leaseEnded:
            .invalidKeyState
        case .tooManyPartnersOfKey, .tooManyPublishedKeys, .tooManySubscriptions: .quotaExceeded
        case .pullOvertaken: .generationConflict
        case .actionNotPublished: .permissionDenied
        case .noSuchSubscription: .keyNotFound
        case .alreadySubscribed, .subscribedToOtherKey, .wipeStillReported: .alreadyExists
        case .cacheAgeOutOfRange: .invalidRequest
        case .keyNotCacheable, .versionStillCached: .invalidKeyState
        case .malformedSource, .noSuchSource: .invalidRequest
        case .tooManySources: .quotaExceeded
        case .mergeNotBegun, .mergeOvertaken, .warningsChanged: .generationConflict
        case .regionCannotServeAlone, .regionLacksNodes, .regionsInOneCloud, .regionsNotBalanced, .witnessNotApart,
            .groupHasNoWitness, .askerDoesNotVote:
            .invalidRequest
        case .witnessVotersUnnamed, .noFailoverOnRecord, .otherRegionAlone, .logBeforeBothRegions, .noNewKeysWhileAlone,
            .regionLacksReceipts:
            .invalidKeyState
        case .anotherWitness, .witnessTermOutdated, .modeOfAnotherTerm: .generationConflict
        case .unknownResourceKind: .unsupported
        case .malformedResourceName, .malformedResource, .resourceBodyTooLarge, .resourceEntrySize,
            .resourceChangedTwice:
            .invalidRequest
        case .resourceChanged: .generationConflict
        case .resourcePartsMissing: .stale
        case .malformedSecretPath, .malformedSecretMetadata, .malformedSecretImport, .secretSettingsOutOfRange,
            .secretCASRequired:
            .invalidRequest
        case .noSuchSecret: .keyNotFound
        case .secretDeletionProtected: .permissionDenied
        case .secretCASMismatch, .secretChanged: .generationConflict
        case .secretCreationDenied, .secretUpdateDenied, .secretVersionsProtected: .permissionDenied
        case .tooManyResources, .resourceQuotaExceeded, .tooManyUploads: .quotaExceeded
        case .nameTakenByResource: .alreadyExists
        case .placementHasResources: .invalidKeyState
        case .restoredResourceInvalid: .corruption
        case .timeBefore1970, .malformedCaller, .idempotencyKeyLength, .requestDigestLength, .idempotencyKeyReused,
            .unexpectedGeneration, .featureLevelFalls, .malformedKeyPart, .keyNameTooLong, .malformedKeyName,
            .malformedPlacementName, .malformedTenantName, .malformedPrincipal, .malformedPrincipalSegment,
            .principalNotExact, .tooManyTags, .malformedTag, .duplicateTag, .wrongPurpose, .importKeyNotConfined,
            .invalidExpiry, .wrapLength, .versionNotUnderTenantKey, .floorOutOfRange, .rotationAgeOutOfRange,
            .waitingPeriodOutOfRange, .tickTooLong, .epochCheckValueLength, .receiptDigestLength,
            .epochPeriodOutOfRange, .tenantWrapLength, .tenantKeyNotUnderEpoch, .holderCount, .duplicateHolder,
            .holderHasLaterIncarnation, .lastHolder, .replicaCount, .malformedHolder, .holderJurisdictions,
            .holderSealingKeyLength, .placementVersionZero, .plaintextJurisdictions, .plaintextOutsidePlacement,
            .allowedJurisdictions, .unsupportedReplicaCount, .stalenessOutOfRange, .malformedLeaderPreference,
            .tooFewPermittedNodes, .preferredRegionUnknown, .preferredRegionOutside, .nodeLossNotSurvived,
            .regionLossNotSurvived, .regionHasHolders, .regionCount, .duplicateRegion, .malformedRegionName,
            .malformedCloudName, .regionJurisdictions, .noJurisdictions, .tooManyJurisdictions, .malformedJurisdiction,
            .duplicateJurisdiction, .jurisdictionsNotSorted, .malformedPolicyName, .statementCount,
            .policyDocumentTooLong, .invalidStatement, .duplicateStatement, .malformedStatementID, .principalCount,
            .actionCount, .tooManyTagsOrConditions, .malformedTagOrCondition, .wrongGrantIssuer, .malformedGrantID,
            .malformedGrantName,
            .ungrantableActions, .malformedGrantContext, .grantExpired, .rateOutOfRange, .limitOutsidePlacement,
            .malformedRecipient, .approversOfAnotherGroup, .approverCount, .malformedApproverKey, .duplicateApprover,
            .changeTooLargeToApprove, .malformedLocation, .custodianCount, .malformedCustodianKey, .duplicateCustodian,
            .backupIntervalOutOfRange, .backupRetentionOutOfRange, .malformedBackupName, .malformedAuditHead,
            .auditHeadDiscontinuous, .federationIDLength, .operatorCount, .regionOrNodeCount, .foundingRegionUnknown,
            .duplicateFoundingNode, .invalidVoters, .malformedRevocationSubject, .malformedRevocationReason,
            .malformedNodeName, .nodeNumberZero, .storeIDLength, .nodeSealingKeyLength, .malformedNodeEndpoint,
            .malformedEndpoint, .announcedWithSealingKey, .newNodeIncarnation, .nodeRegionUnknown,
            .nodeNameOrRegionChanged, .invalidPlacement, .replicaCountDiffers, .duplicateReplicaNode, .unknownReplica,
            .malformedClaim:
            .invalidRequest
        case .upgradeNotFinished, .groupNotInitialized, .keyDisabled, .versionCannotActivate, .importedKeyCannotRotate,
            .endingKeyCannotRotate, .tenantEpochNotActive, .versionStillActive, .keyStateForbidsChange,
            .versionStateForbidsChange, .versionRecentlyUsed, .nothingDue, .statePending, .stateActive, .stateDisabled,
            .stateDeactivated, .stateCompromised, .statePendingDestruction, .stateDestroyed, .nothingToDeactivate,
            .nothingToCompromise, .nothingToSchedule, .nothingToCancel, .nothingToDestroy, .versionMissing,
            .versionInState, .versionOfDisabledKey, .versionBelowFloor, .versionExpired, .versionNotPrimary,
            .epochRetired, .tooFewReceipts, .receiptsFromOneRegion, .receiptsFromOneNode, .epochIsCurrent,
            .epochHasTenantKeys, .rewrapNotConfirmed, .earlierEpochNotRetired, .noActiveEpoch, .epochStillNeeded,
            .wipeNotRequested, .holderStillNeeded, .placementBeingRemoved, .placementHasKeys, .versionNotExportable,
            .exportObstructed, .exportWithoutApprovers, .rejectionIsFinal, .tooFewEligibleApprovers,
            .anotherRestoreUnfinished, .placementNotEmpty, .noRestoreUnderWay, .federationNotStarted, .nodeStillVotes,
            .nodeStillInGroup, .restoreInAnotherStage, .restoreHasNewKeys, .recoveryAheadOfBackup, .claimantFenced:
            .invalidKeyState
        case .otherPlacement, .receiptFromNonHolder, .confirmationFromNonHolder, .holderRegionUnknown,
            .holderJurisdictionsDiffer, .regionOutsidePlacement, .placementJurisdictionsFixed,
            .regionJurisdictionsFixed, .policyOutsidePlacement, .destinationOutsidePlacement, .anchorFromNonHolder,
            .directoryJurisdictionsFixed, .nodeOutsidePlacement:
            .sovereigntyViolation
        case .noSuchKey, .noSuchVersion, .noSuchEpoch, .noSuchFormerHolder, .noSuchTenantKey, .noSuchPolicy,
            .noSuchGrant, .noSuchLimit, .noSuchApprovalRequest, .noSuchDestination, .noSuchShare, .noSuchNode,
            .noSuchPlacement, .noSuchGroup:
            .keyNotFound
        case .keyExists, .keyIDReused, .tenantKeyExists, .groupAlreadyInitialized, .holderDiffers, .auditKeysChanged,
            .anotherFederationStarted, .nodeNumberTaken, .nodeNameTaken, .sealingKeyChanged, .groupDiffers,
            .directoryHasPolicies:
            .alreadyExists
        case .keyGenerationChanged, .laterVersionIsPrimary, .tenantHasNoKey, .tenantKeyConflict, .epochPending,
            .epochOutOfSequence, .epochNotCurrent, .tenantKeyOutOfSequence, .tenantKeyRewrapped, .tenantKeyOutgoing,
            .holderNotAssigned, .holderStillAssigned, .assignmentOutdated, .placementVersionOutdated,
            .policyVersionChanged, .policyNotCreated, .custodiansOrEpochsChanged, .escrowClosed,
            .auditHeadOutOfSequence, .revocationsChanged, .incarnationHasAnotherStore, .incarnationOutOfSequence,
            .placementHasAnotherGroup, .groupOutOfSequence, .groupChanged, .formerReplicaNotWiped, .restoreTakenOver,
            .partialRestoreNotBegun, .groupClaimed:
            .generationConflict
        case .tooManyVersions, .keyGenerationExhausted, .epochFull, .tooManyTenantKeys, .tooManyHolders,
            .tooManyPlacementPolicies, .tooManyDirectoryPolicies, .policyVersionExhausted, .tooManyGrants,
            .tooManyLimits, .tooManyApprovalRequests, .tooManyDestinations, .tooManyRegions, .tooManyRevocations,
            .tooManyNodes, .tooManyPlacements, .placementVersionExhausted, .tooManyGroups, .groupVersionExhausted:
            .quotaExceeded
        case .tenantKeyReplaced, .placementBeingRestored, .epochChangedDuringRestore, .placementAwaitsRedo,
            .placementHeld, .placementBeingDiscarded:
            .stale
        case .keyHierarchyBroken, .rewrapOfAnotherKey, .restoredTenantKeysUnordered, .restoredKeysCollide,
            .restoredVersionInvalid:
            .corruption
        case .placementHasApprovers, .pruneWithoutApprovers:
            .invalidKeyState
        case .auditRetentionOutOfRange:
            .invalidRequest
        case .approvalsUnverifiable:
            .unsupported
        case .approvalPending:
            .approvalRequired
        case .approvalRejected, .unknownApprover, .invalidApprovalSignature, .selfApproval:
            .permissionDenied
        }
    }
}

extension Refusal {
    /// Every reason for which a state machine refuses a command, and the details that some of them carry.
    ///
    /// The numbers are in rows: a released one keeps its meaning and its arguments, and is never used again. A new
    /// reason takes the next number of its hundred.
    package enum Reason: UInt32, Hashable, Sendable, CaseIterable {
        // Any command
        case timeBefore1970 = 100
        case malformedCaller = 101
        case idempotencyKeyLength = 102
        case requestDigestLength = 103
        case idempotencyKeyReused = 104
        case unexpectedGeneration = 105
        case upgradeNotFinished = 106
        case featureLevelFalls = 107
        case groupNotInitialized = 108
        case otherPlacement = 109

        // Names and tags
        case malformedKeyPart = 200
        case keyNameTooLong = 201
        case malformedKeyName = 202
        case malformedPlacementName = 203
        case malformedTenantName = 204
        case malformedPrincipal = 205
        case malformedPrincipalSegment = 206
        case principalNotExact = 207
        case tooManyTags = 208
        case malformedTag = 209
        case duplicateTag = 210

        // Keys and versions
        case noSuchKey = 300
        case keyExists = 301
        case keyIDReused = 302
        case wrongPurpose = 303
        case importKeyNotConfined = 304
        case invalidExpiry = 305
        case keyGenerationChanged = 306
        case keyDisabled = 307
        case tooManyVersions = 308
        case noSuchVersion = 309
        case versionCannotActivate = 310
        case laterVersionIsPrimary = 311
        case importedKeyCannotRotate = 312
        case endingKeyCannotRotate = 313
        case keyGenerationExhausted = 314
        case wrapLength = 315
        case versionNotUnderTenantKey = 316
        case tenantHasNoKey = 317
        case tenantKeyReplaced = 318
        case tenantKeyConflict = 319
        case tenantEpochNotActive = 320
        case keyNotImported = 390
        case versionStillPending = 391
        case malformedFingerprint = 392

        // States, rotation and destruction
        case floorOutOfRange = 400
        case rotationAgeOutOfRange = 401
        case waitingPeriodOutOfRange = 402
        case versionStillActive = 403
        case keyStateForbidsChange = 404
        case versionStateForbidsChange = 405
        case versionRecentlyUsed = 406
        case nothingDue = 407
        case keyHierarchyBroken = 408
        case tickTooLong = 409

        // Details: the state of a version, what a change requires, and why a version cannot be used
        case statePending = 500
        case stateActive = 501
        case stateDisabled = 502
        case stateDeactivated = 503
        case stateCompromised = 504
        case statePendingDestruction = 505
        case stateDestroyed = 506
        case nothingToDeactivate = 507
        case nothingToCompromise = 508
        case nothingToSchedule = 509
        case nothingToCancel = 510
        case nothingToDestroy = 511
        case versionMissing = 512
        case versionInState = 513
        case versionOfDisabledKey = 514
        case versionBelowFloor = 515
        case versionExpired = 516
        case versionNotPrimary = 517

        // Epochs
        case noSuchEpoch = 600
        case epochCheckValueLength = 601
        case epochPending = 602
        case epochOutOfSequence = 603
        case receiptDigestLength = 604
        case receiptFromNonHolder = 605
        case epochRetired = 606
        case tooFewReceipts = 607
        case receiptsFromOneRegion = 608
        case receiptsFromOneNode = 609
        case epochIsCurrent = 610
        case epochHasTenantKeys = 611
        case rewrapNotConfirmed = 612
        case earlierEpochNotRetired = 613
        case noActiveEpoch = 614
        case epochPeriodOutOfRange = 615
        case confirmationFromNonHolder = 616
        case epochStillNeeded = 617
        case wipeNotRequested = 618
        case noSuchFormerHolder = 619

        // Tenant keys
        case tenantWrapLength = 700
        case tenantKeyNotUnderEpoch = 701
        case epochNotCurrent = 702
        case epochFull = 703
        case tooManyTenantKeys = 704
        case tenantKeyOutOfSequence = 705
        case tenantKeyExists = 706
        case noSuchTenantKey = 707
        case tenantKeyRewrapped = 708
        case rewrapOfAnotherKey = 709
        case tenantKeyOutgoing = 710

        // Holders
        case groupAlreadyInitialized = 800
        case holderCount = 801
        case duplicateHolder = 802
        case holderDiffers = 803
        case holderNotAssigned = 804
        case tooManyHolders = 805
        case holderHasLaterIncarnation = 806
        case lastHolder = 807
        case holderStillAssigned = 808
        case holderStillNeeded = 809
        case assignmentOutdated = 810
        case replicaCount = 811
        case malformedHolder = 812
        case holderJurisdictions = 813
        case holderSealingKeyLength = 814
        case holderRegionUnknown = 815
        case holderJurisdictionsDiffer = 816
        case regionOutsidePlacement = 817

        // Placements
        case placementBeingRemoved = 900
        case placementHasKeys = 901
        case placementJurisdictionsFixed = 902
        case placementVersionOutdated = 903
        case placementVersionZero = 904
        case plaintextJurisdictions = 905
        case plaintextOutsidePlacement = 906
        case allowedJurisdictions = 907
        case unsupportedReplicaCount = 908
        case stalenessOutOfRange = 909
        case malformedLeaderPreference = 910
        case tooFewPermittedNodes = 911
        case preferredRegionUnknown = 912
        case preferredRegionOutside = 913
        case nodeLossNotSurvived = 914
        case regionLossNotSurvived = 915

        // Regions and jurisdictions
        case regionHasHolders = 1000
        case regionJurisdictionsFixed = 1001
        case regionCount = 1002
        case duplicateRegion = 1003
        case malformedRegionName = 1004
        case malformedCloudName = 1005
        case regionJurisdictions = 1006
        case noJurisdictions = 1007
        case tooManyJurisdictions = 1008
        case malformedJurisdiction = 1009
        case duplicateJurisdiction = 1010
        case jurisdictionsNotSorted = 1011

        // Policies
        case noSuchPolicy = 1100
        case policyVersionChanged = 1101
        case policyNotCreated = 1102
        case tooManyPlacementPolicies = 1103
        case tooManyDirectoryPolicies = 1104
        case policyVersionExhausted = 1105
        case policyOutsidePlacement = 1106
        case malformedPolicyName = 1107
        case statementCount = 1108
        case policyDocumentTooLong = 1109
        case invalidStatement = 1110
        case duplicateStatement = 1111
        case malformedStatementID = 1112
        case principalCount = 1113
        case actionCount = 1114
        case tooManyTagsOrConditions = 1115
        case malformedTagOrCondition = 1116
        case ambiguousSelectors = 1117

        // Grants, limits and exports
        case tooManyGrants = 1200
        case noSuchGrant = 1201
        case wrongGrantIssuer = 1202
        case malformedGrantID = 1203
        case ungrantableActions = 1204
        case malformedGrantContext = 1205
        case grantExpired = 1206
        case tooManyLimits = 1207
        case noSuchLimit = 1208
        case rateOutOfRange = 1209
        case limitOutsidePlacement = 1210
        case malformedRecipient = 1211
        case versionNotExportable = 1212
        case exportObstructed = 1213
        case exportWithoutApprovers = 1214
        case malformedGrantName = 1215

        // Approvals
        case approversOfAnotherGroup = 1300
        case approverCount = 1301
        case malformedApproverKey = 1302
        case duplicateApprover = 1303
        case approvalsUnverifiable = 1304
        case approvalPending = 1305
        case approvalRejected = 1306
        case noSuchApprovalRequest = 1307
        case unknownApprover = 1308
        case invalidApprovalSignature = 1309
        case selfApproval = 1310
        case rejectionIsFinal = 1311
        case tooFewEligibleApprovers = 1312
        case changeTooLargeToApprove = 1313
        case tooManyApprovalRequests = 1314
        case placementHasApprovers = 1370
        case pruneWithoutApprovers = 1371
        case auditRetentionOutOfRange = 1372

        // Backups
        case noSuchDestination = 1400
        case destinationOutsidePlacement = 1401
        case tooManyDestinations = 1402
        case malformedLocation = 1403
        case custodianCount = 1404
        case malformedCustodianKey = 1405
        case duplicateCustodian = 1406
        case custodiansOrEpochsChanged = 1407
        case escrowClosed = 1408
        case noSuchShare = 1409
        case backupIntervalOutOfRange = 1410
        case backupRetentionOutOfRange = 1411

        // Restores
        case placementBeingRestored = 1500
        case malformedBackupName = 1501
        case anotherRestoreUnfinished = 1502
        case placementNotEmpty = 1503
        case noRestoreUnderWay = 1504
        case epochChangedDuringRestore = 1505
        case restoredTenantKeysUnordered = 1506
        case restoredKeysCollide = 1507
        case restoredVersionInvalid = 1508
        case restoreTakenOver = 1509
        case restoreInAnotherStage = 1510
        case placementAwaitsRedo = 1511
        case placementHeld = 1512
        case placementBeingDiscarded = 1513
        case restoreHasNewKeys = 1514
        case recoveryAheadOfBackup = 1515
        case partialRestoreNotBegun = 1516

        // Audit heads
        case anchorFromNonHolder = 1600
        case malformedAuditHead = 1601
        case auditKeysChanged = 1602
        case auditHeadOutOfSequence = 1603
        case auditHeadDiscontinuous = 1604

        // The directory: the federation
        case federationNotStarted = 1700
        case anotherFederationStarted = 1701
        case federationIDLength = 1702
        case operatorCount = 1703
        case regionOrNodeCount = 1704
        case foundingRegionUnknown = 1705
        case duplicateFoundingNode = 1706
        case tooManyRegions = 1707
        case invalidVoters = 1708
        case malformedRevocationSubject = 1709
        case malformedRevocationReason = 1710
        case revocationsChanged = 1711
        case tooManyRevocations = 1712
        case directoryHasPolicies = 1713

        // The directory: nodes
        case noSuchNode = 1800
        case malformedNodeName = 1801
        case nodeNumberZero = 1802
        case storeIDLength = 1803
        case nodeSealingKeyLength = 1804
        case malformedNodeEndpoint = 1805
        case malformedEndpoint = 1806
        case nodeNumberTaken = 1807
        case nodeNameTaken = 1808
        case announcedWithSealingKey = 1809
        case newNodeIncarnation = 1810
        case tooManyNodes = 1811
        case nodeRegionUnknown = 1812
        case nodeNameOrRegionChanged = 1813
        case incarnationHasAnotherStore = 1814
        case sealingKeyChanged = 1815
        case incarnationOutOfSequence = 1816
        case nodeStillVotes = 1817
        case nodeStillInGroup = 1818

        // The directory: placements and their groups
        case noSuchPlacement = 1900
        case invalidPlacement = 1901
        case tooManyPlacements = 1902
        case directoryJurisdictionsFixed = 1903
        case placementVersionExhausted = 1904
        case placementHasAnotherGroup = 1905
        case noSuchGroup = 1906
        case groupDiffers = 1907
        case groupOutOfSequence = 1908
        case tooManyGroups = 1909
        case replicaCountDiffers = 1910
        case groupVersionExhausted = 1911
        case groupChanged = 1912
        case formerReplicaNotWiped = 1913
        case duplicateReplicaNode = 1914
        case unknownReplica = 1915
        case nodeOutsidePlacement = 1916
        case malformedClaim = 1917
        case claimantFenced = 1918
        case groupClaimed = 1919

        // Resources
        case unknownResourceKind = 2000
        case malformedResourceName = 2001
        case malformedResource = 2002
        case resourceBodyTooLarge = 2003
        case resourceEntrySize = 2004
        case resourceChangedTwice = 2005
        case resourceChanged = 2006
        case resourcePartsMissing = 2007
        case tooManyResources = 2008
        case resourceQuotaExceeded = 2009
        case tooManyUploads = 2010
        case nameTakenByResource = 2011
        case placementHasResources = 2012
        case restoredResourceInvalid = 2013

        // Secrets
        case malformedSecretPath = 2050
        case malformedSecretMetadata = 2051
        case malformedSecretImport = 2052
        case secretSettingsOutOfRange = 2053
        case noSuchSecret = 2054
        case secretCASRequired = 2055
        case secretCASMismatch = 2056
        case secretChanged = 2057
        case secretCreationDenied = 2058
        case secretUpdateDenied = 2059
        case secretVersionsProtected = 2060
        case secretDeletionProtected = 2061

        // Transit keys
        case keyReplaced = 2500
        case transitKeyDeleted = 2501
        case rotationUnderWay = 2502
        case malformedTransitSettings = 2503
        case malformedTransitVersions = 2504
        case deletionNotAllowed = 2505
        case minimumAboveLatest = 2506
        case floorBelowAvailable = 2507
        case encryptionBelowDecryption = 2508
        case trimBelowAvailable = 2509
        case trimAboveMinimumVersions = 2510
        case nameTakenSinceDeletion = 2511
        case latestVersionNotFromVault = 2512
        case keyFromVault = 2513
        case rotationLooserThanTenant = 2514
        case keyHalfMoved = 2515

        // Survival of a cloud's loss
        case receiptsFromOneCloud = 2516
        case cloudLossNotSurvived = 2517
        case cloudHoldsTooMany = 2518
        case cloudChangeRefused = 2519
        case replicasStillMoving = 2520

        // Records of Kubernetes clusters
        case versionNeededByCluster = 2525
        case clusterNotRecorded = 2526
        case malformedClusterName = 2527
        case unexpectedOverride = 2528

        // Keys of KMIP clients
        case algorithmNotReleasable = 2529
        case algorithmNotExportable = 2530
        case secretNotRegistered = 2531
        case keyNeverRotates = 2532
        case preActiveKeyCannotRotate = 2533
        case objectNameTaken = 2534
        case tooManyAttributes = 2535
        case malformedAttributes = 2536
        case objectDoesNotFitKey = 2537
        case statePreActive = 2538
        case nothingToActivate = 2539
        case objectDateFixed = 2540
        case objectDateOutOfRange = 2541
        case replacementDoesNotFit = 2542
        case usageMaskForbids = 2543
        case protectionStopped = 2544
        case processingNotStarted = 2545

        // Publications and subscriptions
        case partnerUnknown = 2549
        case partnerTakesNoKeys = 2550
        case partnerOutsidePlacement = 2551
        case partnerServesPlaintextOutside = 2552
        case keyNotPublishable = 2553
        case endingKeyNotPublishable = 2554
        case publicationWithoutApprovers = 2555
        case unpublishableActions = 2556
        case leaseOutOfRange = 2557
        case tooManyPartnersOfKey = 2558
        case tooManyPublishedKeys = 2559
        case partnerPlacementChanged = 2560
        case notPublished = 2561
        case versionAwaitsPartners = 2562
        case partnerSilent = 2563
        case noOpenPartnerWipe = 2564
        case malformedPull = 2565
        case pullOvertaken = 2566
        case keyIsCopy = 2567
        case copyDisabledByOwner = 2568
        case leaseEnded = 2569
        case actionNotPublished = 2570
        case noSuchSubscription = 2571
        case sourceOutsidePartner = 2572
        case alreadySubscribed = 2573
        case wipeStillReported = 2574
        case tooManySubscriptions = 2575
        case subscribedToOtherKey = 2576

        // Holders without a vote
        case tooManyNonVoters = 2620
        case voterAndNonVoter = 2621

        // Cached data keys
        case cacheAgeOutOfRange = 2640
        case keyNotCacheable = 2641
        case versionStillCached = 2642

        // Labels of key pairs
        case labelTaken = 2660

        // Other histories
        case malformedSource = 2700
        case noSuchSource = 2701
        case tooManySources = 2702
        case mergeNotBegun = 2703
        case warningsChanged = 2704
        case mergeOvertaken = 2710

        // Two regions
        case regionCannotServeAlone = 2800
        case regionLacksNodes = 2801
        case regionsInOneCloud = 2802
        case regionsNotBalanced = 2803
        case witnessVotersUnnamed = 2804
        case witnessNotApart = 2805
        case groupHasNoWitness = 2806
        case anotherWitness = 2807
        case askerDoesNotVote = 2808
        case noFailoverOnRecord = 2809
        case otherRegionAlone = 2810
        case witnessTermOutdated = 2811
        case logBeforeBothRegions = 2812
        case modeOfAnotherTerm = 2813
        case noNewKeysWhileAlone = 2814
        case regionLacksReceipts = 2815
    }
}

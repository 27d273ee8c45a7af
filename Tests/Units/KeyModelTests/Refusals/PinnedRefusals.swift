/// What rows hold of each reason: `NUMBER NAME(KINDS OF ARGUMENTS) CODE | RELEASED SENTENCE`.
///
/// The sentences are those in the source of version 0.2, with the samples of `PinnedRefusal` as arguments. Never change
/// a line. A new reason gets a new line, which ends after the code because no release has a sentence for it.
enum PinnedRefusals {
    static let lines = """
        100 timeBefore1970() invalidRequest | the time of a command is before 1970
        101 malformedCaller(count) invalidRequest | the principal must be 1-10 bytes of printable ASCII
        102 idempotencyKeyLength(count) invalidRequest | an idempotency key has 1 to 10 bytes
        103 requestDigestLength(count) invalidRequest | a request digest has 1 to 10 bytes
        104 idempotencyKeyReused() invalidRequest | this idempotency key was used for another request
        105 unexpectedGeneration() invalidRequest | this command expects no generation
        106 upgradeNotFinished() invalidKeyState | finish the upgrade first: when every node runs the new program, run \
        `claviger cluster upgrade`
        107 featureLevelFalls() invalidRequest | the feature level is higher already and never falls
        108 groupNotInitialized() invalidKeyState | this group has not been tied to a placement yet
        109 otherPlacement(placement) sovereigntyViolation | this group belongs to placement p0
        200 malformedKeyPart() invalidRequest | the key part must be 1-128 of a-z, 0-9, -, . and _, with a letter or \
        digit at both ends
        201 keyNameTooLong() invalidRequest | the key name is longer than 256 bytes
        202 malformedKeyName() invalidRequest | a key name has three parts, placement/tenant/key, as eu/acme/orders
        203 malformedPlacementName() invalidRequest | the placement name must be 1-63 of a-z, 0-9 and -, with a letter \
        or digit at both ends
        204 malformedTenantName() invalidRequest | the tenant name must be 1-63 of a-z, 0-9 and -, with a letter or \
        digit at both ends
        205 malformedPrincipal() invalidRequest | a principal is spiffe://DOMAIN/PATH, as \
        spiffe://acme.example/workload/*
        206 malformedPrincipalSegment() invalidRequest | a principal's segments are letters, digits, '.', '-', '_', or \
        a lone '*'
        207 principalNotExact() invalidRequest | one SPIFFE id without '*' is needed, as \
        spiffe://acme.example/workload/till
        208 tooManyTags(count) invalidRequest | a key has at most 10 tags
        209 malformedTag() invalidRequest | a tag is 1-128 bytes of printable ASCII and a value of at most 256
        210 duplicateTag() invalidRequest | a tag is given twice
        300 noSuchKey(key) keyNotFound | there is no key eu/acme/k0
        301 keyExists(key) alreadyExists | the key eu/acme/k0 exists already
        302 keyIDReused() alreadyExists | the key id was used before
        303 wrongPurpose(name,alternatives) invalidRequest | the purpose of n0 is a1 or b1
        304 importKeyNotConfined() invalidRequest | a key for importing is neither imported nor exportable
        305 invalidExpiry() invalidRequest | an end date is for imported keys, and lies in the future
        306 keyGenerationChanged(number) generationConflict | the key changed meanwhile: its generation is 10
        307 keyDisabled(key) invalidKeyState | the key eu/acme/k0 is disabled
        308 tooManyVersions(count) quotaExceeded | a key has at most 10 versions
        309 noSuchVersion(key,version) keyNotFound | the key eu/acme/k0 has no version 11
        310 versionCannotActivate(version,key) invalidKeyState | version 10 of the key eu/acme/k1 cannot become active
        311 laterVersionIsPrimary(key,version) generationConflict | the key eu/acme/k0 protects with the later version \
        11
        312 importedKeyCannotRotate(key) invalidKeyState | the key eu/acme/k0 is imported: import new material under \
        another name
        313 endingKeyCannotRotate(key) invalidKeyState | the key eu/acme/k0 is destroyed or scheduled for destruction
        314 keyGenerationExhausted() quotaExceeded | the key was changed too often
        315 wrapLength(count) invalidRequest | a wrap has 1 to 10 bytes
        316 versionNotUnderTenantKey() invalidRequest | a key version is wrapped under a tenant key
        317 tenantHasNoKey(tenant) generationConflict | the tenant t0 has no key yet
        318 tenantKeyReplaced(tenant,tenantKey) stale | the tenant t0 wraps with key 11 now
        319 tenantKeyConflict(tenant,tenantKey) generationConflict | the tenant t0 wraps with key 11 now
        320 tenantEpochNotActive() invalidKeyState | the epoch of the tenant's key is not active
        390 keyNotImported(key) invalidKeyState
        391 versionStillPending(version,key) invalidKeyState
        392 malformedFingerprint() invalidRequest
        400 floorOutOfRange(version) invalidRequest | the floor is a version from 1 to the primary one, 10
        401 rotationAgeOutOfRange() invalidRequest | the age at which a key rotates is 1 hour to 3650 days
        402 waitingPeriodOutOfRange() invalidRequest | the waiting period is out of range
        403 versionStillActive(version) invalidKeyState | version 10 is active: rotate or deactivate it first
        404 keyStateForbidsChange(key,detail,detail) invalidKeyState | the key eu/acme/k0 is it has expired: it has \
        expired
        405 versionStateForbidsChange(version,key,detail,detail) invalidKeyState | version 10 of the key eu/acme/k1 is \
        it has expired: it has expired
        406 versionRecentlyUsed(version,key) invalidKeyState | version 10 was used in the last 7 days: see `claviger \
        key usage eu/acme/k1`, and repeat with --even-if-used to destroy it all the same
        407 nothingDue() invalidKeyState | no version of the key is due for destruction
        408 keyHierarchyBroken() corruption | the key has no tenant key or no epoch
        409 tickTooLong() invalidRequest | a tick counts too much time
        500 statePending() invalidKeyState | pending
        501 stateActive() invalidKeyState | active
        502 stateDisabled() invalidKeyState | disabled
        503 stateDeactivated() invalidKeyState | deactivated
        504 stateCompromised() invalidKeyState | compromised
        505 statePendingDestruction() invalidKeyState | scheduled for destruction
        506 stateDestroyed() invalidKeyState | destroyed
        507 nothingToDeactivate() invalidKeyState | only what is active can be deactivated
        508 nothingToCompromise() invalidKeyState | nothing is left to mark as compromised
        509 nothingToSchedule() invalidKeyState | nothing is left to schedule
        510 nothingToCancel() invalidKeyState | no destruction waits
        511 nothingToDestroy() invalidKeyState | only what is scheduled for destruction can be destroyed
        512 versionMissing() invalidKeyState | there is no such version
        513 versionInState(detail) invalidKeyState | it is it has expired
        514 versionOfDisabledKey() invalidKeyState | the key is disabled
        515 versionBelowFloor(version) invalidKeyState | it is below the key's floor, version 10
        516 versionExpired() invalidKeyState | it has expired
        517 versionNotPrimary(version) invalidKeyState | version 10 is the primary one
        600 noSuchEpoch(epoch) keyNotFound | there is no epoch 10
        601 epochCheckValueLength() invalidRequest | an epoch's key check value has 1 to 64 bytes
        602 epochPending(epoch) generationConflict | epoch 10 is pending: activate or retire it first
        603 epochOutOfSequence(epoch) generationConflict | the last epoch is 10
        604 receiptDigestLength() invalidRequest | a receipt's digest has 1 to 64 bytes
        605 receiptFromNonHolder() sovereigntyViolation | only a holder can have received an epoch key
        606 epochRetired(epoch) invalidKeyState | epoch 10 is retired
        607 tooFewReceipts(epoch,count,count) invalidKeyState | epoch 10 has receipts from 11 holders and needs 12
        608 receiptsFromOneRegion(epoch) invalidKeyState | epoch 10 has receipts from fewer than two regions
        609 receiptsFromOneNode(epoch) invalidKeyState | epoch 10 has receipts from fewer than two nodes
        610 epochIsCurrent(epoch) invalidKeyState | epoch 10 is the one that wraps now
        611 epochHasTenantKeys(number,epoch) invalidKeyState | 10 tenant keys still need epoch 11
        612 rewrapNotConfirmed(name,epoch) invalidKeyState | node n0 has not confirmed the rewrap of epoch 11
        613 earlierEpochNotRetired(epoch) invalidKeyState | an epoch before 10 is not retired
        614 noActiveEpoch() invalidKeyState | the placement has no active epoch key yet
        615 epochPeriodOutOfRange() invalidRequest | an epoch lasts 1 hour to 7 days
        616 confirmationFromNonHolder() sovereigntyViolation | only holders confirm
        617 epochStillNeeded(epoch) invalidKeyState | epoch 10 is still needed
        618 wipeNotRequested(epoch) invalidKeyState | the replica was not told to wipe epoch 10
        619 noSuchFormerHolder() keyNotFound | no such former holder has yet to confirm its wipe
        700 tenantWrapLength(count) invalidRequest | a wrap has 1 to 10 bytes and its check value at most 64
        701 tenantKeyNotUnderEpoch() invalidRequest | a tenant key is wrapped under an epoch
        702 epochNotCurrent(epoch) generationConflict | epoch 10 is not the one that wraps now
        703 epochFull(epoch) quotaExceeded | epoch 10 wraps too many keys
        704 tooManyTenantKeys() quotaExceeded | a tenant has at most 1000 keys
        705 tenantKeyOutOfSequence(count) generationConflict | the tenant has 10 keys
        706 tenantKeyExists(tenantKey) alreadyExists | the tenant has key 10 already
        707 noSuchTenantKey(tenantKey) keyNotFound | the tenant has no key 10 to wrap again
        708 tenantKeyRewrapped(tenantKey,epoch) generationConflict | tenant key 10 is not wrapped under epoch 11 any \
        more
        709 rewrapOfAnotherKey() corruption | the new wrap does not hold the same tenant key
        710 tenantKeyOutgoing(tenantKey) generationConflict | tenant key 10 is on its way out
        800 groupAlreadyInitialized(placement) alreadyExists | this group is tied to placement p0 already
        801 holderCount(count) invalidRequest | a group begins with 1 to 10 holders
        802 duplicateHolder(name) invalidRequest | node n0 is named twice as a holder
        803 holderDiffers() alreadyExists | the replica is a holder with other properties
        804 holderNotAssigned(name) generationConflict | node n0 is not assigned to the group
        805 tooManyHolders(count) quotaExceeded | a group has at most 10 holders
        806 holderHasLaterIncarnation(name) invalidRequest | node n0 is a holder with a later incarnation
        807 lastHolder() invalidRequest | the last holder cannot be removed: every key would be lost
        808 holderStillAssigned() generationConflict | the holder is assigned to the group
        809 holderStillNeeded(name,detail) invalidKeyState | without node n0, it has expired
        810 assignmentOutdated() generationConflict | the group has a newer assignment
        811 replicaCount(count) invalidRequest | a group has 1 to 10 replicas
        812 malformedHolder() invalidRequest | a holder needs names of node and region, and a replica of node and \
        incarnation from 1
        813 holderJurisdictions(name,detail) invalidRequest | node n0: it has expired
        814 holderSealingKeyLength() invalidRequest | a holder's sealing key has 1 to 4096 bytes
        815 holderRegionUnknown(name) sovereigntyViolation | the region of node n0 is not known to the placement
        816 holderJurisdictionsDiffer(name) sovereigntyViolation | node n0 claims other jurisdictions than its region \
        has
        817 regionOutsidePlacement(name,placement) sovereigntyViolation | region n0 is outside placement p1
        900 placementBeingRemoved(placement) invalidKeyState | placement p0 is being removed
        901 placementHasKeys(placement) invalidKeyState | placement p0 has keys
        902 placementJurisdictionsFixed() sovereigntyViolation | the jurisdictions of a placement never change
        903 placementVersionOutdated(number) generationConflict | the placement's version is 10 already
        904 placementVersionZero() invalidRequest | a placement's version begins at 1
        905 plaintextJurisdictions(detail) invalidRequest | plaintext jurisdictions: it has expired
        906 plaintextOutsidePlacement() invalidRequest | plaintext can be served in allowed jurisdictions only
        907 allowedJurisdictions(detail) invalidRequest | allowed jurisdictions: it has expired
        908 unsupportedReplicaCount() invalidRequest | a placement has 1, 3, 5 or 7 replicas
        909 stalenessOutOfRange() invalidRequest | the largest staleness must be between 5 s and 24 h
        910 malformedLeaderPreference() invalidRequest | the leader preference is a list of at most 32 region names
        911 tooFewPermittedNodes(count,count) invalidRequest | 10 replicas are asked for and 11 permitted nodes exist
        912 preferredRegionUnknown(name) invalidRequest | the preferred region n0 is not known
        913 preferredRegionOutside(name) invalidRequest | the preferred region n0 is outside the allowed jurisdictions
        914 nodeLossNotSurvived() invalidRequest | one replica does not survive the loss of its node
        915 regionLossNotSurvived(count,count) invalidRequest | 10 replicas in 11 permitted regions do not survive the \
        loss of a region
        1000 regionHasHolders(name) invalidRequest | region n0 has holders and cannot be left out
        1001 regionJurisdictionsFixed(name) sovereigntyViolation | the jurisdictions of region n0 never change
        1002 regionCount(count) invalidRequest | 1 to 10 regions are needed
        1003 duplicateRegion(name) invalidRequest | region n0 is named twice
        1004 malformedRegionName() invalidRequest | a region's name must be 1-63 of a-z, 0-9 and -
        1005 malformedCloudName(name) invalidRequest | the cloud of region n0 must be 1-63 of a-z, 0-9 and -
        1006 regionJurisdictions(name,detail) invalidRequest | region n0: it has expired
        1007 noJurisdictions() invalidRequest | at least one jurisdiction is needed
        1008 tooManyJurisdictions(count) invalidRequest | at most 10 jurisdictions can be named
        1009 malformedJurisdiction() invalidRequest | a jurisdiction must be 1-63 of A-Z, 0-9 and -, beginning with a \
        letter
        1010 duplicateJurisdiction() invalidRequest | a jurisdiction is named twice
        1011 jurisdictionsNotSorted() invalidRequest | the jurisdictions are not sorted
        1100 noSuchPolicy() keyNotFound | there is no such policy
        1101 policyVersionChanged(name,number) generationConflict | policy n0 has version 11
        1102 policyNotCreated(name) generationConflict | there is no policy n0 yet
        1103 tooManyPlacementPolicies(count) quotaExceeded | a placement has at most 10 policies
        1104 tooManyDirectoryPolicies(count) quotaExceeded | the directory has at most 10 policies
        1105 policyVersionExhausted() quotaExceeded | the policy was changed too often
        1106 policyOutsidePlacement(placement) sovereigntyViolation | a policy here can speak of placement p0 only
        1107 malformedPolicyName() invalidRequest | a policy's name must be 1-63 of a-z, 0-9 and -
        1108 statementCount(name,count) invalidRequest | policy n0 must have 1 to 11 statements
        1109 policyDocumentTooLong(name,count) invalidRequest | the text kept with policy n0 has more than 11 bytes
        1110 invalidStatement(name,count,detail) invalidRequest | policy n0, statement 11: it has expired
        1111 duplicateStatement(name,name) invalidRequest | policy n0 has two statements n1
        1112 malformedStatementID() invalidRequest | the id must be 1-63 of a-z, 0-9 and -
        1113 principalCount(count) invalidRequest | 1 to 10 principals are needed
        1114 actionCount() invalidRequest | at least one action is needed, and none twice
        1115 tooManyTagsOrConditions(count,count) invalidRequest | at most 10 tags and 11 conditions are taken
        1116 malformedTagOrCondition() invalidRequest | a tag or a condition is too long or not printable
        1117 ambiguousSelectors() invalidRequest
        1200 tooManyGrants(count) quotaExceeded | a key has at most 10 grants
        1201 noSuchGrant(key) keyNotFound | the key eu/acme/k0 has no such grant
        1202 wrongGrantIssuer() invalidRequest | a grant's issuer is whoever asks for it
        1203 malformedGrantID() invalidRequest | a grant's id is 1-63 of a-z, 0-9 and -
        1204 ungrantableActions() invalidRequest | a grant names one or more of encrypt, decrypt, sign, verify, \
        generateMac, verifyMac, deriveSharedSecret, encapsulate, decapsulate, getPublicKey, generateDataKey, \
        generateDataKeyWithoutPlaintext, generateDataKeyPair, generateDataKeyPairWithoutPlaintext, reEncryptFrom, \
        reEncryptTo, asymmetricEncrypt, asymmetricDecrypt, describeKey, each once
        1205 malformedGrantContext(count) invalidRequest | a grant's context has at most 10 entries and 2048 bytes, \
        and each entry a name of its own
        1206 grantExpired() invalidRequest | a grant needs an end date in the future
        1207 tooManyLimits(count) quotaExceeded | a placement has at most 10 limits
        1208 noSuchLimit() keyNotFound | there is no such limit
        1209 rateOutOfRange(number) invalidRequest | rate and burst are from 1 to 10
        1210 limitOutsidePlacement(placement) invalidRequest | the key is not of placement p0
        1211 malformedRecipient() invalidRequest | a recipient is named by its SHA-256
        1212 versionNotExportable(key,version) invalidKeyState | the key eu/acme/k0 has no exportable version 11
        1213 exportObstructed(version,key,detail) invalidKeyState | version 10 of eu/acme/k1 cannot be exported: it \
        has expired
        1214 exportWithoutApprovers(placement) invalidKeyState | an export needs approval, and placement p0 has no \
        approvers: name them with `claviger approval configure`
        1215 malformedGrantName() invalidRequest
        1300 approversOfAnotherGroup() invalidRequest | the approvers are for another cluster or group
        1301 approverCount(count) invalidRequest | a placement has at most 10 approvers, and requires from one to all \
        of them
        1302 malformedApproverKey(name) invalidRequest | the key of n0 is no uncompressed point of P-256
        1303 duplicateApprover(name) invalidRequest | n0 has the name or the key of another approver
        1304 approvalsUnverifiable() unsupported | approvals cannot be verified here
        1305 approvalPending(id,count,number,placement) approvalRequired | request ab00 has 11 of 12 approvals: \
        approvers run `claviger approval approve p3 ab00 --key FILE`, then repeat this call
        1306 approvalRejected(id,names) permissionDenied | request ab00 was rejected by a1, b1
        1307 noSuchApprovalRequest() keyNotFound | no such request is open: it may be carried out or expired, or the \
        approvers have changed
        1308 unknownApprover() permissionDenied | no approver of this placement has this key
        1309 invalidApprovalSignature() permissionDenied | the signature is not the approver's for this request
        1310 selfApproval() permissionDenied | nobody approves their own request
        1311 rejectionIsFinal() invalidKeyState | the request was rejected, and a rejection is final
        1312 tooFewEligibleApprovers() invalidKeyState | this needs the approval of every approver, and nobody \
        approves their own request: somebody who is no approver has to ask
        1313 changeTooLargeToApprove() invalidRequest | the change is too large for one approval
        1314 tooManyApprovalRequests(count,count) quotaExceeded | at most 10 requests wait for approval, 11 of one \
        requester: carry some out, or have them rejected
        1370 placementHasApprovers(placement) invalidKeyState
        1371 pruneWithoutApprovers(placement) invalidKeyState
        1372 auditRetentionOutOfRange() invalidRequest
        1400 noSuchDestination(name) keyNotFound | there is no destination n0
        1401 destinationOutsidePlacement(placement,names) sovereigntyViolation | placement p0 allows a1, b1 only
        1402 tooManyDestinations(count) quotaExceeded | a placement has at most 10 destinations
        1403 malformedLocation(count) invalidRequest | a location has 1 to 10 bytes of printable ASCII
        1404 custodianCount(count) invalidRequest | a placement has 2 to 10 custodians, and requires from two to all \
        of them
        1405 malformedCustodianKey(name) invalidRequest | the key of n0 is no public key of X-Wing
        1406 duplicateCustodian(name) invalidRequest | n0 has the name or the key of another custodian
        1407 custodiansOrEpochsChanged() generationConflict | custodians or epochs have changed meanwhile: try again
        1408 escrowClosed() generationConflict | former custodians have this epoch key: wait for its turnover
        1409 noSuchShare() keyNotFound | this custodian was given no such share
        1410 backupIntervalOutOfRange() invalidRequest | backups are at most a year apart
        1411 backupRetentionOutOfRange() invalidRequest | backups are kept for 0 to 3650 days
        1500 placementBeingRestored(placement) stale | placement p0 is being restored
        1501 malformedBackupName() invalidRequest | a backup needs a name
        1502 anotherRestoreUnfinished(name) invalidKeyState | backup n0 is partly restored here: repeat that restore
        1503 placementNotEmpty(placement) invalidKeyState | placement p0 is not empty
        1504 noRestoreUnderWay() invalidKeyState | no restore is under way
        1505 epochChangedDuringRestore() stale | the epoch has turned over: repeat the restore
        1506 restoredTenantKeysUnordered() corruption | the keys of a tenant are not in order
        1507 restoredKeysCollide() corruption | two keys of the backup have one name or id
        1508 restoredVersionInvalid(id) corruption | a version of key ab00 is out of order, or has no tenant key
        1509 restoreTakenOver() generationConflict
        1510 restoreInAnotherStage() invalidKeyState
        1511 placementAwaitsRedo(placement) stale
        1512 placementHeld(placement) stale
        1513 placementBeingDiscarded(placement) stale
        1514 restoreHasNewKeys(placement) invalidKeyState
        1515 recoveryAheadOfBackup(placement) invalidKeyState
        1516 partialRestoreNotBegun() generationConflict
        1600 anchorFromNonHolder() sovereigntyViolation | only holders anchor
        1601 malformedAuditHead() invalidRequest | a part of the audit head is missing or too long
        1602 auditKeysChanged() alreadyExists | the signing keys of a holder never change
        1603 auditHeadOutOfSequence() generationConflict | the audit head does not follow the last one of this holder
        1604 auditHeadDiscontinuous() invalidRequest | the text of the audit head does not continue the last one of \
        this holder
        1700 federationNotStarted() invalidKeyState | the cluster has not been started yet
        1701 anotherFederationStarted() alreadyExists | another cluster was started here
        1702 federationIDLength() invalidRequest | a cluster id has 16 bytes
        1703 operatorCount(count) invalidRequest | 1 to 10 operators are needed
        1704 regionOrNodeCount(count,count) invalidRequest | 1 to 10 regions and 1 to 11 nodes are needed
        1705 foundingRegionUnknown(name) invalidRequest | the region of node n0 is not among the regions
        1706 duplicateFoundingNode(name) invalidRequest | node n0 or its number is named twice
        1707 tooManyRegions(count) quotaExceeded | a cluster has at most 10 regions
        1708 invalidVoters() invalidRequest | the directory needs an odd number of different voters
        1709 malformedRevocationSubject() invalidRequest | name a key as sha256: and 64 of 0-9 and a-f, or a SPIFFE id \
        of at most 512 bytes
        1710 malformedRevocationReason() invalidRequest | a reason is one line of at most 200 bytes
        1711 revocationsChanged() generationConflict | somebody else has changed the list meanwhile; try again
        1712 tooManyRevocations(count) quotaExceeded | the list has 10 entries; take off those whose certificates have \
        ended
        1713 directoryHasPolicies() alreadyExists
        1800 noSuchNode(number) keyNotFound | there is no node 10
        1801 malformedNodeName() invalidRequest | a node and its region need names
        1802 nodeNumberZero(name) invalidRequest | node n0: number and incarnation begin at 1
        1803 storeIDLength(name,count) invalidRequest | node n0: a store id has 11 bytes
        1804 nodeSealingKeyLength(name) invalidRequest | node n0: a sealing key has at most 4096 bytes
        1805 malformedNodeEndpoint(name) invalidRequest | node n0: an endpoint is HOST:PORT
        1806 malformedEndpoint() invalidRequest | an endpoint is HOST:PORT
        1807 nodeNumberTaken(number) alreadyExists | node number 10 is taken
        1808 nodeNameTaken(name) alreadyExists | another node is called n0
        1809 announcedWithSealingKey() invalidRequest | a node registers its sealing key itself
        1810 newNodeIncarnation() invalidRequest | a new node begins with incarnation 1
        1811 tooManyNodes(count) quotaExceeded | a cluster has at most 10 nodes
        1812 nodeRegionUnknown(name) invalidRequest | the region of node n0 is not known
        1813 nodeNameOrRegionChanged() invalidRequest | a node keeps its name and region
        1814 incarnationHasAnotherStore(number,name) generationConflict | incarnation 10 of node n1 has another store
        1815 sealingKeyChanged() alreadyExists | the sealing key of an incarnation never changes
        1816 incarnationOutOfSequence(name,number) generationConflict | node n0 has incarnation 11; only the next one, \
        on a new store, is taken
        1817 nodeStillVotes(name) invalidKeyState | node n0 still votes in the directory
        1818 nodeStillInGroup(name,number) invalidKeyState | node n0 is still in group 11
        1900 noSuchPlacement(placement) keyNotFound | there is no placement p0
        1901 invalidPlacement(placement,detail) invalidRequest | placement p0: it has expired
        1902 tooManyPlacements(count) quotaExceeded | a cluster has at most 10 placements
        1903 directoryJurisdictionsFixed(placement) sovereigntyViolation | the jurisdictions of placement p0 never \
        change
        1904 placementVersionExhausted() quotaExceeded | the placement was changed too often
        1905 placementHasAnotherGroup(placement) generationConflict | placement p0 has another group
        1906 noSuchGroup(number) keyNotFound | there is no group 10
        1907 groupDiffers(number) alreadyExists | group 10 is another one
        1908 groupOutOfSequence(number) generationConflict | the next group gets the id 10
        1909 tooManyGroups(count) quotaExceeded | a cluster has at most 10 groups
        1910 replicaCountDiffers(placement,count) invalidRequest | placement p0 asks for 11 replicas
        1911 groupVersionExhausted() quotaExceeded | the group was changed too often
        1912 groupChanged(number) generationConflict | group 10 changed meanwhile
        1913 formerReplicaNotWiped(number) generationConflict | node 10 has not wiped its former replica yet
        1914 duplicateReplicaNode(number) invalidRequest | node 10 is named twice
        1915 unknownReplica(number) invalidRequest | replica 10 is no node of this cluster, or a fenced incarnation
        1916 nodeOutsidePlacement(name,placement) sovereigntyViolation | node n0 is outside placement p1
        1917 malformedClaim() invalidRequest
        1918 claimantFenced(placement) invalidKeyState
        1919 groupClaimed(placement,name) generationConflict
        2000 unknownResourceKind(number) unsupported
        2001 malformedResourceName(count) invalidRequest
        2002 malformedResource(name,name) invalidRequest
        2003 resourceBodyTooLarge(name,count) invalidRequest
        2004 resourceEntrySize(count,count) invalidRequest
        2005 resourceChangedTwice(name,name) invalidRequest
        2006 resourceChanged(name,name) generationConflict
        2007 resourcePartsMissing(name,name) stale
        2008 tooManyResources(count) quotaExceeded
        2009 resourceQuotaExceeded(count) quotaExceeded
        2010 tooManyUploads(count,count) quotaExceeded
        2011 nameTakenByResource(key,name) alreadyExists
        2012 placementHasResources(placement,name) invalidKeyState
        2013 restoredResourceInvalid(name,name) corruption
        2050 malformedSecretPath(count) invalidRequest
        2051 malformedSecretMetadata(count,count,count) invalidRequest
        2052 malformedSecretImport(count) invalidRequest
        2053 secretSettingsOutOfRange(count) invalidRequest
        2054 noSuchSecret() keyNotFound
        2055 secretCASRequired() invalidRequest
        2056 secretCASMismatch() generationConflict
        2057 secretChanged() generationConflict
        2058 secretCreationDenied() permissionDenied
        2059 secretUpdateDenied() permissionDenied
        2060 secretVersionsProtected() permissionDenied
        2061 secretDeletionProtected() permissionDenied
        2500 keyReplaced(key) generationConflict
        2501 transitKeyDeleted() keyNotFound
        2502 rotationUnderWay(key) stale
        2503 malformedTransitSettings() invalidRequest
        2504 malformedTransitVersions(count) invalidRequest
        2505 deletionNotAllowed(key) invalidKeyState
        2506 minimumAboveLatest(version,version) invalidRequest
        2507 floorBelowAvailable(version) invalidRequest
        2508 encryptionBelowDecryption(version,version) invalidRequest
        2509 trimBelowAvailable(version) invalidRequest
        2510 trimAboveMinimumVersions(version) invalidRequest
        2511 nameTakenSinceDeletion(key) invalidKeyState
        2512 latestVersionNotFromVault(key) invalidKeyState
        2513 keyFromVault(key) invalidKeyState
        2514 rotationLooserThanTenant(tenant) invalidKeyState
        2515 keyHalfMoved(version) invalidKeyState
        2516 receiptsFromOneCloud(epoch) invalidKeyState
        2517 cloudLossNotSurvived(count,count) invalidRequest
        2518 cloudHoldsTooMany(placement,name,count,count) invalidRequest
        2519 cloudChangeRefused(name,detail) invalidRequest
        2520 replicasStillMoving(placement) invalidKeyState
        2525 versionNeededByCluster(version,key,names) invalidKeyState
        2526 clusterNotRecorded(name,key) invalidRequest
        2527 malformedClusterName(count) invalidRequest
        2528 unexpectedOverride(count) invalidRequest
        2529 algorithmNotReleasable(name) invalidRequest
        2530 algorithmNotExportable(name) invalidRequest
        2531 secretNotRegistered() invalidRequest
        2532 keyNeverRotates(key) invalidKeyState
        2533 preActiveKeyCannotRotate(key) invalidKeyState
        2534 objectNameTaken(tenant) alreadyExists
        2535 tooManyAttributes(count,count) invalidRequest
        2536 malformedAttributes() invalidRequest
        2537 objectDoesNotFitKey(name) invalidRequest
        2538 statePreActive() invalidKeyState
        2539 nothingToActivate() invalidKeyState
        2540 objectDateFixed(name) invalidKeyState
        2541 objectDateOutOfRange() invalidRequest
        2542 replacementDoesNotFit(key) invalidRequest
        2543 usageMaskForbids(name) permissionDenied
        2544 protectionStopped() invalidKeyState
        2545 processingNotStarted() invalidKeyState
        2549 partnerUnknown() invalidRequest
        2550 partnerTakesNoKeys(name) invalidRequest
        2551 partnerOutsidePlacement(name,name,placement) sovereigntyViolation
        2552 partnerServesPlaintextOutside(name,name,placement) sovereigntyViolation
        2553 keyNotPublishable(key) invalidKeyState
        2554 endingKeyNotPublishable(key) invalidKeyState
        2555 publicationWithoutApprovers(placement) invalidKeyState
        2556 unpublishableActions(alternatives) invalidRequest
        2557 leaseOutOfRange() invalidRequest
        2558 tooManyPartnersOfKey(key,count) quotaExceeded
        2559 tooManyPublishedKeys(count) quotaExceeded
        2560 partnerPlacementChanged(name,key) invalidKeyState
        2561 notPublished(key,name) invalidKeyState
        2562 versionAwaitsPartners(version,key,names) invalidKeyState
        2563 partnerSilent(name,version,key) invalidKeyState
        2564 noOpenPartnerWipe(name) invalidKeyState
        2565 malformedPull() invalidRequest
        2566 pullOvertaken() generationConflict
        2567 keyIsCopy(key,name) invalidKeyState
        2568 copyDisabledByOwner(key,name) invalidKeyState
        2569 leaseEnded() invalidKeyState
        2570 actionNotPublished(key,name,names) permissionDenied
        2571 noSuchSubscription(key) keyNotFound
        2572 sourceOutsidePartner(name,placement) invalidRequest
        2573 alreadySubscribed(key) alreadyExists
        2574 wipeStillReported(key) alreadyExists
        2575 tooManySubscriptions(count) quotaExceeded
        2576 subscribedToOtherKey(key,key,name) alreadyExists
        2620 tooManyNonVoters(count) invalidRequest
        2621 voterAndNonVoter(number) invalidRequest
        2640 cacheAgeOutOfRange() invalidRequest
        2641 keyNotCacheable(key) invalidKeyState
        2642 versionStillCached(version,key,name) invalidKeyState
        2660 labelTaken(tenant) alreadyExists
        2700 malformedSource() invalidRequest
        2701 noSuchSource(name) invalidRequest
        2702 tooManySources(count) quotaExceeded
        2703 mergeNotBegun(name) generationConflict
        2704 warningsChanged() generationConflict
        2710 mergeOvertaken(key) generationConflict
        2800 regionCannotServeAlone(name) invalidRequest
        2801 regionLacksNodes(name,count,count) invalidRequest
        2802 regionsInOneCloud(names) invalidRequest
        2803 regionsNotBalanced(placement,count,names) invalidRequest
        2804 witnessVotersUnnamed(placement) invalidKeyState
        2805 witnessNotApart(placement,name) invalidRequest
        2806 groupHasNoWitness(placement) invalidRequest
        2807 anotherWitness() generationConflict
        2808 askerDoesNotVote(number) invalidRequest
        2809 noFailoverOnRecord() invalidKeyState
        2810 otherRegionAlone(name) invalidKeyState
        2811 witnessTermOutdated(number) generationConflict
        2812 logBeforeBothRegions(number) invalidKeyState
        2813 modeOfAnotherTerm(number) generationConflict
        2814 noNewKeysWhileAlone(placement,name) invalidKeyState
        2815 regionLacksReceipts(epoch,name) invalidKeyState
        """
}

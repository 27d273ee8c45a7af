/// The sentences that callers get for refusals. No state machine reads them, so they may be reworded at any time.
/// They name no command-line flag: a protocol adds its own advice.
enum RefusalWording {
    /// The sentences of reasons that have no released one, and those that replace a released one. `{0}` stands for the
    /// first argument.
    static let templates: [Refusal.Reason: String] = [
        .malformedSecretPath: """
        the path of a secret, with its mount, has 1 to {0} bytes, no control character, and no segment that is empty, \
        a dot or two dots
        """,
        .malformedSecretMetadata: """
        custom_metadata validation failed: it has at most {0} entries, with different names of 1 to {1} bytes, values \
        of at most {2} bytes, and no control character
        """,
        .malformedSecretImport: """
        an import requires a version number above the current one and at most 2^53, no date before 1970, and an \
        origin of at most {0} bytes
        """,
        .secretSettingsOutOfRange:
            "max_versions must be from 0 to {0}, and delete_version_after must be from 0 to 100 years",
        .cacheAgeOutOfRange: "a cache policy has a maximum age of 1 second to 24 hours",
        .keyNotCacheable: "{0} makes no data keys, so it has no cache policy: that requires an aes-256 key",
        .labelTaken: "another key of tenant {0} has this label: choose another one, or relabel that key first",
        .malformedSource: "the description of a remnant or a backup is malformed",
        .noSuchSource:
            "the placement has no record of {0} with this digest: run `claviger recover` to list its sources",
        .tooManySources: "the placement has {0} remnants and backups on record: merge or discard some of them first",
        .mergeNotBegun: "the merge of {0} has ended or expired: retry the command",
        .mergeOvertaken: "key {0} has changed during its merge: retry the command",
        .warningsChanged: "the placement has further warnings by now: retry the command to see them",
        .versionStillCached: """
        callers' caches may seal under version {0} of {1} until {2}, and those messages could not be opened: retry \
        after that time
        """,
        .noSuchSecret: "there is no such secret",
        .secretCASRequired: "check-and-set parameter required for this call",
        .secretCASMismatch: "check-and-set parameter did not match the current version",
        .secretChanged: "the secret has changed meanwhile: read it again",
        .secretCreationDenied: "the secret has no version, so this write requires the action createSecret",
        .secretUpdateDenied: "the secret has a version, so this write requires the action updateSecret",
        .secretVersionsProtected: "a policy forbids destroySecret here, and so also forbids lowering max_versions",
        .secretDeletionProtected:
            "a policy forbids deleteSecret here, and so also forbids setting or shortening delete_version_after",
        .importedKeyCannotRotate: "the key {0} is imported",
        .versionRecentlyUsed: "version {0} was used in the last 7 days",
        .approvalPending: "request {0} has {1} of {2} approvals",
        .keyNotImported:
            "the key {0} was generated here, so it accepts no imported version: run `claviger key rotate {0}`",
        .versionStillPending:
            "version {0} of the key {1} is still waiting for a holder: retry when `claviger key show {1}` shows "
            + "it as active",
        .keyReplaced: "the name {0} has passed to another key meanwhile: retry if you mean that key",
        .transitKeyDeleted: "encryption key not found: it was deleted",
        .rotationUnderWay: "another rotation of the key {0} is under way, and this call has changed nothing: retry",
        .malformedTransitSettings: "the settings do not fit the key's type, or are too long",
        .malformedTransitVersions:
            "an import takes 1 to {0} versions with dates, in ascending order behind the last one",
        .deletionNotAllowed: "deletion is not allowed for the key {0}: set deletion_allowed in its config first",
        .minimumAboveLatest: "cannot set min encryption/decryption version {0}: the latest key version is {1}",
        .floorBelowAvailable: "cannot set min decryption version below the min available version {0}",
        .encryptionBelowDecryption: "cannot set min encryption version {0} below the min decryption version {1}",
        .trimBelowAvailable: "minimum available version cannot be decremented: it is {0}",
        .trimAboveMinimumVersions:
            "the minimum encryption and decryption versions must both be set to {0} or higher first",
        .nameTakenSinceDeletion:
            "the name {0} now belongs to another key or an alias: delete that one, then cancel again",
        .latestVersionNotFromVault:
            "the latest version of the key {0} was made here, so it takes no more versions from Vault",
        .keyFromVault: "the key {0} was moved in from Vault: rotate it, or run `claviger migrate vault` again",
        .rotationLooserThanTenant:
            "a period above the default of tenant {0} needs approval: create the key, then configure it",
        .keyHalfMoved:
            "the key's move from Vault has not reached version {0}: run `claviger migrate vault` again to complete it",
        .receiptsFromOneCloud: "the key of epoch {0} is in one cloud only: it waits for a holder in another cloud",
        .cloudLossNotSurvived:
            "{0} replicas on the permitted nodes of {1} clouds do not survive the loss of a cloud: add a node in "
            + "another cloud",
        .cloudHoldsTooMany:
            "placement {0} must survive the loss of a cloud, but {1} would hold {2} of its {3} replicas: first move a "
            + "replica to another cloud, or set `survive: region`",
        .tooManyNonVoters: "a placement has at most {0} non-voters",
        .voterAndNonVoter: "node number {0} cannot be both a voter and a non-voter of one placement",
        .cloudChangeRefused: "the cloud of region {0} cannot change, because {1}",
        .replicasStillMoving:
            "the replicas of placement {0} are still moving: retry when `claviger federation status` shows its new "
            + "voters",
        .versionNeededByCluster: """
        version {0} of the key {1} is needed by the Kubernetes cluster {2}: run `claviger kubernetes rewrite` and \
        record the cluster again, or run `claviger kubernetes forget` if the cluster or snapshot is gone
        """,
        .clusterNotRecorded: "the key {1} has no record of a cluster {0}: `claviger key usage {1}` lists its clusters",
        .malformedClusterName:
            "a cluster's name has 1 to {0} of a-z, 0-9, '-', '.' and '_', with a letter or digit at both ends",
        .unexpectedOverride: "only a floor or a destruction can override clusters, and at most {0} of them",
        .algorithmNotReleasable:
            "a key of {0} cannot be releasable: choose raw-aes-128, raw-aes-192 or raw-aes-256",
        .algorithmNotExportable:
            "a key of {0} cannot be exportable: make it releasable if KMIP clients are to fetch it",
        .secretNotRegistered: "only a KMIP client can make a key of the algorithm secret, by registering its bytes",
        .keyNeverRotates:
            "the key {0} never gets another version, because KMIP clients expect the same bytes under its id: "
            + "create a new key",
        .preActiveKeyCannotRotate: "the key {0} is pre-active: its KMIP client must activate it first",
        .objectNameTaken: "another KMIP object of tenant {0} has this Name: choose another one",
        .tooManyAttributes: "a key has at most {0} attributes, whose names and values have at most {1} bytes together",
        .malformedAttributes: "each attribute requires a name and an index of its own, and a Name must be a text",
        .objectDoesNotFitKey: "a key of {0} cannot be this kind of KMIP object",
        .statePreActive: "pre-active",
        .nothingToActivate: "only a pre-active key can be activated",
        .objectDateFixed: "the key's {0} cannot change any more: that date has come, or the key's state is beyond it",
        .objectDateOutOfRange: "a date of a KMIP object lies between the years 1970 and 9999",
        .replacementDoesNotFit:
            "only an AES key with the tenant and the tags of {0} can replace it, and it cannot be more releasable",
        .usageMaskForbids: "the key's Cryptographic Usage Mask does not allow {0}: use another key",
        .protectionStopped: "the key's Protect Stop Date has come, so it protects nothing new: use another key",
        .processingNotStarted: "the key's Process Start Date has not come: wait for that date",
        .partnerUnknown: "the placement has no partner of this name: `claviger partner list` shows its partners",
        .partnerTakesNoKeys: """
        the partner {0} has only callers: add it again from the file that `claviger partner describe` writes \
        there
        """,
        .partnerOutsidePlacement: """
        the partner {0} is under the jurisdiction {1}, which placement {2} does not allow: no key of that \
        placement can go there, but a policy can let the partner's callers use it here
        """,
        .partnerServesPlaintextOutside: """
        the partner {0} serves plaintext under the jurisdiction {1}, which servePlaintextAt of placement {2} \
        does not allow: the partner must narrow its rule, and be added again
        """,
        .keyNotPublishable:
            "the key {0} was not made exportable, so it can never be published: create an exportable key",
        .endingKeyNotPublishable: "the key {0} is destroyed or scheduled for destruction, so it cannot be published",
        .publicationWithoutApprovers:
            "a publication requires approval, and placement {0} has no approvers: name them first",
        .unpublishableActions: "a key is published for at least one of the actions {0}, and for no other",
        .leaseOutOfRange: "a lease lasts from 1 minute to 90 days",
        .tooManyPartnersOfKey:
            "the key {0} can be published to at most {1} partners, whose declarations have 16 KiB together",
        .tooManyPublishedKeys: "a placement publishes at most {0} keys at a time: revoke a publication first",
        .partnerPlacementChanged: """
        the name {0} stood for another placement, which has not reported its wipe of the key {1}: revoke that \
        publication and run `claviger partner attest-wipe`, or add the new partner under another name
        """,
        .notPublished:
            "the key {0} is not published to the partner {1}: `claviger publication list` shows its partners",
        .versionAwaitsPartners:
            "version {0} of the key {1} waits until the partner {2} has it, or until that partner's lease ends",
        .partnerSilent: "the partner {0} has not reported lately whether it uses version {1} of the key {2}",
        .noOpenPartnerWipe:
            "no wipe of the partner {0} is open: only a destroyed version or a revoked publication has one",
        .malformedPull: "the request or the answer of a pull is malformed",
        .pullOvertaken: "the key or the subscription has changed during the pull: the next pull repeats it",
        .keyIsCopy: """
        the key {0} is a copy from the partner {1}, who alone can change it or pass it on: here it can be \
        disabled, or wiped with `claviger subscription remove`
        """,
        .copyDisabledByOwner:
            "the partner {1} has disabled or withholds the key of which {0} is a copy: ask that partner",
        .leaseEnded: "the lease of this copy has ended: `claviger subscription list` shows why it was not renewed",
        .actionNotPublished: "the owner of the copy {0} has not published it for {1}, only for {2}",
        .noSuchSubscription: "there is no subscription {0}",
        .sourceOutsidePartner:
            "the partner {0} stands for its placement {1}, so only a key of that placement can be subscribed to",
        .subscribedToOtherKey: """
        {0} subscribes to {1} of the partner {2}: choose another name, or run `claviger subscription remove {0}` \
        first, which destroys any copy
        """,
        .alreadySubscribed: """
        the placement has a subscription to {0} already, and can have only one: use or remove the one that \
        `claviger subscription list` shows to its tenant
        """,
        .wipeStillReported: """
        the removed subscription {0} has yet to report its wipe to its owner: choose another name, or remove it \
        again without its report
        """,
        .tooManySubscriptions: "a placement has at most {0} subscriptions: remove one first",
        .malformedFingerprint: "the fingerprint of imported material has 32 bytes",
        .placementHasApprovers: "placement {0} has approvers, who must agree to its removal",
        .pruneWithoutApprovers:
            "placement {0} has no approvers who could allow a prune inside its minimum audit retention",
        .auditRetentionOutOfRange: "the minimum audit retention is 0 to 36500 days",
        .restoreTakenOver:
            "another restore of this placement has begun: let it finish, or retry the command",
        .restoreInAnotherStage:
            "the restore is not in the stage for this step: `claviger doctor` names the next command",
        .placementAwaitsRedo: "placement {0} is closed until its lost disables and revocations are repeated",
        .placementHeld: """
        placement {0} is held after a restore or recovery, and serves operators only: an operator runs \
        `claviger placement open {0}`
        """,
        .placementBeingDiscarded: "the restore of placement {0} is being abandoned",
        .restoreHasNewKeys:
            "placement {0} has keys that were made since it was restored, so the restore cannot be abandoned",
        .recoveryAheadOfBackup: """
        placement {0} was recovered from a node, and only a backup that is not behind that node may replace \
        it
        """,
        .partialRestoreNotBegun:
            "this restore of a key or tenant has expired, or another has begun: retry the command",
        .directoryHasPolicies: "the federation has policies already, so those of the backup are not installed",
        .malformedClaim: "the claim of a group is malformed",
        .claimantFenced: "this node is fenced, or no longer holds placement {0}: ask another holder",
        .groupClaimed: """
        node {1} has begun to restore or recover placement {0}: let it finish, or retry the command at that node
        """,
        .unknownResourceKind: "this version does not know resources of kind {0}: upgrade the nodes",
        .malformedResourceName: "the name of a resource must have 1 to {0} bytes and no control characters",
        .malformedGrantName: "the name of a grant has at most 256 characters of printable ASCII",
        .malformedResource: "the {0} {1} is malformed",
        .resourceBodyTooLarge: "the body of a resource of kind {0} may have at most {1} bytes",
        .resourceEntrySize: "one write may have 1 to {0} changes to resources, with at most {1} bytes in all",
        .resourceChangedTwice: "one write changes the {0} {1} twice",
        .resourceChanged: "the {0} {1} has changed meanwhile: read it again and retry",
        .resourcePartsMissing: "parts of the {0} {1} are missing or have expired: retry the write",
        .tooManyResources: "the tenant or the placement has reached its limit of {0} resources",
        .resourceQuotaExceeded: "the resources of the tenant or the placement would exceed their limit of {0} bytes",
        .tooManyUploads: "a tenant may have {0} large writes under way, and a placement {1}: retry later",
        .nameTakenByResource: "the name {0} is already in use by a resource of kind {1}",
        .placementHasResources: "placement {0} still has resources of kind {1}: remove them first",
        .restoredResourceInvalid: "the {0} {1} of the backup is incomplete or cannot be restored here",
        .regionCannotServeAlone:
            "region {0} must be known, and must be allowed to serve plaintext, because it may be all that is left",
        .regionLacksNodes: "region {0} needs {1} nodes for its half of the replicas, and has {2}",
        .regionsInOneCloud: "to survive the loss of a cloud, the regions {0} must be in different clouds",
        .regionsNotBalanced: "placement {0} needs {1} of its voters in each of the regions {2}",
        .witnessVotersUnnamed:
            "the directory must name its voters before it is the witness of placement {0}: apply the topology",
        .witnessNotApart:
            "the directory is the witness of placement {0}, and would have no majority without {1}: move its voters",
        .groupHasNoWitness: "placement {0} is not in two regions",
        .anotherWitness: "the replica's log names another history of the directory or of the placement",
        .askerDoesNotVote: "replica {0} is no voter of the placement",
        .noFailoverOnRecord: "no region is known to have every write, so none may go on alone",
        .otherRegionAlone: "region {0} has gone on alone, and may have writes that no other region has",
        .witnessTermOutdated: "the directory has term {0} on record for the placement",
        .logBeforeBothRegions: "the replica's log ends before term {0}, in which both regions have worked",
        .modeOfAnotherTerm: "the change of mode was meant for term {0}, which has ended",
        .noNewKeysWhileAlone: """
        placement {0} works alone in region {1}, and makes no new keys, versions or secrets meanwhile: retry when \
        the other region is back, or apply a topology with `newKeysWhileAlone: true`
        """,
        .regionLacksReceipts: "the key of epoch {0} has not reached a majority of the voters in region {1}",

        // Released sentences in the terms that the manual uses
        .unsupportedReplicaCount: "a placement has 1, 3, 5 or 7 replicas, or 2 or 6 in exactly two regions",
        .upgradeNotFinished:
            "finish the upgrade first: when every node runs the new program, run `claviger federation upgrade`",
        .importKeyNotConfined: "a wrapping key for imports cannot itself be imported or exportable",
        .invalidExpiry: "only an imported key can have an expiry date, and the date must be in the future",
        .laterVersionIsPrimary: "the later version {1} is already the primary version of the key {0}",
        .tenantKeyOutgoing: "tenant key {0} is being retired",
        .grantExpired: "a grant requires an expiry date in the future",
        .wrongGrantIssuer: "the issuer of a grant must be the caller",
        .policyOutsidePlacement: "a policy of placement {0} cannot select another placement",
        .ambiguousSelectors: "its selectors or conditions do not fit its actions: write a statement for each kind",
        .limitOutsidePlacement: "the key does not belong to placement {0}",
        .approversOfAnotherGroup: "the approvers are for another federation or group",
        .malformedApproverKey: "the key of {0} is not an uncompressed P-256 point",
        .malformedCustodianKey: "the key of {0} is not an X-Wing public key",
        .tooFewEligibleApprovers: """
        this change requires the approval of every approver, and nobody approves their own request: a caller who \
        is not an approver must request it
        """,
        .custodiansOrEpochsChanged: "the custodians or epochs changed during the call: retry",
        .anotherRestoreUnfinished: "backup {0} is partly restored here: retry that restore",
        .epochChangedDuringRestore: "the epoch has turned over: retry the restore",
        .federationNotStarted: "the federation has not been started yet",
        .anotherFederationStarted: "another federation was started here",
        .federationIDLength: "a federation ID has 16 bytes",
        .tooManyRegions: "a federation has at most {0} regions",
        .tooManyNodes: "a federation has at most {0} nodes",
        .tooManyPlacements: "a federation has at most {0} placements",
        .tooManyGroups: "a federation has at most {0} groups",
        .unknownReplica: "replica {0} is not a node of this federation, or is a fenced incarnation",
        .revocationsChanged: "another caller changed the list of revocations at the same time: retry",
        .tooManyRevocations: "the list of revocations has {0} entries: remove those whose certificates have expired",
    ]
}

extension Refusal {
    /// The sentence for the caller. It must never reach a replicated row.
    package var message: String { sentence { RefusalWording.templates[$0] ?? ReleasedSentences.templates[$0] } }

    /// The template with the arguments of this refusal in place of `{0}` to `{9}`.
    package func filling(_ template: String) -> String {
        sentence { $0 == reason ? template : RefusalWording.templates[$0] ?? ReleasedSentences.templates[$0] }
    }
}

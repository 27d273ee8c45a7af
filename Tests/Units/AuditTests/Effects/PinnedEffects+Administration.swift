import Audit
import KeyModel

/// The sentences about access, backups, the federation and resources.
extension PinnedEffects {
    static let access: [Pin] = [
        Pin("putPolicy", "policy shop", .access(.policyStored(name: "shop"))),
        Pin("putPolicy", "policy shop deleted", .access(.policyDeleted(name: "shop"))),
        Pin("putPolicy", "policy shop restored from backup B", .access(.policyRestored(name: "shop", backup: "B"))),
        Pin("putPolicy", "SHA-256 1f", .access(.policyText(digest: "1f"))),
        Pin("setApprovers", "rule of version 2", .access(.ruleAdopted(version: 2))),
        Pin("setApprovers", "maxStaleness 5 ms", .access(.maximumStaleness(milliseconds: 5))),
        Pin("setApprovers", "servePlaintextAt [EU, CH]", .access(.servesPlaintext(at: ["EU", "CH"]))),
        Pin(
            "createGrant", "grant:1f to spiffe://a/b: sign, verify",
            .access(.grantCreated(id: "1f", principal: "spiffe://a/b", actions: ["sign", "verify"]))),
        Pin("revokeGrant", "grant:1f revoked", .access(.grantRevoked(id: "1f"))),
        Pin("createGrant", "until 9999-12-31T23:59:59.000Z", .access(.grantEnds(at: 253_402_300_799_000))),
        Pin("createGrant", "name a, retiring principal \"\"", .access(.grantLabel(name: "a", retiringPrincipal: ""))),
        Pin("createGrant", "within the issuer's own rights", .access(.grantDelegated)),
        Pin(
            "createGrant", "context at least [job=a]",
            .access(.grantContext([EffectEntry("job", value: "a")], isExact: false))),
        Pin("createGrant", "context exactly []", .access(.grantContext([], isExact: true))),
        Pin(
            "setLimit", "limit of tenant acme: 100 a second, burst 200",
            .access(.limitSet(.tenant, subject: "acme", rate: 100, burst: 200))),
        Pin(
            "setLimit", "default limit of a flagged principal: 1 a second, burst 2",
            .access(.limitSet(.flagged, subject: "", rate: 1, burst: 2))),
        Pin("setLimit", "limit of key eu/acme/a removed", .access(.limitRemoved(.key, subject: "eu/acme/a"))),
        Pin("setLimit", "default limit of a principal removed", .access(.limitRemoved(.principal, subject: ""))),
        Pin("setApprovers", "approvers: 1 of [a, b]", .access(.approversSet(required: 1, members: ["a", "b"]))),
        Pin("setApprovers", "spiffe://a/b has fingerprint 1f", .access(.fingerprint(of: "spiffe://a/b", digest: "1f"))),
        Pin(
            "approve", "approval of request 1f by spiffe://a/b: delete policy a",
            .access(.vote(approves: true, request: [0x1f], signer: "spiffe://a/b", summary: "delete policy a"))),
        Pin(
            "approve", "rejection of request 1f by an unknown key: not open",
            .access(.vote(approves: false, request: [0x1f], signer: "an unknown key", summary: "not open"))),
        Pin("login", "login by approle web as secret id 1f", .access(.login(login))),
    ]

    static let epochsAndBackups: [Pin] = [
        Pin("manageEpochs", "turnover of epoch and tenant keys", .epoch(.turnover(withTenantKeys: true))),
        Pin("manageEpochs", "turnover of the epoch", .epoch(.turnover(withTenantKeys: false))),
        Pin(
            "manageEpochs", "epoch period 1 ms, backup retention 2 ms, audit retention 3 ms",
            .epoch(.configured(epochPeriod: 1, backupRetention: 2, auditRetention: 3))),
        Pin(
            "manageEpochs", "backup retention 2 ms",
            .epoch(.configured(epochPeriod: nil, backupRetention: 2, auditRetention: nil))),
        Pin("manageEpochs", "epoch key 1 wiped", .epoch(.keyWiped(.first))),
        Pin("manageEpochs", "disk 1 of node a attested as destroyed", .epoch(.diskAttested(node: "a", incarnation: 1))),
        Pin(
            "createBackup", "backup B begun: to file://a/b, shares to file://a/c",
            .backup(.begun(backup: "B", location: "file://a/b", sharesLocation: "file://a/c"))),
        Pin(
            "createBackup", "backup B is whole: 2 keys, at /b",
            .backup(.finished(backup: "B", keys: 2, location: "/b", hasConfirmedRevocations: true))),
        Pin(
            "createBackup", "backup B is whole: 2 keys, at /b; no quorum has confirmed its revocations",
            .backup(.finished(backup: "B", keys: 2, location: "/b", hasConfirmedRevocations: false))),
        Pin("manageBackups", "no backups are expected", .backup(.expected(everyMilliseconds: 0))),
        Pin("createBackup", "backups are expected every 5 ms", .backup(.expected(everyMilliseconds: 5))),
        Pin("manageBackups", "custodians: 2 of [a, b]", .backup(.custodiansSet(required: 2, members: ["a", "b"]))),
        Pin(
            "manageBackups", "destination /b is under EU, CH",
            .backup(.destinationSet(location: "/b", jurisdictions: ["EU", "CH"]))),
        Pin("manageBackups", "destination /b removed", .backup(.destinationRemoved(location: "/b"))),
        Pin(
            "manageBackups", "share of epoch key 1f wiped by a",
            .backup(.shareWiped(checkValue: [0x1f], custodian: "a"))),
        Pin("manageBackups", "shares reported: 1 present, 2 missing", .backup(.sharesReported(present: 1, missing: 2))),
        Pin("manageBackups", "missing [1f, 2e]", .backup(.sharesMissing(checkValues: [[0x1f], [0x2e]]))),
    ]

    static let restores: [Pin] = [
        Pin(
            "restoreBackup", "restore of backup B begun, shares: [a, b]",
            .restore(.begun(backup: "B", custodians: ["a", "b"], isRehearsal: false))),
        Pin(
            "restoreBackup", "rehearsal of backup B begun, shares: []",
            .restore(.begun(backup: "B", custodians: [], isRehearsal: true))),
        Pin("restoreBackup", "rows given up for backup B", .restore(.rowsGivenUp(forBackup: "B"))),
        Pin("restoreBackup", "chunk 1 of backup B", .restore(.chunk(1, backup: "B"))),
        Pin(
            "restoreBackup", "backup B restored: 2 keys",
            .restore(.finished(backup: "B", keys: 2, isRehearsal: false))),
        Pin(
            "restoreBackup", "backup B rehearsed: 2 keys",
            .restore(.finished(backup: "B", keys: 2, isRehearsal: true))),
        Pin("manageNodes", "disks from before backup B are turned away", .restore(.olderDisksTurnedAway(backup: "B"))),
        Pin("restoreBackup", "placement eu noted as restored", .restore(.restoreNoted(placement: "eu", asCopy: false))),
        Pin("restoreBackup", "placement eu noted as copied", .restore(.restoreNoted(placement: "eu", asCopy: true))),
        Pin("restoreBackup", "restore forgone", .restore(.restoreForgone)),
        Pin("restoreBackup", "placement started empty", .restore(.startedEmpty)),
        Pin("restoreBackup", "restore abandoned", .restore(.abandoned)),
        Pin(
            "restoreBackup", "partial restore from backup B begun, shares: [a]",
            .restore(.partBegun(backup: "B", custodians: ["a"], isRehearsal: false))),
        Pin(
            "restoreBackup", "rehearsal of a partial restore from backup B begun, shares: [a]",
            .restore(.partBegun(backup: "B", custodians: ["a"], isRehearsal: true))),
        Pin("restoreBackup", "with 2 later changes", .restore(.withLaterChanges(count: 2))),
        Pin("restoreBackup", "versions 1,2 added from backup B", .restore(.versionsAdded([.first, two], backup: "B"))),
        Pin("restoreBackup", "placement closed for the redo", .restore(.closedForRedo)),
        Pin(
            "restoreBackup",
            "repeated after a loss: disable 00000000000000010000000000000002, revoke "
                + "00000000000000010000000000000002 a",
            .restore(.repeated([.disableKey(key), .revokeGrant(key, id: "a")]))),
        Pin("restoreBackup", "redo ended", .restore(.redoEnded)),
        Pin("restoreBackup", "placement opened", .restore(.opened)),
        Pin(
            "recoverPlacement", "plan from entry 8 of a, lost: b, c, approved by: []",
            recovery(.planned, approvedBy: [])),
        Pin(
            "recoverPlacement", "recovery from entry 8 of a, lost: b, c, approved by: [\"d\"]",
            recovery(.begun, approvedBy: ["d"])),
        Pin(
            "recoverPlacement", "recovery from entry 8 of a, lost: b, c, approved by: [\"d\", \"e\"], done",
            recovery(.done, approvedBy: ["d", "e"])),
        Pin("recoverPlacement", "plan of an adoption", .restore(.adoptionPlanned)),
        Pin("recoverPlacement", "adoption of group 2 on a, b", .restore(.adopted(group: 2, voters: ["a", "b"]))),
        Pin("manageNodes", "remnant R written", .restore(.remnantWritten(id: "R"))),
        Pin("manageNodes", "remnant R erased", .restore(.remnantErased(id: "R"))),
        Pin(
            "restoreBackup", "source B opened for a merge, shares: [a, b]",
            .restore(.sourceOpened("B", custodians: ["a", "b"], isRehearsal: false))),
        Pin("restoreBackup", "chunk 2 of source a/R", .restore(.sourceChunk(2, source: "a/R"))),
        Pin("restoreBackup", "2 versions merged from source B", .restore(.versionsMerged(count: 2, source: "B"))),
        Pin("restoreBackup", "source B merged partly", .restore(.sourceMerged("B", isComplete: false))),
        Pin("restoreBackup", "discard of source B done", .restore(.sourceDiscarded("B", isRehearsal: false))),
        Pin("restoreBackup", "placement closed for source B", .restore(.closedForSource("B"))),
        Pin("recoverPlacement", "source a/R noted", .restore(.sourceNoted("a/R"))),
        Pin("recoverPlacement", "redo of 3 lost writes", .restore(.lostWritesRepeated(count: 3))),
        Pin("recoverPlacement", "warnings of lost writes acknowledged", .restore(.warningsAcknowledged)),
        Pin("recoverPlacement", "recovery concluded", .restore(.concluded)),
    ]

    static let federation: [Pin] = [
        Pin("applyTopology", "rehearsal", .federation(.rehearsal)),
        Pin("applyTopology", "1 changes", .federation(.topologyApplied(changes: 1))),
        Pin("applyTopology", "topology SHA-256 1f", .federation(.topologyText(digest: "1f"))),
        Pin(
            "applyTopology", "[+ node a, ~ nonVoters: [] -> [b]]",
            .federation(.plan(["+ node a", "~ nonVoters: [] -> [b]"]))),
        Pin("applyTopology", "removal of node a", .federation(.nodeRemoved("a"))),
        Pin(
            "manageNodes", "node a may come back with its stores as incarnation 2",
            .federation(.nodeReadmitted("a", incarnation: 2, keepsStores: true))),
        Pin(
            "manageNodes", "node a may come back with an empty disk as incarnation 2",
            .federation(.nodeReadmitted("a", incarnation: 2, keepsStores: false))),
        Pin("manageNodes", "feature level 4 to 5", .federation(.upgraded(from: 4, to: 5))),
        Pin("transferLeadership", "group 2 to any other voter", .federation(.leadershipTransferred(group: 2, to: nil))),
        Pin("transferLeadership", "group 2 to node a", .federation(.leadershipTransferred(group: 2, to: "a"))),
        Pin("manageNodes", "node a fences itself", .federation(.fencedByOrder(node: "a"))),
        Pin("manageNodes", "node a drains", .federation(.draining(node: "a"))),
        Pin("manageNodes", "out of service for 5 s", .federation(.isolated(seconds: 5))),
        Pin("manageNodes", "back in service", .federation(.backInService)),
        Pin("manageNodes", "revoke sha256:1f", .federation(.revoked(subject: "sha256:1f"))),
        Pin("manageNodes", "unrevoke spiffe://a/b", .federation(.unrevoked(subject: "spiffe://a/b"))),
        Pin("manageNodes", "replica and epoch keys wiped", .federation(.replicaWiped)),
        Pin(
            "manageNodes", "fenced replica removed, which ended with entry 8",
            .federation(.fencedReplicaRemoved(lastIndex: 8))),
        Pin("manageNodes", "goes on alone in region a", .federation(.alone(region: "a"))),
        Pin("manageNodes", "is no longer alone in one region", .federation(.noLongerAlone)),
        Pin("manageNodes", "prepared to be silent for 7000 ms", .federation(.silencePrepared(milliseconds: 7000))),
        Pin("manageNodes", "silent for at most 7000 ms", .federation(.silenceBegun(milliseconds: 7000))),
        Pin("manageNodes", "silent already", .federation(.silentAlready)),
        Pin("manageNodes", "silence ended", .federation(.silenceEnded)),
        Pin("manageNodes", "was not silent", .federation(.wasNotSilent)),
    ]

    static let nodes: [Pin] = [
        Pin("audit.detail", "rules, part 1 of 2: a", .node(.detail(label: "rules", part: 1, of: 2, text: "a"))),
        Pin(
            "audit.gap",
            "entries 1 to 21 of group 2 have no rows here: they came by a snapshot, or a recovery dropped them",
            .node(.gap(entries: 1...21, group: 2))),
        Pin("audit.unreadable", "a change by a", .node(.unreadableChange(principal: "a"))),
        Pin("audit.resume", "4 records were refused", .node(.resumed(refusedRecords: 4))),
        Pin("audit.prune", "records 1 to 9 pruned", .node(.pruned(1...9))),
        Pin("pruneAudit", "nothing pruned", .node(.nothingPruned)),
        Pin(
            "pruneAudit", "prune of records older than 2d, inside the minimum retention",
            .node(.earlyPrune(olderThan: 172_800_000))),
        Pin(
            "createReport", "report 1f: crypto-inventory at index 504",
            .node(.reportBegun(id: [0x1f], kind: "crypto-inventory", index: 504))),
        Pin(
            "manageNodes", "report on a drill that passed, SHA-256 1f",
            .node(.drillReported(passed: true, digest: [0x1f]))),
        Pin(
            "manageNodes", "report on a drill that failed, SHA-256 1f",
            .node(.drillReported(passed: false, digest: [0x1f]))),
        Pin("start", "unsealed by safe", .node(.unsealed(by: "safe"))),
        Pin("proveSeals", "a, b", .node(.seals(["a", "b"], isIncomplete: false))),
        Pin("rotateRootKey", "; files are still to be written", .node(.seals([], isIncomplete: true))),
        Pin("rewrapSeals", "kms: from key version 1 to 2", .node(.sealRewrapped("kms", fromKeyVersion: "1", to: "2"))),
        Pin("rewrapSeals", "kms: the key has a new name", .node(.sealKeyRenamed("kms"))),
        Pin("rewrapSeals", "kms: the root key is now bound to the node", .node(.sealBound("kms"))),
        Pin("anomaly", "flagged, score 2: rate", .node(.anomaly(isFlagged: true, score: 2, signals: ["rate"]))),
        Pin("anomaly", "not flagged, score 0: ", .node(.anomaly(isFlagged: false, score: 0, signals: []))),
        Pin(
            "authenticate", "3 refused; the last: a",
            .node(.authenticationsRefused(count: 3, fromFurtherSources: false, lastCause: "a"))),
        Pin(
            "authenticate", "3 refused from further sources; the last: a",
            .node(.authenticationsRefused(count: 3, fromFurtherSources: true, lastCause: "a"))),
    ]

    static let resources: [Pin] = [
        Pin(
            "tagKey", "put alias acme/a, body with SHA-256 1f",
            .resource(.put(ResourceEffect.Put(kind: "alias", path: "acme/a", bodyDigest: [0x1f])))),
        Pin(
            "useToken",
            "put token -/a, body with SHA-256 1f, stored body with SHA-256 2e, with a data key, "
                + "expires 2027-01-01T00:00:00Z", .resource(.put(putWithEverything))),
        Pin(
            "tagKey", "delete alias acme/a at generation 7",
            .resource(.deleted(kind: "alias", path: "acme/a", generation: 7))),
        Pin("manageMounts", "no mount a to remove", .resource(.noMountToRemove(path: "a"))),
        Pin("revokeLease", "no lease to revoke", .resource(.noLeaseToRevoke)),
        Pin("serveDatabase", "no work to confirm", .resource(.noWorkToConfirm)),
    ]

    static let summaries: [Pin] = [
        Pin(summary: "", .event(.unspecified)),
        Pin(summary: "retry of a change that was made before", .event(.retry)),
        Pin(summary: "credential created", .event(.credentialCreated)),
        Pin(summary: "credential revoked", .event(.credentialRevoked)),
        Pin(summary: "partner was added already", .event(.partnerPresent)),
        Pin(summary: "login method removed", .event(.loginMethodRemoved)),
        Pin(summary: "login role removed", .event(.loginRoleRemoved)),
        Pin(summary: "token renewed", .event(.tokenRenewed)),
        Pin(summary: "token revoked", .event(.tokenRevoked)),
        Pin(summary: "use of the token counted", .event(.tokenUseCounted)),
        Pin(summary: "last use of the token", .event(.tokenUsedUp)),
        Pin(summary: "wrapping token misused", .event(.wrappingTokenMisused)),
        Pin(summary: "child token created", .event(.childTokenCreated)),
        Pin(summary: "schedule stopped", .event(.scheduleStopped)),
        Pin(summary: "defaults of the mount removed", .event(.mountDefaultsRemoved)),
        Pin(summary: "record of a cluster", .event(.clusterRecord)),
        Pin(summary: "alias a created", .named(.aliasCreated, "a")),
        Pin(summary: "alias a unchanged", .named(.aliasUnchanged, "a")),
        Pin(summary: "alias a removed", .named(.aliasRemoved, "a")),
        Pin(summary: "record of cluster a", .named(.clusterRecord, "a")),
        Pin(summary: "KMIP caller a was bound already", .named(.kmipCallerPresent, "a")),
        Pin(summary: "KMIP caller a unbound", .named(.kmipCallerUnbound, "a")),
        Pin(summary: "name a revoked", .named(.nameRevoked, "a")),
        Pin(summary: "name a was revoked already", .named(.nameRevokedBefore, "a")),
        Pin(summary: "name a taken off the revocations", .named(.nameUnrevoked, "a")),
        Pin(summary: "name a was not on the list", .named(.nameNotRevoked, "a")),
        Pin(summary: "partner removed: a", .named(.partnerRemoved, "a")),
        Pin(summary: "keys of login method a replaced", .named(.loginKeysReplaced, "a")),
        Pin(summary: "keys of login method a unchanged", .named(.loginKeysUnchanged, "a")),
        Pin(summary: "login method a stored", .named(.loginMethodStored, "a")),
        Pin(summary: "login method a unchanged", .named(.loginMethodUnchanged, "a")),
        Pin(summary: "token of credential a stored", .named(.credentialTokenStored, "a")),
        Pin(summary: "answer wrapped behind token a", .named(.answerWrapped, "a")),
        Pin(summary: "answer behind token a unwrapped", .named(.answerUnwrapped, "a")),
        Pin(summary: "mount a tuned", .named(.mountTuned, "a")),
        Pin(summary: "mount a closed for its removal", .named(.mountClosed, "a")),
        Pin(summary: "mount a opened again", .named(.mountReopened, "a")),
        Pin(summary: "mount a removed", .named(.mountRemoved, "a")),
        Pin(summary: "database a is registered already", .named(.databasePresent, "a")),
        Pin(summary: "database a removed", .named(.databaseRemoved, "a")),
        Pin(summary: "database a removed with its mount", .named(.databaseRemovedWithMount, "a")),
        Pin(summary: "no database a to remove", .named(.databaseAbsent, "a")),
        Pin(summary: "lease of account a requested", .named(.leaseRequested, "a")),
        Pin(summary: "added from backup a", .named(.addedFromBackup, "a")),
        Pin(
            summary: "alias a moved here from the key with id 00000000000000010000000000000002",
            .aliasMoved("a", from: key)),
        Pin(summary: "description set", .annotation(kind: "description", isSet: true)),
        Pin(summary: "key-policy removed", .annotation(kind: "key-policy", isSet: false)),
        Pin(summary: "certificate of version 2 set", .certificate(of: two, isSet: true)),
        Pin(summary: "certificate of version 2 removed", .certificate(of: two, isSet: false)),
        Pin(
            summary: "cluster a recorded: live, writes from version 2 on, objects under versions 1 2",
            .clusterRecorded("a", liveCluster, isRepetition: false)),
        Pin(
            summary: "cluster a recorded again: snapshot, no objects",
            .clusterRecorded("a", emptySnapshot, isRepetition: true)),
        Pin(summary: "cluster a forgotten: snapshot, no objects", .clusterForgotten("a", emptySnapshot)),
        Pin(
            summary: "KMIP caller a bound for b, tenant c, not releasable",
            .kmipCallerBound("a", subject: "b", tenant: "c", isReleasable: false, jurisdictions: [])),
        Pin(
            summary: "KMIP caller a bound for b, tenant c, releasable, in EU and CH",
            .kmipCallerBound("a", subject: "b", tenant: "c", isReleasable: true, jurisdictions: ["EU", "CH"])),
        Pin(
            summary: "partner added for a, sha256:1f",
            .partnerStored(trustDomain: "a", fingerprint: "sha256:1f", isNew: true)),
        Pin(
            summary: "partner renewed for a, sha256:1f",
            .partnerStored(trustDomain: "a", fingerprint: "sha256:1f", isNew: false)),
        Pin(summary: "login by approle web as secret id 1f, token 2e", .login(login, accessor: "2e")),
        Pin(
            summary: "secret id 1f of approle/web created",
            .secretIDCreated(accessor: "1f", method: "approle", role: "web")),
        Pin(summary: "mount a/b of type kv added", .mountAdded(path: "a/b", type: "kv")),
        Pin(
            summary: "defaults of the mount, max_versions 2, cas_required true, delete_version_after 5 ms",
            .mountDefaults(settings)),
        Pin(
            summary: "rule pin of acme added with length 8 and 26 bits",
            .secretRuleStored(rule, tenant: "acme", isNew: true)),
        Pin(
            summary: "rule pin of acme replaced with length 8 and 26 bits",
            .secretRuleStored(rule, tenant: "acme", isNew: false)),
        Pin(summary: "rule pin of acme removed", .secretRuleRemoved("pin", tenant: "acme")),
        Pin(summary: "database a of engine mariadb registered", .databaseRegistered(path: "a", engine: "mariadb")),
        Pin(summary: "lease of account a renewed for 3600 s", .leaseRenewed(account: "a", seconds: 3600)),
        Pin(summary: "1 lease confirmed by the database", .leases(count: 1, .confirmed)),
        Pin(summary: "2 leases deleted by force", .leases(count: 2, .deletedByForce)),
        Pin(summary: "2 leases ended: token ended", .leases(count: 2, .ended(.tokenEnded))),
    ]
}

import KeyModel

/// The activities of OCSF's class API Activity, by their `activity_id`.
///
/// No switch in this file has a default, so that a new action or effect does not compile until it has an activity.
enum OCSFActivity: Int {
    case create = 1
    case read = 2
    case update = 3
    case delete = 4
    /// Uses of keys, and what a node notes about itself.
    case other = 99

    /// An action names the permission that a call needed. Where one permission covers several kinds of call, only the
    /// record's effect tells them apart.
    init(of record: AuditRecord) {
        let action = Action(rawValue: record.action)
        let effect = record.effect
        var usual = action.map(Self.init(usualOf:)) ?? Self(ofNodeAction: record.action)
        // The record of a cluster needs this permission, and destroys nothing.
        if action == .scheduleDestruction, effect.resourceSummary != nil { usual = .update }
        self = Self.told(by: effect, insteadOf: usual) ?? usual
    }

    /// Nil for `other`, where the schema wants the source's own word.
    var caption: String? {
        switch self {
        case .create: "Create"
        case .read: "Read"
        case .update: "Update"
        case .delete: "Delete"
        case .other: nil
        }
    }

    // MARK: Actions

    private init(usualOf action: Action) {
        switch action {
        case .createKey, .importKey, .createGrant, .createBackup, .restoreBackup, .createReport, .createSecret,
            .createSecretId, .createLease:
            self = .create
        case .describeKey, .listKeys, .getPolicy, .explainPolicy, .readCluster, .getPublicKey, .exportKey, .releaseKey,
            .getKeyUsage, .describeEpochs, .listGrants, .listLimits, .listApprovals, .describeBackups, .readAudit,
            .readSecret, .describeSecret, .listSecrets, .listLeases:
            self = .read
        case .rotateKey, .disableKey, .enableKey, .tagKey, .putPolicy, .applyTopology, .manageNodes,
            .transferLeadership, .deactivateKey, .compromiseKey, .setKeyFloor, .setRotation, .cancelDestruction,
            .manageEpochs, .setLimit, .setApprovers, .approve, .manageBackups, .recoverPlacement, .manageCredentials,
            .updateSecret, .configureSecret, .manageMounts, .scheduleSecret, .manageSecretRules, .setCachePolicy:
            self = .update
        // Only the record of the scheduling names who asked: at the deadline a node destroys the version by itself.
        case .scheduleDestruction, .destroyKey, .revokeGrant, .pruneAudit, .deleteSecret, .destroySecret,
            .revokePublication, .revokeLease:
            self = .delete
        case .encrypt, .decrypt, .sign, .verify, .generateMac, .verifyMac, .deriveSharedSecret, .encapsulate,
            .decapsulate, .generateDataKey, .generateDataKeyWithoutPlaintext, .generateDataKeyPair,
            .generateDataKeyPairWithoutPlaintext, .generateRandom, .reEncryptFrom, .reEncryptTo, .asymmetricEncrypt,
            .asymmetricDecrypt, .login, .useToken, .publishKey, .subscribeKey, .pullKeys, .serveDatabase:
            self = .other
        }
    }

    /// For the actions that no policy decides, and for those of a later release.
    private init(ofNodeAction action: String) {
        let changes: [String: OCSFActivity] = [
            "addSeal": .create, "rotateRootKey": .update, "removeSeals": .delete, "audit.prune": .delete,
        ]
        self = changes[action] ?? .other
    }

    // MARK: Effects

    /// Nil if the effect leaves it to the action. In a series, the first clause that tells an activity decides.
    private static func told(by effect: AuditEffect, insteadOf usual: OCSFActivity) -> OCSFActivity? {
        switch effect {
        case .empty, .unparsed, .use: nil
        case .series where effect.onlyDeletesResources: .delete
        case .series(let clauses): clauses.lazy.compactMap { told(by: $0, insteadOf: usual) }.first
        case .read: .read
        case .key(let effect): told(by: effect)
        case .partner(let effect): told(by: effect)
        case .secret(let effect): told(by: effect)
        case .resource(let effect): told(by: effect)
        case .access(let effect): told(by: effect)
        case .epoch(let effect): told(by: effect)
        case .backup(let effect): told(by: effect)
        case .restore(let effect): told(by: effect)
        case .federation(let effect): told(by: effect)
        case .node(let effect): told(by: effect)
        case .call(let effect): told(by: effect, insteadOf: usual)
        }
    }

    private static func told(by effect: CallEffect, insteadOf usual: OCSFActivity) -> OCSFActivity? {
        switch effect {
        case .dryRun: usual == .other ? .other : .read
        case .retry, .through, .throttled, .refused, .batchRefused, .repeated, .reason, .awaiting, .approved,
            .approvalUnknown, .generationAndApprovalUnknown, .notesLeftOut, .cut:
            nil
        }
    }

    private static func told(by effect: KeyEffect) -> OCSFActivity? {
        switch effect {
        case .floorMoved(_, _, let isDryRun): isDryRun ? .read : nil
        case .created, .createdForEncryption, .existsAlready, .receivedInTheClear, .named, .versionImported,
            .materialPresent, .versionsFromVault, .settingsFromVault, .expires, .exported, .versionAdded, .rotatedBy,
            .rotatedAfterRevocation, .awaitsActivation, .versionActivated, .versionActivatedLater, .activated,
            .versionsChanged, .disabled, .trimmed, .deleted, .destructionAfter, .destructionAfterMilliseconds,
            .evenIfUsed, .evenIfCached, .overridesClusters, .floor, .minimumEncryptionVersion, .allowsDeletion,
            .rotationAge, .rotationPolicy, .cachePolicy, .inherited, .tags, .tagsSet, .tagsRemoved, .attributes, .alias,
            .date, .replaces, .aliasMovedAway:
            nil
        }
    }

    private static func told(by effect: PartnerEffect) -> OCSFActivity? {
        switch effect {
        case .publication, .actions, .lease, .notAwaited, .wipeAttested, .pulledBy, .delivered, .leaseGranted,
            .confirmed, .versionsDeclaredWiped, .copyDeclaredWiped, .subscribed, .subscriptionRemoved,
            .removalNotReported, .pulledFrom, .statusAtOwner, .keyAtOwner, .received, .wipeRecordedByOwner,
            .copyWipedAfterLease:
            nil
        }
    }

    private static func told(by effect: SecretEffect) -> OCSFActivity? {
        switch effect {
        case .undeleted: .update
        case .patched, .imported, .importedAsDestroyed, .settingsImported, .generated, .generatedOnSchedule,
            .configured, .deleted, .destroyed, .absent:
            nil
        }
    }

    /// Deletions count only if no put stands beside them, which one clause does not tell.
    private static func told(by effect: ResourceEffect) -> OCSFActivity? {
        switch effect {
        case .changed, .put, .deleted, .cutShort, .noMountToRemove, .noLeaseToRevoke, .noWorkToConfirm: nil
        }
    }

    private static func told(by effect: AccessEffect) -> OCSFActivity? {
        switch effect {
        case .policyDeleted, .limitRemoved: .delete
        case .policyStored, .policyRestored, .policyText, .policyGeneration, .ruleAdopted, .maximumStaleness,
            .servesPlaintext, .grantCreated, .grantRevoked, .grantEnds, .grantLabel, .grantDelegated, .grantContext,
            .limitSet, .approversSet, .fingerprint, .vote, .login:
            nil
        }
    }

    private static func told(by effect: EpochEffect) -> OCSFActivity? {
        switch effect {
        case .keyWiped: .delete
        case .turnover, .configured, .diskAttested: nil
        }
    }

    private static func told(by effect: BackupEffect) -> OCSFActivity? {
        switch effect {
        case .destinationRemoved, .shareWiped: .delete
        case .begun, .finished, .expected, .custodiansSet, .destinationSet, .sharesReported, .sharesMissing: nil
        }
    }

    private static func told(by effect: RestoreEffect) -> OCSFActivity? {
        switch effect {
        case .begun(_, _, let isRehearsal), .partBegun(_, _, let isRehearsal), .finished(_, _, let isRehearsal):
            isRehearsal ? .read : nil
        case .recovery(let recovery): recovery.stage == .planned ? .read : nil
        case .adoptionPlanned: .read
        case .restoreNoted, .restoreForgone, .startedEmpty: nil
        case .remnantWritten: .create
        case .remnantErased: .delete
        case .begunWithCutList, .rowsGivenUp, .chunk, .olderDisksTurnedAway, .abandoned, .withLaterChanges,
            .versionsAdded, .versionsAddedWithCutList, .closedForRedo, .repeated, .repeatedInPart, .redoEnded, .opened,
            .sourceOpened, .sourceChunk, .versionsMerged, .sourceMerged, .sourceDiscarded, .closedForSource,
            .adopted, .sourceNoted, .lostWritesRepeated, .warningsAcknowledged, .concluded:
            nil
        }
    }

    private static func told(by effect: FederationEffect) -> OCSFActivity? {
        switch effect {
        case .rehearsal: .read
        case .nodeRemoved, .revoked, .replicaWiped, .fencedReplicaRemoved: .delete
        case .topologyApplied, .topologyText, .plan, .nodeReadmitted, .upgraded, .leadershipTransferred, .draining,
            .fencedByOrder,
            .isolated, .backInService, .unrevoked, .silencePrepared, .silenceBegun, .silentAlready, .silenceEnded,
            .wasNotSilent, .alone, .noLongerAlone:
            nil
        }
    }

    private static func told(by effect: NodeEffect) -> OCSFActivity? {
        switch effect {
        case .reportBegun, .drillReported: .create
        case .head, .detail, .gap, .unreadableChange, .resumed, .pruned, .nothingPruned, .earlyPrune, .unsealed, .seals,
            .sealRewrapped, .sealKeyRenamed, .sealBound, .anomaly, .authenticationsRefused:
            nil
        }
    }
}

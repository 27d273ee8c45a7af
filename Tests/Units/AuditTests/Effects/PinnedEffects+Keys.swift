import Audit
import KeyModel

/// The sentences about reads, calls, keys and secrets.
extension PinnedEffects {
    static let reads: [Pin] = [
        Pin("listKeys", "aliases", .read(.listed(.aliases))),
        Pin("listKeys", "publications", .read(.listed(.publications))),
        Pin("listKeys", "subscriptions", .read(.listed(.subscriptions))),
        Pin("describeSecret", "receipts", .read(.listed(.receipts))),
        Pin("getKeyUsage", "records of clusters", .read(.listed(.clusterRecords))),
        Pin("manageCredentials", "list", .read(.listed(.credentials))),
        Pin("listLeases", "databases listed", .read(.listed(.databases))),
        Pin("getPolicy", "list of KMIP bindings", .read(.listed(.kmipBindings))),
        Pin("listLeases", "leases listed", .read(.listed(.leases))),
        Pin("manageCredentials", "list login methods", .read(.listed(.loginMethods))),
        Pin("manageMounts", "mounts listed", .read(.listed(.mounts))),
        Pin("getPolicy", "list of partners", .read(.listed(.partners))),
        Pin("createReport", "public keys", .read(.listed(.reportKeys))),
        Pin("getPolicy", "list of revoked names", .read(.listed(.revokedNames))),
        Pin("describeKey", "what may still serve", .read(.shown(.reach))),
        Pin("manageSecretRules", "rules listed", .read(.listed(.secretRules))),
        Pin("listSecrets", "schedules listed", .read(.listed(.secretSchedules))),
        Pin("useToken", "visible mounts listed", .read(.listed(.visibleMounts))),
        Pin("createBackup", "retention of backups read", .read(.shown(.backupRetention))),
        Pin("useToken", "capabilities looked up", .read(.shown(.capabilities))),
        Pin("getPolicy", "description for partners", .read(.shown(.descriptionForPartners))),
        Pin("readAudit", "a fresh head", .read(.shown(.freshHead))),
        Pin("releaseKey", "released in the clear", .read(.shown(.keyMaterial))),
        Pin("manageCredentials", "show login method", .read(.shown(.loginMethod))),
        Pin("restoreBackup", "state of the restore read", .read(.shown(.restoreState))),
        Pin("listLeases", "unknown lease looked up", .read(.shown(.unknownLease))),
        Pin("useToken", "unknown mount looked up", .read(.shown(.unknownMount))),
        Pin("useToken", "mount a/b looked up", .read(.mount(path: "a/b"))),
        Pin("listLeases", "lease of account a looked up", .read(.lease(account: "a"))),
        Pin("useToken", "token 1f looked up", .read(.token(accessor: "1f"))),
        Pin("createSecretId", "role id of approle/web read", .read(.roleID(method: "approle", role: "web"))),
        Pin("serveDatabase", "1 account listed", .read(.accounts(count: 1))),
        Pin("serveDatabase", "work for 2 accounts given out", .read(.databaseWork(accounts: 2))),
        Pin("describeKey", "signed receipt, SHA-256 1f", .read(.signedReceipt(digest: [0x1f]))),
        Pin("readSecret", "no value: the version is destroyed", .read(.secretWithoutValue(isDestroyed: true))),
        Pin("readSecret", "no value: the version is deleted", .read(.secretWithoutValue(isDestroyed: false))),
        Pin(
            "readAudit", "0 records",
            .read(.auditRecords(count: 0, sequences: nil, jurisdictions: [], isPartial: false))),
        Pin(
            "readAudit", "3 records from 1 to 4 for EU,CH, partial",
            .read(.auditRecords(count: 3, sequences: 1...4, jurisdictions: ["EU", "CH"], isPartial: true))),
        Pin("readAudit", "to US,CH", .read(.auditRecordsRefused(jurisdictions: ["US", "CH"]))),
        Pin("createReport", "report 1f: waiting", .read(.reportPending(id: [0x1f]))),
        Pin(
            "createReport", "report 1f: from byte 7, SHA-256 2e",
            .read(.reportPage(id: [0x1f], offset: 7, digest: [0x2e]))),
        Pin("createBackup", "backup B: 3 chunks listed", .read(.backupChunks(backup: "B", count: 3))),
        Pin("createBackup", "chunk 0", .read(.backupChunk(0))),
        Pin("describeKey", "export refused", .read(.exportRefused)),
    ]

    static let uses: [Pin] = [
        Pin("getPublicKey", "3 versions", .use(.severalVersions(count: 3))),
        Pin("verify", "not valid", .use(.notValid)),
        Pin(
            "verify", "not valid: version 2 made it, and it is disabled",
            .use(.madeByUnusableVersion(two, reason: "it is disabled"))),
        Pin("decrypt", "the caller expected a ciphertext of another key", .use(.otherKeyExpected)),
        Pin("decrypt", "used a compromised version", .use(.compromisedVersion)),
        Pin("decrypt", "cached for 300 s", .use(.cached(seconds: 300))),
        Pin("generateRandom", "digest by sha256", .use(.digest(hash: "sha256"))),
        Pin("importKey", "wrapping key for eu/acme/a", .use(.wrappingKey(importedName: "eu/acme/a"))),
    ]

    static let calls: [Pin] = [
        Pin("encrypt", "dry run", .call(.dryRun)),
        Pin("createKey", "retry of a change that was made before", .call(.retry)),
        Pin("encrypt", "through alias Shop/Payments", .call(.through(noun: "alias", name: "Shop/Payments"))),
        Pin(
            "encrypt", "refused by the flagged principal's limit of 1 calls a second",
            .call(.throttled(.flagged, rate: 1))),
        Pin("putPolicy", "PutPolicy refused", .call(.refused(operation: "PutPolicy"))),
        Pin(
            "encrypt", "EncryptBatch refused after 2 items, whose results were not sent",
            .call(.batchRefused(operation: "EncryptBatch", afterItems: 2))),
        Pin(
            "describeKey", "repeated 5 times since 2026-12-26T07:27:39.898Z",
            .call(.repeated(times: 5, since: 1_798_270_059_898))),
        Pin("destroyKey", "reason: ticket 7", .call(.reason("ticket 7"))),
        Pin(
            "publishKey", "request 1f has 0 of 2 approvals",
            .call(.awaiting(.request([0x1f], approvals: 0, required: 2), leadsIn: false))),
        Pin(
            "recoverPlacement", "the recovery has 1 of 2 approvals",
            .call(.awaiting(.recovery(approvals: 1, required: 2), leadsIn: false))),
        Pin("exportKey", "approved in request 1f by [a, b]", .call(.approved(request: [0x1f], by: ["a", "b"]))),
        Pin("exportKey", "approval, if any, not known at this holder", .call(.approvalUnknown)),
        Pin(
            "putPolicy", "generation and approval, if any, not known at this holder",
            .call(.generationAndApprovalUnknown)),
        Pin("tagKey", "the rest is too long for this record", .call(.notesLeftOut)),
        Pin(
            "destroyKey", "reason: a [continued in audit.detail]",
            .series([.call(.reason("a")), .call(.cut(.continued))])),
        Pin(
            "destroyKey", "reason: a [cut; 3000 bytes in all]",
            .series([.call(.reason("a")), .call(.cut(.dropped(bytesInAll: 3000)))])),
        Pin(
            "destroyKey", "request 1f has 0 of 2 approvals: even if used",
            .series([.call(.awaiting(.request([0x1f], approvals: 0, required: 2), leadsIn: true)), .key(.evenIfUsed)])),
        Pin(
            "putPolicy", "generation 2; policy a deleted",
            .series([.access(.policyGeneration(2)), .access(.policyDeleted(name: "a"))])),
    ]

    static let keys: [Pin] = [
        Pin(
            "createKey", "algorithm ed25519, purpose sign, not exportable",
            .key(.created(KeyEffect.CreatedKey(algorithm: .ed25519, purpose: .signVerify)))),
        Pin(
            "importKey",
            "algorithm aes-256, purpose encrypt, exportable, imported, releasable, derived, "
                + "pre-active, expires 2027-01-01T00:00:00.000Z", .key(.created(keyWithEverything))),
        Pin("createKey", "for an encryption", .key(.createdForEncryption)),
        Pin("createKey", "the key exists already", .key(.existsAlready)),
        Pin("importKey", "received in the clear", .key(.receivedInTheClear)),
        Pin("importKey", "named old/Key", .key(.named(spelling: "old/Key"))),
        Pin(
            "importKey", "version 2 of the material with fingerprint 1f",
            .key(.versionImported(two, fingerprint: [0x1f]))),
        Pin("importKey", "version 2 has this material already", .key(.materialPresent(in: two))),
        Pin(
            "importKey", "versions from Vault with fingerprints [2:0102030405060708]",
            .key(.versionsFromVault([KeyEffect.ImportedVersion(number: two, fingerprint: Array(1...32))]))),
        Pin("importKey", "settings from Vault", .key(.settingsFromVault)),
        Pin("importKey", "expires -5 ms since 1970", .key(.expires(at: -5))),
        Pin("exportKey", "to the public key with SHA-256 1f", .key(.exported(recipientDigest: [0x1f]))),
        Pin("rotateKey", "new version added", .key(.versionAdded)),
        Pin("rotateKey", "rotated by age", .key(.rotatedBy(bound: "age"))),
        Pin("rotateKey", "rotated after the revocation of a publication", .key(.rotatedAfterRevocation)),
        Pin("rotateKey", "version 2 waits for its activation", .key(.awaitsActivation(two))),
        Pin("rotateKey", "version 2 activated", .key(.versionActivated(two))),
        Pin("rotateKey", "version 2 activated after its rotation was called", .key(.versionActivatedLater(two))),
        Pin("enableKey", "activated", .key(.activated)),
        Pin("destroyKey", "unchanged", .key(.versionsChanged(.each([]), atDeadline: false))),
        Pin(
            "destroyKey", "version 1 destroyed at the deadline",
            .key(.versionsChanged(versions(.destroyed), atDeadline: true))),
        Pin(
            "cancelDestruction", "version 1 pending, version 2 active, version 3 disabled, version 4 pre-active",
            .key(.versionsChanged(versions(.pending, .active, .disabled, .awaitingActivation), atDeadline: false))),
        Pin(
            "cancelDestruction", "version 1 deactivated, version 2 compromised",
            .key(.versionsChanged(versions(.deactivated, .compromised), atDeadline: false))),
        Pin(
            "scheduleDestruction", "5 versions from 2 to 7 scheduled for destruction",
            .key(
                .versionsChanged(
                    .range(count: 5, first: two, last: KeyVersionNumber(7), to: .scheduledForDestruction),
                    atDeadline: false))),
        Pin("cancelDestruction", "key disabled", .key(.disabled)),
        Pin("scheduleDestruction", "trimmed below version 2", .key(.trimmed(below: two))),
        Pin("scheduleDestruction", "deleted, and now named a~1f", .key(.deleted(newName: "a~1f"))),
        Pin("scheduleDestruction", "destruction after 7 days", .key(.destructionAfter(days: 7))),
        Pin("scheduleDestruction", "destruction after 1500 ms", .key(.destructionAfterMilliseconds(1500))),
        Pin("destroyKey", "even if used", .key(.evenIfUsed)),
        Pin("destroyKey", "even if cached", .key(.evenIfCached)),
        Pin("destroyKey", "overrides clusters [prod, staging]", .key(.overridesClusters(["prod", "staging"]))),
        Pin("setKeyFloor", "floor 1 -> 2", .key(.floorMoved(from: .first, to: two, isDryRun: false))),
        Pin("setKeyFloor", "floor 1 -> 2, dry run", .key(.floorMoved(from: .first, to: two, isDryRun: true))),
        Pin("tagKey", "floor 2", .key(.floor(two))),
        Pin("tagKey", "minimum encryption version 0", .key(.minimumEncryptionVersion(0))),
        Pin("tagKey", "deletion allowed", .key(.allowsDeletion(true))),
        Pin("tagKey", "deletion not allowed", .key(.allowsDeletion(false))),
        Pin("tagKey", "rotation age 9 ms", .key(.rotationAge(9))),
        Pin(
            "setRotation", "age 1 ms, uses 2, bytes 3", .key(.rotationPolicy(RotationPolicy(age: 1, uses: 2, bytes: 3)))
        ),
        Pin("setCachePolicy", "age 1000 ms, messages 2", .key(.cachePolicy(CachePolicy(maxAge: 1000, maxMessages: 2)))),
        Pin("setCachePolicy", "off", .key(.cachePolicy(.off))),
        Pin("setCachePolicy", "inherited", .key(.inherited)),
        Pin(
            "tagKey", "tags [owner=\"Ann Lee\", tier=\"\"]",
            .key(.tags([EffectEntry("owner", value: "Ann Lee"), EffectEntry("tier", value: "")]))),
        Pin("tagKey", "set tags []", .key(.tagsSet([]))),
        Pin("tagKey", "removed [a, b]", .key(.tagsRemoved(["a", "b"]))),
        Pin(
            "tagKey", "attributes [Name=disks]",
            .key(.attributes([EffectEntry("Name", value: "disks")], ofPublicHalf: false))),
        Pin(
            "tagKey", "attributes [x-Vendor] of the public half",
            .key(.attributes([EffectEntry("x-Vendor")], ofPublicHalf: true))),
        Pin("enableKey", "Activation Date 1970-01-01T00:00:01.000Z", .key(.date(.activation, at: 1000))),
        Pin("enableKey", "Process Start Date 1970-01-01T00:00:01.000Z", .key(.date(.processStart, at: 1000))),
        Pin("deactivateKey", "Protect Stop Date 1970-01-01T00:00:01.000Z", .key(.date(.protectStop, at: 1000))),
        Pin("deactivateKey", "Deactivation Date 1970-01-01T00:00:01.000Z", .key(.date(.deactivation, at: 1000))),
        Pin("createKey", "replaces the key eu/acme/disks", .key(.replaces("eu/acme/disks"))),
        Pin("tagKey", "alias current", .key(.alias("current"))),
        Pin("tagKey", "alias current moved to another key", .key(.aliasMovedAway("current"))),
    ]

    static let partners: [Pin] = [
        Pin("publishKey", "to partner bank", .partner(.publication(toPartner: "bank"))),
        Pin("publishKey", "actions [encrypt, decrypt]", .partner(.actions(["encrypt", "decrypt"]))),
        Pin("publishKey", "lease 60000 ms", .partner(.lease(milliseconds: 60000))),
        Pin("rotateKey", "version 2 does not wait for partners", .partner(.notAwaited(by: two))),
        Pin("manageEpochs", "attested the wipe of partner bank", .partner(.wipeAttested(partner: "bank"))),
        Pin("pullKeys", "partner bank", .partner(.pulledBy(partner: "bank"))),
        Pin("pullKeys", "delivered versions [1, 2]", .partner(.delivered([.first, two]))),
        Pin("pullKeys", "lease granted", .partner(.leaseGranted)),
        Pin("pullKeys", "confirms generation 2", .partner(.confirmed(generation: 2))),
        Pin("pullKeys", "wiped versions that it declares: 3", .partner(.versionsDeclaredWiped(count: 3))),
        Pin("pullKeys", "declares that its copy is wiped", .partner(.copyDeclaredWiped)),
        Pin(
            "subscribeKey", "to eu/acme/a of partner shop",
            .partner(.subscribed(source: "eu/acme/a", partner: "shop"))),
        Pin("destroyKey", "subscription removed", .partner(.subscriptionRemoved)),
        Pin("destroyKey", "not reported to the owner", .partner(.removalNotReported)),
        Pin("pullKeys", "from partner shop", .partner(.pulledFrom(partner: "shop"))),
        Pin("pullKeys", "status at the owner: published", .partner(.statusAtOwner(.published))),
        Pin(
            "pullKeys", "generation 3, disabled, primary version 2, destroyed versions: 1",
            .partner(.keyAtOwner(generation: 3, isEnabled: false, primary: two, destroyedVersions: 1))),
        Pin("pullKeys", "received versions [2]", .partner(.received([two]))),
        Pin("pullKeys", "the owner has recorded the wipe", .partner(.wipeRecordedByOwner)),
        Pin(
            "destroyKey", "copy 00000000000000010000000000000002 wiped seven days after its lease",
            .partner(.copyWipedAfterLease(key))),
    ]

    static let secrets: [Pin] = [
        Pin("updateSecret", "patch of version 3", .secret(.patched(basis: 3))),
        Pin("updateSecret", "imported", .secret(.imported)),
        Pin("createSecret", "imported as destroyed", .secret(.importedAsDestroyed)),
        Pin("updateSecret", "imported settings", .secret(.settingsImported)),
        Pin(
            "updateSecret", "generated by the rule pin with length 8 and 26 bits",
            .secret(.generated(by: rule, period: nil))),
        Pin(
            "updateSecret", "generated by the rule pin with length 8 and 26 bits, then every 60000 ms",
            .secret(.generated(by: rule, period: 60000))),
        Pin(
            "updateSecret", "generated on schedule by the rule pin with length 8 and 26 bits",
            .secret(.generatedOnSchedule(by: rule))),
        Pin(
            "configureSecret", "max_versions 2, cas_required true, delete_version_after 5 ms, custom_metadata changed",
            .secret(.configured(settings, changesMetadata: true))),
        Pin("deleteSecret", "deleted the current version", .secret(.deleted(nil))),
        Pin("deleteSecret", "deleted versions 1-3, 7", .secret(.deleted(VersionSet([1, 2, 3, 7])))),
        Pin("deleteSecret", "undeleted versions 2", .secret(.undeleted(VersionSet([2])))),
        Pin("destroySecret", "no such secret", .secret(.absent)),
    ]
}

import AccessOperations
import Audit
import AuditOperations
import Backup
import Compliance
import ComplianceOperations
import EpochOperations
import FederationOperations
import KeyCrypto
import KeyModel
import KeyOperations
import KeyReplication
import RecoveryOperations
import ServiceCore
import ServiceHarness

/// The real calls of every action, made at one node. Most are built to fail after their authorization, so that they
/// change nothing.
struct ActionCalls: Sendable {
    /// What a call names.
    enum Level: Sendable { case federation, placement, tenant, key }

    /// How statements that select only a part of what a call names bear on it.
    enum Parts: Sendable { case ignored, filtered, covered }

    /// One way to call an action. `call` returns whether the caller was shown what the call is about.
    struct Row: Sendable {
        let level: Level
        var parts = Parts.ignored
        var hasContext = false
        /// Whether the call brings the tags of a key to be made.
        var bringsTags = false
        /// Whether the call makes a key that starts without tags.
        var isUntagged = false
        /// Appended to the key's name, for a key that does not exist.
        var suffix = ""
        let call: @Sendable (Subject, RequestContext) async throws -> Bool
    }

    /// A key that exists, and a ciphertext of it.
    struct Subject: Sendable {
        let tenant: String
        let key: String
        let tags: [KeyTag]
        let ciphertext: [UInt8]

        var reference: KeyReference { KeyReference(key, context: [("purpose", "test")]) }

        func name(at level: Level) -> String {
            switch level {
            case .federation: ""
            case .placement: "eu"
            case .tenant: "eu/\(tenant)"
            case .key: key
            }
        }
    }

    /// A key that every caller of the table may use as the other side of a ReEncrypt.
    static let sharedKey = "eu/shared/target"
    /// Each subject has a releasable key with this suffix and the same tags.
    static let rawSuffix = "-raw"
    /// No key has this generation.
    private static let stale: UInt64 = 999

    let node: FederationNode
    private let audit: AuditService
    private let reports: ReportService
    private let federation: FederationService
    private let backups: BackupService
    private let restores: RestoreService
    private let recovery: RecoveryService
    private let manifest: [UInt8]
    /// The last record that a search looks at, since the table itself fills the log.
    var lastRecord: Int64 = 0

    private var keys: KeyService { node.keys }

    init(_ node: FederationNode) throws {
        self.node = node
        let key = try HybridSigningKey(seed: SecretBytes(count: 32) { $0.copyBytes(from: repeatElement(1, count: 32)) })
        audit = AuditService(core: node.core, directory: node.auditDirectory, key: key)
        reports = ReportService(core: node.core, signingKey: key)
        let services = try OperatorServices(node)
        federation = services.federation
        backups = services.backups
        restores = services.restores
        recovery = RecoveryService(federation: federation)
        manifest = try Self.manifestFile()
    }

    private static func manifestFile() throws -> [UInt8] {
        var manifest = BackupManifest()
        manifest.cluster = "07"
        manifest.placement = "eu"
        manifest.node = "a"
        manifest.required = 2
        manifest.epochs = [.init(number: 9, checkValue: [UInt8](repeating: 0, count: 16))]
        return try manifest.sealed(by: BackupCipher(epochKey: KeyType.aes256.generate()))
    }

    /// A whole report as JSON.
    func report(_ kind: Report.Kind, tenant: String = "", in context: RequestContext) async throws -> String {
        let id = try await reports.create(kind, as: .json, of: "eu", tenant: tenant, policy: "", in: context)
        while true {
            if let page = try await reports.read(id, of: "eu", from: 0, in: context) {
                return String(decoding: page.bytes, as: UTF8.self)
            }
        }
    }

    func search(tenant: String = "", in context: RequestContext) async throws -> [AuditRecord] {
        var query = AuditQuery()
        query.placement = "eu"
        query.through = lastRecord
        query.filter.tenant = tenant
        return try await audit.read(query, in: context).records.compactMap(\.record)
    }

    // MARK: The table

    /// The switch has no default, so a new action does not compile until it has its rows.
    func rows(of action: Action) -> [Row] {
        switch action {
        case .encrypt, .decrypt, .sign, .verify, .generateMac, .verifyMac, .deriveSharedSecret, .encapsulate,
            .decapsulate, .getPublicKey, .generateDataKey, .generateDataKeyWithoutPlaintext, .generateDataKeyPair,
            .generateDataKeyPairWithoutPlaintext, .reEncryptFrom, .reEncryptTo, .asymmetricEncrypt, .asymmetricDecrypt,
            .exportKey:
            [Row(level: .key, hasContext: true, call: Self.done { try await use(action, $0, in: $1) })]
        case .rotateKey, .disableKey, .enableKey, .tagKey, .deactivateKey, .compromiseKey, .setKeyFloor, .getKeyUsage,
            .scheduleDestruction, .cancelDestruction, .destroyKey, .createGrant, .revokeGrant:
            [Row(level: .key, call: Self.done { try await manage(action, $0.key, in: $1) })]
        case .releaseKey: [Row(level: .key, suffix: Self.rawSuffix, call: Self.done(release))]
        case .createKey, .importKey, .describeKey, .generateRandom, .setRotation, .setCachePolicy: rowsOfNames(action)
        case .listKeys, .listGrants, .listLimits, .readAudit, .createReport: rowsOfLists(action)
        case .setLimit, .explainPolicy, .restoreBackup: rowsThatCover(action)
        case .pruneAudit: [Row(level: .placement, parts: .covered, call: whole(action, of: "eu"))]
        case .putPolicy, .getPolicy, .recoverPlacement:
            [
                Row(level: .placement, call: whole(action, of: "eu")),
                Row(level: .federation, call: whole(action, of: "")),
            ]
        case .manageEpochs, .describeEpochs, .setApprovers, .approve, .listApprovals, .manageBackups, .createBackup,
            .describeBackups, .manageCredentials:
            [Row(level: .placement, call: whole(action, of: "eu"))]
        case .applyTopology, .readCluster, .manageNodes, .transferLeadership:
            [Row(level: .federation, call: whole(action, of: ""))]
        // Statements cannot select these by keys. test_vault_rights.py has their table.
        case .readSecret, .createSecret, .updateSecret, .deleteSecret, .destroySecret, .describeSecret, .listSecrets,
            .configureSecret, .manageMounts, .createSecretId, .scheduleSecret, .manageSecretRules, .login, .useToken:
            []
        // Statements select these by paths too. LeaseTests has their calls.
        case .createLease, .listLeases, .revokeLease, .serveDatabase: []
        case .publishKey, .revokePublication, .subscribeKey: [rowOfPublications(action)]
        // No policy decides a pull.
        case .pullKeys: []
        }
    }

    private typealias Call = @Sendable (Subject, RequestContext) async throws -> Bool

    private static func done(_ body: @escaping @Sendable (Subject, RequestContext) async throws -> Any) -> Call {
        { subject, context in
            _ = try await body(subject, context)
            return true
        }
    }

    @Sendable private func release(_ subject: Subject, in context: RequestContext) async throws -> Any {
        let key = try node.runtime?.view.key(named: KeyName(parsing: subject.key + Self.rawSuffix))?.key
        return try await node.objects.get(key?.id.uuid ?? "", for: node.caller(subject.tenant, in: context))
    }

    /// The placement has no partner.
    private func rowOfPublications(_ action: Action) -> Row {
        let call = Self.done { subject, context in
            switch action {
            case .publishKey:
                let terms = PublicationTerms(actions: [.decrypt], leaseLength: Milliseconds.day)
                return try await node.publications.publish(
                    subject.key, to: "none", under: terms, idempotencyKey: [], in: context)
            case .revokePublication:
                return try await node.publications.revoke(subject.key, from: "none", idempotencyKey: [], in: context)
            default:
                return try await node.subscriptions.subscribe(
                    subject.key + "-new", to: "us/a/b", of: "none", idempotencyKey: [], in: context)
            }
        }
        guard action == .subscribeKey else { return Row(level: .key, call: call) }
        return Row(level: .key, isUntagged: true, suffix: "-new", call: call)
    }

    private func whole(_ action: Action, of placement: String) -> Call {
        Self.done { try await administer(action, placement, in: $1) }
    }

    private func rowsOfNames(_ action: Action) -> [Row] {
        switch action {
        case .createKey:
            let call = Self.done {
                try await keys.createKey($0.key, algorithm: .aes256, tags: $0.tags, idempotencyKey: [], in: $1)
            }
            return [Row(level: .key, bringsTags: true, call: call)]
        case .importKey:
            let call = Self.done {
                try await node.imports.importKey(
                    $0.key + "-new", as: KeySpecification(.aes256), tags: $0.tags, wrapped: [],
                    under: KeyReference("us/a/b"), expiresAt: nil, idempotencyKey: [], in: $1)
            }
            return [Row(level: .key, bringsTags: true, suffix: "-new", call: call)]
        case .describeKey:
            return [
                Row(level: .key, call: Self.done { try await keys.describeKey($0.key, confirmed: false, in: $1) }),
                Row(
                    level: .tenant,
                    call: Self.done { try await node.lifecycle.rotation(of: $0.name(at: .tenant), in: $1) }),
            ]
        case .generateRandom:
            return [Level.placement, .tenant, .key].map { level in
                let call = Self.done {
                    try await node.crypto.generateRandom(length: 1, scope: $0.name(at: level), in: $1)
                }
                return Row(level: level, call: call)
            }
        case .setCachePolicy:
            return [Level.tenant, .key].map { level in
                let call = Self.done {
                    try await node.lifecycle.setCaching(nil, of: $0.name(at: level), idempotencyKey: [], in: $1)
                }
                return Row(level: level, parts: .covered, call: call)
            }
        default:
            return [Level.tenant, .key].map { level in
                let call = Self.done {
                    try await node.lifecycle.setRotation(nil, of: $0.name(at: level), idempotencyKey: [], in: $1)
                }
                return Row(level: level, parts: .covered, call: call)
            }
        }
    }

    /// The row of a key asks for the whole placement, and looks whether the key is in the answer.
    private func rowsOfLists(_ action: Action) -> [Row] {
        let list: @Sendable (String, RequestContext) async throws -> [String] = { tenant, context in
            switch action {
            case .listKeys:
                return try await keys.listKeys(prefix: "eu/\(tenant)", after: nil, limit: 9, in: context).keys
                    .map(\.name.description)
            case .listGrants:
                return try await node.grants.grants(on: "eu/\(tenant)", in: context).entries.map { "\($0.key)" }
            case .listLimits: return try await node.limits.limits(of: "eu", in: context).limits.map(\.subject)
            case .readAudit: return try await search(tenant: tenant, in: context).map(\.resource)
            default: return try await report(.keys, tenant: tenant, in: context).split(separator: "\"").map(String.init)
            }
        }
        var rows = [
            Row(level: .placement, parts: .filtered, call: Self.done { try await list("", $1) }),
            Row(level: .key) { try await list("", $1).contains($0.key) },
        ]
        if action != .listLimits {
            rows.append(Row(level: .tenant, parts: .filtered, call: Self.done { try await list($0.tenant, $1) }))
        }
        if action == .listGrants {
            rows.append(Row(level: .key, call: Self.done { try await node.grants.grants(on: $0.key, in: $1) }))
        }
        if action == .readAudit { rows.append(Row(level: .federation, call: whole(action, of: ""))) }
        return rows
    }

    private func rowsThatCover(_ action: Action) -> [Row] {
        let levels: [Level] = [.placement, .tenant, .key] + (action == .explainPolicy ? [.federation] : [])
        return levels.map { level in
            let call = Self.done { try await cover(action, $0, at: level, in: $1) }
            // The restore of a tenant asks again for each key of the backup.
            return Row(
                level: level, parts: action == .restoreBackup && level == .tenant ? .ignored : .covered, call: call)
        }
    }

    // MARK: Calls

    private func cover(_ action: Action, _ subject: Subject, at level: Level, in context: RequestContext) async throws
        -> Any
    {
        switch (action, level) {
        case (.setLimit, _):
            let name = level == .key ? subject.key : level == .tenant ? subject.tenant : ""
            let limit = RateLimit(scope: level == .key ? .key : .tenant, subject: name, rate: 0, burst: 0)
            return try await node.limits.setLimit(limit, placement: "eu", idempotencyKey: [], in: context)
        case (.explainPolicy, _):
            return try await node.policies.explain(
                Federation.workload, .readAudit, key: subject.name(at: level), entries: [], in: context)
        case (_, .placement):
            return try await restores.begin(manifest, shares: [[0]], options: Self.rehearsal, in: context)
        default:
            let key = level == .key ? try KeyName(parsing: subject.key).key : ""
            return try await restores.beginPartial(
                manifest, shares: [[0]], tenant: subject.tenant, key: key, isRehearsal: true, in: context)
        }
    }

    private static var rehearsal: RestoreOptions {
        RestoreOptions(.rehearsal) { _ in RevocationReach(isCaller: false, isAuthority: false, nodes: { _ in [] }) }
    }

    private func use(_ action: Action, _ subject: Subject, in context: RequestContext) async throws -> Any {
        let key = subject.reference
        let signed = try SignatureRequest([1], isDigest: false, hash: "", padding: "")
        let opened = DecryptRequest(ciphertext: subject.ciphertext, context: key.context)
        switch action {
        case .encrypt: return try await node.encrypt([1], under: key.name, as: context.principal)
        case .decrypt: return try await node.decrypt(subject.ciphertext, as: context.principal)
        case .sign: return try await node.crypto.sign(signed, key: key, in: context)
        case .verify: return try await node.crypto.verify(signature: [], of: signed, key: key, in: context)
        case .generateMac: return try await node.crypto.mac([1], key: key, in: context)
        case .verifyMac: return try await node.crypto.verify(mac: [], of: [1], key: key, in: context)
        case .deriveSharedSecret: return try await node.crypto.agree(with: [], key: key, in: context)
        case .encapsulate: return try await node.crypto.encapsulate(key, in: context)
        case .decapsulate: return try await node.crypto.decapsulate([], key: key, in: context)
        case .getPublicKey: return try await node.crypto.publicKey(key, in: context)
        case .generateDataKey, .generateDataKeyWithoutPlaintext:
            return try await node.crypto.dataKey(
                length: 32, withPlaintext: action == .generateDataKey, key: key, in: context)
        case .generateDataKeyPair, .generateDataKeyPairWithoutPlaintext:
            let withPlaintext = action == .generateDataKeyPair
            return try await node.crypto.dataKeyPair(.ed25519, withPlaintext: withPlaintext, key: key, in: context)
        case .reEncryptFrom:
            return try await node.crypto.reEncrypt(opened, from: "", to: .init(Self.sharedKey), in: context)
        case .reEncryptTo:
            return try await node.crypto.reEncrypt(.init(ciphertext: [], context: []), from: "", to: key, in: context)
        case .asymmetricEncrypt: return try await node.crypto.asymmetricEncrypt([1], hash: "", key: key, in: context)
        case .asymmetricDecrypt: return try await node.crypto.asymmetricDecrypt([1], hash: "", key: key, in: context)
        default: return try await node.exports.exportKey(key, to: [], idempotencyKey: [], in: context)
        }
    }

    private func manage(_ action: Action, _ key: String, in context: RequestContext) async throws -> Any {
        func change(_ change: LifecycleCommand.StateChange) async throws -> Any {
            try await node.lifecycle.changeState(
                of: key, version: nil, change, expected: Self.stale, idempotencyKey: [], in: context)
        }
        switch action {
        case .rotateKey:
            return try await node.rotations.rotateKey(key, expected: Self.stale, idempotencyKey: [], in: context)
        case .disableKey, .enableKey:
            return try await node.setEnabled(action == .enableKey, key: key, expected: Self.stale, in: context)
        case .tagKey: return try await keys.setTags([], key: key, expected: Self.stale, idempotencyKey: [], in: context)
        case .deactivateKey: return try await change(.deactivate)
        case .compromiseKey: return try await change(.compromise)
        case .scheduleDestruction: return try await change(.scheduleDestruction(wait: 0, evenIfUsed: true))
        case .cancelDestruction: return try await change(.cancelDestruction)
        case .destroyKey: return try await change(.destroy(evenIfUsed: true))
        case .setKeyFloor:
            return try await node.lifecycle.setFloor(.first, of: key, isDryRun: true, idempotencyKey: [], in: context)
        case .getKeyUsage: return try await node.lifecycle.usage(of: key, in: context)

        case .createGrant:
            let ended = Grant(principal: Federation.workload, actions: [.encrypt], expiresAt: 1)
            return try await node.grants.createGrant(ended, on: key, idempotencyKey: [], in: context)
        default: return try await node.grants.revokeGrant("?", on: key, idempotencyKey: [], in: context)
        }
    }

    private func administer(_ action: Action, _ name: String, in context: RequestContext) async throws -> Any {
        switch action {
        case .manageCredentials:
            return try await CredentialService(core: node.core, trustDomain: "d").list(
                in: name, of: "", after: "", in: context)
        case .putPolicy:
            let empty = Policy(name: "empty", statements: [])
            return try await node.policies.putPolicy(empty, placement: name, idempotencyKey: [], in: context)
        case .getPolicy: return try await node.policies.policies(of: name, in: context)
        case .recoverPlacement: return try await recovery.recover(RecoveryRequest(placement: name), in: context)
        case .pruneAudit: return try await audit.prune(before: 0, in: context)
        case .readAudit:
            var query = AuditQuery()
            query.through = 1
            return try await audit.read(query, in: context)
        case .manageEpochs:
            return try await node.turnover.attestWipe(
                of: "none", incarnation: 1, in: name, idempotencyKey: [], in: context)
        case .describeEpochs: return try await node.turnover.turnoverStatus(of: name, in: context)
        case .setApprovers: return try await node.approvals.adoptRule(of: name, idempotencyKey: [], in: context)
        case .approve:
            let vote = ApprovalVote(publicKey: [], approves: true, signature: [])
            return try await node.approvals.vote(vote, on: [], placement: name, idempotencyKey: [], in: context)
        case .listApprovals: return try await node.approvals.approvals(of: name, in: context)
        case .manageBackups:
            return try await node.custodians.setCustodians([], required: 9, of: name, idempotencyKey: [], in: context)
        case .createBackup: return try await backups.begin(name, to: "", shares: "", manifestFormat: 1, in: context)
        case .describeBackups: return try await node.custodians.backupStatus(of: name, in: context)
        case .applyTopology: return try await federation.apply(topology: "", isRehearsal: true, in: context)
        case .readCluster: return try await federation.revocations(in: context)
        case .manageNodes: return try await federation.drain("none", in: context)
        default: return try await federation.transferLeadership(of: 1, to: "none", in: context)
        }
    }
}

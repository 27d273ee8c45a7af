/// All that policies need to know of each action, in one table.
extension Action {
    /// One row of the table. Stored policies depend on it, so the row of a released action never changes.
    struct Definition: Sendable {
        /// The feature level from which a policy may name the action. Older programs halt on a word that they lack.
        let featureLevel: UInt32
        let scope: Scope
        let groups: [ActionGroup]
        /// A statement that forbids one of these also forbids this action, because it would be a way around them.
        let forbiddenWith: [Action]

        fileprivate init(level: UInt32, _ scope: Scope, in groups: [ActionGroup], forbiddenWith: [Action] = []) {
            featureLevel = level
            self.scope = scope
            self.groups = groups
            self.forbiddenWith = forbiddenWith
        }
    }

    /// The feature level from which a policy may name the action.
    package var featureLevel: UInt32 { Self.definitions[position].featureLevel }

    /// The scope of the action's calls.
    package var scope: Scope { Self.definitions[position].scope }

    /// What is forbidden together with this action, because it would be a way around that.
    var equivalents: [Action] { Self.equivalentsByPosition[position] }

    /// Where the action stands in `allCases`.
    var position: Int {
        // SAFETY: a case without a payload is stored as its position, in one byte. Comparing cases compares texts.
        Int(unsafeBitCast(self, to: UInt8.self))
    }

    /// The actions of a group, in the order of `allCases`.
    static func members(of group: ActionGroup) -> [Action] { allCases.filter { $0.definition.groups.contains(group) } }

    private static let definitions = allCases.map(\.definition)
    private static let equivalentsByPosition = allCases.map { action in
        allCases.filter { $0.definition.forbiddenWith.contains(action) }
    }

    private var definition: Definition {
        switch self {
        case .encrypt, .decrypt: .init(level: 1, .key, in: [.use])
        case .createKey, .rotateKey, .disableKey, .enableKey, .tagKey: .init(level: 1, .key, in: [.manage])
        case .describeKey: .init(level: 1, .named, in: [.read])
        case .listKeys: .init(level: 1, .filtered, in: [.read])
        case .putPolicy: .init(level: 1, .placement, in: [.admin])
        case .getPolicy: .init(level: 1, .placement, in: [.read])
        case .explainPolicy: .init(level: 1, .covering, in: [.read])
        case .applyTopology, .manageNodes, .transferLeadership: .init(level: 1, .federation, in: [.admin])
        case .readCluster: .init(level: 1, .federation, in: [.read])
        case .sign, .verify, .generateMac, .verifyMac, .deriveSharedSecret, .encapsulate, .decapsulate:
            .init(level: 4, .key, in: [.use])
        case .getPublicKey: .init(level: 4, .key, in: [.use, .read])
        case .generateDataKey, .generateDataKeyWithoutPlaintext, .generateDataKeyPair,
            .generateDataKeyPairWithoutPlaintext, .reEncryptTo, .asymmetricEncrypt:
            .init(level: 4, .key, in: [.use], forbiddenWith: [.encrypt])
        case .generateRandom: .init(level: 4, .named, in: [.use])
        case .reEncryptFrom, .asymmetricDecrypt: .init(level: 4, .key, in: [.use], forbiddenWith: [.decrypt])
        case .importKey: .init(level: 4, .key, in: [.manage], forbiddenWith: [.createKey])
        case .exportKey: .init(level: 4, .key, in: [], forbiddenWith: [.decrypt])
        case .deactivateKey, .setKeyFloor: .init(level: 4, .key, in: [.manage], forbiddenWith: [.disableKey])
        case .compromiseKey, .scheduleDestruction, .destroyKey:
            .init(level: 4, .key, in: [.destroy], forbiddenWith: [.disableKey])
        case .setRotation: .init(level: 4, .covering, in: [.manage], forbiddenWith: [.rotateKey])
        case .getKeyUsage: .init(level: 4, .key, in: [.read], forbiddenWith: [.describeKey])
        case .cancelDestruction: .init(level: 4, .key, in: [.manage, .destroy])
        case .manageEpochs, .approve, .createBackup, .recoverPlacement: .init(level: 4, .placement, in: [.admin])
        case .describeEpochs, .describeBackups: .init(level: 4, .placement, in: [.read])
        case .createGrant, .revokeGrant: .init(level: 4, .key, in: [.admin], forbiddenWith: [.putPolicy])
        case .listGrants: .init(level: 4, .filtered, in: [.read], forbiddenWith: [.getPolicy])
        case .setLimit, .restoreBackup: .init(level: 4, .covering, in: [.admin], forbiddenWith: [.putPolicy])
        case .listLimits: .init(level: 4, .filtered, in: [.read])
        case .setApprovers, .manageBackups: .init(level: 4, .placement, in: [.admin], forbiddenWith: [.putPolicy])
        case .listApprovals: .init(level: 4, .placement, in: [.read], forbiddenWith: [.getPolicy])
        case .readAudit, .createReport: .init(level: 4, .filtered, in: [.admin])
        case .pruneAudit: .init(level: 4, .covering, in: [.admin])
        case .manageCredentials: .init(level: 5, .placement, in: [.admin], forbiddenWith: [.putPolicy])
        // These join no older group, because stored policies and every operator would gain them.
        case .readSecret, .createSecret, .updateSecret, .deleteSecret, .describeSecret, .listSecrets, .configureSecret:
            .init(level: 5, .secret, in: [.secrets])
        case .destroySecret: .init(level: 5, .secret, in: [.secrets], forbiddenWith: [.deleteSecret])
        // The group `secrets` lacks these, because a statement for all secrets would also give out database accounts.
        case .createLease, .listLeases, .revokeLease, .serveDatabase: .init(level: 5, .secret, in: [])
        case .manageMounts, .createSecretId: .init(level: 5, .tenant, in: [])
        case .scheduleSecret: .init(level: 5, .secret, in: [])
        case .manageSecretRules: .init(level: 5, .tenant, in: [])
        case .releaseKey, .publishKey: .init(level: 5, .key, in: [], forbiddenWith: [.decrypt, .exportKey])
        case .revokePublication: .init(level: 5, .key, in: [.manage], forbiddenWith: [.disableKey])
        // A subscription can name any key that a partner publishes, whichever tenant it was meant for.
        case .subscribeKey: .init(level: 5, .key, in: [], forbiddenWith: [.createKey, .importKey])
        case .setCachePolicy: .init(level: 5, .covering, in: [])
        case .login, .useToken, .pullKeys: .init(level: 5, .ownIdentity, in: [])
        }
    }
}

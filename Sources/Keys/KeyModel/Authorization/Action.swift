/// Everything that can be asked. The raw values stand in policies. `Action.Definition` has the rest of each action.
package enum Action: String, Hashable, Sendable, CaseIterable {
    case encrypt, decrypt
    case createKey, describeKey, listKeys, rotateKey, disableKey, enableKey, tagKey
    case putPolicy, getPolicy, explainPolicy
    case applyTopology, readCluster, manageNodes, transferLeadership
    case sign, verify, generateMac, verifyMac, deriveSharedSecret, encapsulate, decapsulate, getPublicKey
    case generateDataKey, generateDataKeyWithoutPlaintext, generateDataKeyPair, generateDataKeyPairWithoutPlaintext
    case generateRandom, reEncryptFrom, reEncryptTo, asymmetricEncrypt, asymmetricDecrypt, importKey, exportKey
    case deactivateKey, compromiseKey, setKeyFloor, setRotation, getKeyUsage
    case scheduleDestruction, cancelDestruction, destroyKey, manageEpochs, describeEpochs
    case createGrant, revokeGrant, listGrants, setLimit, listLimits, setApprovers, approve, listApprovals
    case manageBackups, createBackup, describeBackups, restoreBackup, recoverPlacement
    case readAudit, pruneAudit, createReport
    case manageCredentials
    case readSecret, createSecret, updateSecret, deleteSecret, destroySecret
    case describeSecret, listSecrets, configureSecret
    case manageMounts, createSecretId
    case scheduleSecret, manageSecretRules
    case login, useToken
    case releaseKey
    case publishKey, revokePublication, subscribeKey, pullKeys
    case createLease, listLeases, revokeLease, serveDatabase
    case setCachePolicy

    /// The actions that policies decide. The others only name calls in audit records.
    package static let decidedByPolicies = allCases.filter { $0.scope != .ownIdentity }

    /// What a grant can name: the uses of a key.
    static let grantable = ActionGroup.use.actions.filter { $0 != .generateRandom } + [.describeKey]

    /// The actions on the paths of a mount for databases.
    package static let onDatabases: [Action] = [.createLease, .listLeases, .revokeLease, .serveDatabase]

    /// All that a policy or a grant can allow the principals of a partner.
    package static let openToPartners = ActionGroup.use.actions + [.describeKey]
}

/// Names for sets of actions. Managing does not include using: an administrator of keys is no user of them unless
/// another statement says so.
package enum ActionGroup: String, Hashable, Sendable, CaseIterable {
    case use, manage, admin, read, destroy, secrets

    package var actions: [Action] {
        switch self {
        case .use: Self.useActions
        case .manage: Self.manageActions
        case .admin: Self.adminActions
        case .read: Self.readActions
        case .destroy: Self.destroyActions
        case .secrets: Self.secretActions
        }
    }

    /// The feature level from which a policy may name the group.
    var featureLevel: UInt32 {
        switch self {
        case .use, .manage, .admin, .read: FeatureLevel.first
        case .destroy: FeatureLevel.keyLifecycle
        case .secrets: FeatureLevel.secretRights
        }
    }

    // Calls ask for the members of a group, so each list is made once.
    private static let useActions = Action.members(of: .use)
    private static let manageActions = Action.members(of: .manage)
    private static let adminActions = Action.members(of: .admin)
    private static let readActions = Action.members(of: .read)
    private static let destroyActions = Action.members(of: .destroy)
    private static let secretActions = Action.members(of: .secrets)
}

/// What a statement says under `actions`.
package enum ActionSelector: Hashable, Sendable {
    case action(Action)
    case group(ActionGroup)

    /// How many words the programs of a feature level know.
    static func wordCount(atLevel level: UInt32) -> Int {
        Action.decidedByPolicies.count { $0.featureLevel <= level }
            + ActionGroup.allCases.count { $0.featureLevel <= level }
    }

    /// The feature level from which a policy may contain the word.
    var featureLevel: UInt32 {
        switch self {
        case .action(let action): action.featureLevel
        case .group(let group): group.featureLevel
        }
    }

    /// Reads the word for an action or a group. Throws `invalidRequest` with the words there are.
    package init(parsing word: String) throws(KMSError) {
        if let action = Action(rawValue: word), action.scope != .ownIdentity {
            self = .action(action)
        } else if let group = ActionGroup(rawValue: word) {
            self = .group(group)
        } else {
            let words = ActionGroup.allCases.map(\.rawValue) + Action.decidedByPolicies.map(\.rawValue)
            throw KMSError(.invalidRequest, "an action is one of \(words.joined(separator: ", "))")
        }
    }

    package var rawValue: String {
        switch self {
        case .action(let action): action.rawValue
        case .group(let group): group.rawValue
        }
    }

    package var actions: [Action] {
        switch self {
        case .action(let action): [action]
        case .group(let group): group.actions
        }
    }
}

/// Everything that can be asked. The raw values stand in policies; the list is closed.
package enum Action: String, Hashable, Sendable, CaseIterable {
    case encrypt, decrypt
    case createKey, describeKey, listKeys, rotateKey, disableKey, enableKey, tagKey
    case putPolicy, getPolicy, explainPolicy
    /// Of the whole cluster: no key is concerned.
    case applyTopology, readCluster, manageNodes, transferLeadership

    /// From feature level `keyLifecycle` on, as what follows.
    case sign, verify, generateMac, verifyMac, deriveSharedSecret, encapsulate, decapsulate, getPublicKey
    case generateDataKey, generateDataKeyWithoutPlaintext, generateDataKeyPair, generateDataKeyPairWithoutPlaintext
    case generateRandom, reEncryptFrom, reEncryptTo, asymmetricEncrypt, asymmetricDecrypt, importKey, exportKey
    case deactivateKey, compromiseKey, setKeyFloor, setRotation, getKeyUsage
    case scheduleDestruction, cancelDestruction, destroyKey, manageEpochs, describeEpochs
    case createGrant, revokeGrant, listGrants, setLimit, listLimits, setApprovers, approve, listApprovals
    case manageBackups, createBackup, describeBackups, restoreBackup, recoverPlacement
    case readAudit, pruneAudit, createReport

    /// What a grant can name: the uses of a key.
    static let grantable = ActionGroup.use.actions.filter { $0 != .generateRandom } + [.describeKey]

    /// What is forbidden together with this action, because it would be a way around that.
    var equivalents: [Action] {
        switch self {
        case .encrypt:
            [
                .generateDataKey, .generateDataKeyWithoutPlaintext, .generateDataKeyPair,
                .generateDataKeyPairWithoutPlaintext, .reEncryptTo, .asymmetricEncrypt,
            ]
        case .decrypt: [.reEncryptFrom, .asymmetricDecrypt, .exportKey]
        case .createKey: [.importKey]
        case .rotateKey: [.setRotation]
        case .disableKey: [.deactivateKey, .compromiseKey, .setKeyFloor, .scheduleDestruction, .destroyKey]
        case .describeKey: [.getKeyUsage]
        case .putPolicy: [.createGrant, .revokeGrant, .setLimit, .setApprovers, .manageBackups, .restoreBackup]
        case .getPolicy: [.listGrants, .listApprovals]
        default: []
        }
    }
}

/// Names for sets of actions. Managing does not include using: an administrator of keys is no user of them unless
/// another statement says so.
package enum ActionGroup: String, Hashable, Sendable, CaseIterable {
    case use, manage, admin, read, destroy

    package var actions: [Action] {
        switch self {
        case .use:
            [
                .encrypt, .decrypt, .sign, .verify, .generateMac, .verifyMac, .deriveSharedSecret, .encapsulate,
                .decapsulate, .getPublicKey, .generateDataKey, .generateDataKeyWithoutPlaintext, .generateDataKeyPair,
                .generateDataKeyPairWithoutPlaintext, .generateRandom, .reEncryptFrom, .reEncryptTo, .asymmetricEncrypt,
                .asymmetricDecrypt,
            ]
        case .manage:
            [
                .createKey, .rotateKey, .disableKey, .enableKey, .tagKey, .importKey, .deactivateKey,
                .setKeyFloor, .setRotation, .cancelDestruction,
            ]
        case .admin:
            [
                .putPolicy, .applyTopology, .manageNodes, .transferLeadership, .manageEpochs, .createGrant,
                .revokeGrant, .setLimit, .setApprovers, .approve, .manageBackups, .createBackup, .restoreBackup,
                .recoverPlacement, .readAudit, .pruneAudit, .createReport,
            ]
        case .read:
            [
                .describeKey, .listKeys, .getPolicy, .explainPolicy, .readCluster, .getPublicKey, .getKeyUsage,
                .describeEpochs, .listGrants, .listLimits, .listApprovals, .describeBackups,
            ]
        case .destroy: [.compromiseKey, .scheduleDestruction, .cancelDestruction, .destroyKey]
        }
    }
}

/// What a statement says under `actions`.
package enum ActionSelector: Hashable, Sendable {
    case action(Action)
    case group(ActionGroup)

    /// The words that programs know below feature level `keyLifecycle`.
    static let original: [ActionSelector] =
        Action.allCases.prefix { $0 != .sign }.map(action) + [ActionGroup.use, .manage, .admin, .read].map(group)

    /// Reads the word for an action or a group. Throws `invalidRequest` with the words there are.
    package init(parsing word: String) throws(KMSError) {
        if let action = Action(rawValue: word) {
            self = .action(action)
        } else if let group = ActionGroup(rawValue: word) {
            self = .group(group)
        } else {
            let words = ActionGroup.allCases.map(\.rawValue) + Action.allCases.map(\.rawValue)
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

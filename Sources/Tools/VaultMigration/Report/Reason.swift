/// Why something is listed in a report. The raw values are stable names for programs.
package enum Reason: String, CaseIterable, Encodable, Sendable {
    // What the source serves and Claviger does not.
    case notExportable, convergent, otherKeyType, softDeleted, tooManyVersions, valueTooLarge, beyondLimits
    case otherEngine, mountConflict, denied, unreadable, refused, approvalRequired, pending, keepsChanging
    case behind, nothingToMove

    // Where the two sides differ.
    case nameTaken, otherSource, otherMaterial, otherPurpose, begunAnew, changedOnBothSides, otherDefaults
    case goneAtSource, goneHere, removedHere, deletedHere, unusableHere, notComparable

    // What the source can do with a key that has moved, and Claviger cannot.
    case rsaForSigning, rsaForEncrypting, rsaPadding, signatureOptions, olderVersions, longerCiphertexts, requestLimits
    case certificates, keyAgreement, macKeySize, importedVersions, plaintextExport, plaintextBackup, automaticRotation
    case disabledUpsert

    // What no migration can move, or what only needs to be known.
    case belowFloor, deletedVersions, changedHere, plainSecrets, mountNotAtSource
    case policies, logins, tokens, leases, identities, namespaces

    /// Whether a move with such a finding is complete nevertheless.
    package var isNote: Bool {
        switch self {
        case .belowFloor, .deletedVersions, .changedHere, .plainSecrets, .policies, .logins, .tokens, .leases,
            .identities, .namespaces, .mountNotAtSource:
            true
        default: isLostFeature
        }
    }

    /// Whether the finding is about a key that has moved, and with which some requests no longer work as before.
    package var isLostFeature: Bool {
        switch self {
        case .rsaForSigning, .rsaForEncrypting, .rsaPadding, .signatureOptions, .olderVersions, .certificates,
            .keyAgreement, .macKeySize, .importedVersions, .plaintextBackup, .automaticRotation, .disabledUpsert:
            true
        default: isAlikeForAllKeys
        }
    }

    /// Whether the report has the finding once for each mount, and not for each key.
    var isAlikeForAllKeys: Bool { [.longerCiphertexts, .requestLimits, .plaintextExport].contains(self) }

    /// What the operator can do. The commands are for the source unless they begin with `claviger`.
    package var remedy: String {
        switch self {
        case .notExportable:
            "Run `vault write MOUNT/keys/NAME/config exportable=true`, which cannot be undone, and migrate again. "
                + "Or re-encrypt the key's data with a new key in Claviger."
        case .convergent:
            "Re-encrypt the key's data with a new key in Claviger, and look values up by their HMAC."
        case .otherKeyType: "Re-encrypt or re-sign the key's data with a new key in Claviger."
        case .softDeleted:
            "Restore the key with `bao write -f MOUNT/keys/NAME/soft-delete-restore`, or delete it at the source."
        case .tooManyVersions: "Re-encrypt the key's data with a new key in Claviger."
        case .valueTooLarge:
            "Split the value into several secrets, or store it as a file with `claviger encrypt`. Then destroy the "
                + "version at the source."
        case .beyondLimits: "Rename or change it at the source, and migrate again."
        case .otherEngine:
            "Keep the source running for this engine, or replace it. Name the other mounts with --mount."
        case .mountConflict: "Choose another mount in Claviger with --mount SOURCE=TARGET."
        case .denied: "Add the right to the policy of the source's token, and migrate again."
        case .unreadable: "Check it with the source's own tools, and migrate again."
        case .refused: "Remove the cause in Claviger, and migrate again."
        case .approvalRequired: "Have the request approved, and migrate again."
        case .pending: "Bring the holder back, or wait for the placement's maxStaleness. Then migrate again."
        case .keepsChanging: "Stop its writers, and migrate again."
        case .behind:
            "Solve the key's other problem, and migrate again. Until then, do not rotate it in Claviger: a rotation "
                + "shuts the missing versions out for good."
        case .nothingToMove: "Check --from and --namespace."
        case .nameTaken, .otherSource:
            "Choose another mount with --mount SOURCE=TARGET, or another tenant."
        case .otherMaterial:
            "The source has another key under this name now. Move it with --mount SOURCE=TARGET, or delete the key in "
                + "Claviger if no data needs it, and migrate again."
        case .notComparable:
            "Lower min_decryption_version at the source to a version that Claviger has, migrate again, and raise it "
                + "afterwards. If the source has trimmed these versions, move the key with --mount SOURCE=TARGET."
        case .otherPurpose: "A key's purpose never changes. Move the key again with --mount SOURCE=TARGET."
        case .begunAnew:
            "To take the source's history, remove the secret in Claviger, and migrate with --reimport-removed."
        case .changedOnBothSides:
            "Decide which side counts. For a secret, write the right value to Claviger. For a key, re-encrypt in "
                + "Claviger what the source's newer versions protect, or move it again with --mount SOURCE=TARGET. "
                + "Make settings equal on both sides."
        case .otherDefaults: "Write the source's settings to MOUNT/config in Claviger, if they suit all its secrets."
        case .goneAtSource: "Delete or destroy it in Claviger too. A migration never does that."
        case .goneHere:
            "A destroyed version cannot return. If it is still needed, move it with --mount SOURCE=TARGET. Otherwise "
                + "destroy it at the source too."
        case .removedHere: "Remove it at the source too, or migrate with --reimport-removed."
        case .deletedHere: "Delete it at the source too, or cancel its destruction in Claviger."
        case .unusableHere:
            "Find out why with `claviger audit search`. Enable a disabled key with `claviger key enable`. Otherwise "
                + "retire the key or its versions at the source too."
        case .belowFloor:
            "If data still needs these versions, lower min_decryption_version at the source before they move. "
                + "Afterwards they are destroyed in Claviger for good."
        case .deletedVersions:
            "If these versions are still needed, run `vault kv undelete` at the source before they move. Afterwards "
                + "they are destroyed in Claviger for good."
        case .changedHere: "Nothing is missing in Claviger. Do not change it at the source any more."
        case .rsaForSigning:
            "If the key encrypts, name it with --rsa-encrypt MOUNT/NAME when it first moves. Its purpose never changes."
        case .rsaForEncrypting:
            "If the key also signs, verify with its public key, or move it again with --mount SOURCE=TARGET."
        case .rsaPadding:
            "Before the switch, rewrap such ciphertexts at the source with decrypt_padding_scheme=pkcs1v15 and "
                + "encrypt_padding_scheme=oaep, and change their writers to OAEP."
        case .signatureOptions:
            "Change signers that use these options. Verify their earlier signatures with the public key."
        case .olderVersions: "Let clients omit key_version. The latest version encrypts and signs."
        case .longerCiphertexts: "Before the writers switch, widen the columns and fields that store ciphertexts."
        case .requestLimits: "Split larger batches, and encrypt larger values under a data key."
        case .certificates: "Keep certificates in a secret, and make requests for them through PKCS #11."
        case .keyAgreement: "If clients derive keys, create a key for that with `claviger key create`."
        case .macKeySize: "Nothing needs to change unless a rule demands the longer key."
        case .importedVersions:
            "Import further versions at the source and migrate again, or rotate the key in Claviger. A policy that "
                + "forbids rotateKey prevents rotations."
        case .plaintextExport, .plaintextBackup:
            "Change clients that fetch keys, and protect the keys with `claviger backup create`."
        case .automaticRotation:
            "Set auto_rotate_period in Claviger after the switch. Before, each side would add versions of its own."
        case .disabledUpsert:
            "Do not allow createKey to clients that only encrypt. With it, a mistyped name creates a key."
        case .mountNotAtSource:
            "If the source has removed that mount, delete or destroy these items in Claviger too. A migration never "
                + "does that. If they came from another Vault or namespace, nothing needs to change."
        case .plainSecrets: "Change the readers' paths from MOUNT/PATH to MOUNT/data/PATH, as KV version 2 has them."
        case .policies: "Write their rules as Claviger's policies, and store them with `claviger policy put`."
        case .logins: "Store the methods and their roles with `claviger login put`."
        case .tokens: "Let clients log in again, or issue tokens with `claviger credential create --vault`."
        case .leases: "Let them expire, or revoke them before the source stops."
        case .identities: "Give users and roles their rights in Claviger's policies."
        case .namespaces: "Migrate each one into a tenant of its own with --namespace."
        }
    }
}

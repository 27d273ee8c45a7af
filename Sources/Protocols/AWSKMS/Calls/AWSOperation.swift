import HTTPFormats
import KeyModel
import StrictJSON

/// One operation of the API.
struct AWSOperation: Sendable {
    /// What an operation waits for.
    enum Kind {
        /// It is served from this replica at once.
        case use
        /// It makes key material, which can take seconds.
        case generation
        /// It first asks a quorum, for a second at most. Clients wait for values that flip between nodes.
        case management
    }

    typealias Handler = @Sendable (AWSCall, Parameters) async throws -> JSON

    static let targetPrefix = "TrentService."

    let name: String
    /// The right that the operation needs. With an RSA key, Encrypt and Decrypt need their asymmetric counterparts.
    let action: Action
    let kind: Kind
    let hasDryRun: Bool
    let handler: Handler

    private init(_ name: String, _ action: Action, _ kind: Kind, hasDryRun: Bool = false, handler: @escaping Handler) {
        self.name = name
        self.action = action
        self.kind = kind
        self.hasDryRun = hasDryRun
        self.handler = handler
    }

    static let all: [AWSOperation] = [
        AWSOperation("Encrypt", .encrypt, .use, hasDryRun: true) { try await $0.encrypt($1) },
        AWSOperation("Decrypt", .decrypt, .use, hasDryRun: true) { try await $0.decrypt($1) },
        AWSOperation("ReEncrypt", .reEncryptTo, .use, hasDryRun: true) { try await $0.reEncrypt($1) },
        AWSOperation("GenerateDataKey", .generateDataKey, .use, hasDryRun: true) { try await $0.generateDataKey($1) },
        AWSOperation("GenerateDataKeyWithoutPlaintext", .generateDataKeyWithoutPlaintext, .use, hasDryRun: true) {
            try await $0.generateDataKey($1)
        },
        AWSOperation("GenerateDataKeyPair", .generateDataKeyPair, .generation, hasDryRun: true) {
            try await $0.generateDataKeyPair($1)
        },
        AWSOperation(
            "GenerateDataKeyPairWithoutPlaintext", .generateDataKeyPairWithoutPlaintext, .generation, hasDryRun: true
        ) { try await $0.generateDataKeyPair($1) },
        AWSOperation("GenerateRandom", .generateRandom, .use) { try await $0.generateRandom($1) },
        AWSOperation("Sign", .sign, .use, hasDryRun: true) { try await $0.sign($1) },
        AWSOperation("Verify", .verify, .use, hasDryRun: true) { try await $0.verify($1) },
        AWSOperation("GenerateMac", .generateMac, .use, hasDryRun: true) { try await $0.generateMac($1) },
        AWSOperation("VerifyMac", .verifyMac, .use, hasDryRun: true) { try await $0.verifyMac($1) },
        AWSOperation("GetPublicKey", .getPublicKey, .use) { try await $0.getPublicKey($1) },
        AWSOperation("DeriveSharedSecret", .deriveSharedSecret, .use, hasDryRun: true) {
            try await $0.deriveSharedSecret($1)
        },
        AWSOperation("Encapsulate", .encapsulate, .use, hasDryRun: true) { try await $0.encapsulate($1) },
        AWSOperation("Decapsulate", .decapsulate, .use, hasDryRun: true) { try await $0.decapsulate($1) },
        AWSOperation("CreateKey", .createKey, .generation) { try await $0.createKey($1) },
        AWSOperation("DescribeKey", .describeKey, .management) { try await $0.describeKey($1) },
        AWSOperation("ListKeys", .listKeys, .management) { try await $0.listKeys($1) },
        AWSOperation("EnableKey", .enableKey, .management) { try await $0.setEnabled($1) },
        AWSOperation("DisableKey", .disableKey, .management) { try await $0.setEnabled($1) },
        AWSOperation("ScheduleKeyDeletion", .scheduleDestruction, .management) { try await $0.scheduleKeyDeletion($1) },
        AWSOperation("CancelKeyDeletion", .cancelDestruction, .management) { try await $0.cancelKeyDeletion($1) },
        AWSOperation("UpdateKeyDescription", .tagKey, .management) { try await $0.updateKeyDescription($1) },
        AWSOperation("TagResource", .tagKey, .management) { try await $0.tagResource($1) },
        AWSOperation("UntagResource", .tagKey, .management) { try await $0.untagResource($1) },
        AWSOperation("ListResourceTags", .describeKey, .management) { try await $0.listResourceTags($1) },
        AWSOperation("GetKeyPolicy", .describeKey, .management) { try await $0.getKeyPolicy($1) },
        AWSOperation("PutKeyPolicy", .tagKey, .management) { try await $0.putKeyPolicy($1) },
        AWSOperation("ListKeyPolicies", .describeKey, .management) { try await $0.listKeyPolicies($1) },
        AWSOperation("CreateAlias", .tagKey, .management) { try await $0.createAlias($1) },
        AWSOperation("UpdateAlias", .tagKey, .management) { try await $0.updateAlias($1) },
        AWSOperation("DeleteAlias", .tagKey, .management) { try await $0.deleteAlias($1) },
        AWSOperation("ListAliases", .listKeys, .management) { try await $0.listAliases($1) },
        AWSOperation("EnableKeyRotation", .setRotation, .management) { try await $0.enableKeyRotation($1) },
        AWSOperation("DisableKeyRotation", .setRotation, .management) { try await $0.disableKeyRotation($1) },
        AWSOperation("GetKeyRotationStatus", .describeKey, .management) { try await $0.getKeyRotationStatus($1) },
        AWSOperation("RotateKeyOnDemand", .rotateKey, .management) { try await $0.rotateKeyOnDemand($1) },
        AWSOperation("ListKeyRotations", .describeKey, .management) { try await $0.listKeyRotations($1) },
        AWSOperation("CreateGrant", .createGrant, .management, hasDryRun: true) { try await $0.createGrant($1) },
        AWSOperation("ListGrants", .listGrants, .management) { try await $0.listGrants($1) },
        AWSOperation("ListRetirableGrants", .listGrants, .management) { try await $0.listRetirableGrants($1) },
        AWSOperation("RevokeGrant", .revokeGrant, .management, hasDryRun: true) { try await $0.revokeGrant($1) },
        AWSOperation("RetireGrant", .revokeGrant, .management, hasDryRun: true) { try await $0.retireGrant($1) },
    ]

    /// The answer to a target that is not in `all`.
    static func refusal(ofTarget target: String) -> AWSError {
        switch target.hasPrefix(targetPrefix) ? target.dropFirst(targetPrefix.count) : "" {
        case "ReplicateKey", "UpdatePrimaryRegion": .noReplicas
        case "GetParametersForImport", "ImportKeyMaterial", "DeleteImportedKeyMaterial": .noImport
        case "CreateCustomKeyStore", "ConnectCustomKeyStore", "DisconnectCustomKeyStore", "UpdateCustomKeyStore",
            "DeleteCustomKeyStore", "DescribeCustomKeyStores":
            .noKeyStores
        case "GetKeyLastUsage": .notOffered("GetKeyLastUsage", instead: "Use `claviger key usage`.")
        default: AWSError(.unknownOperation, "X-Amz-Target names no operation that this server has.")
        }
    }
}

extension AWSError {
    static let noReplicas = notOffered(
        "Replication to other regions",
        instead: "A key already lives in all regions of its placement: omit MultiRegion.")
    static let noImport = notOffered(
        "Import through this API", instead: "Use `claviger key import`, whose keys work here.")
    static let noKeyStores = notOffered(
        "A custom key store", instead: "To protect keys with an HSM, give the nodes a PKCS #11 seal.")

    static func notOffered(_ feature: String, instead advice: String) -> AWSError {
        AWSError(.unsupportedOperation, "\(feature) is not offered. \(advice)")
    }
}

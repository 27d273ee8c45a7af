import HTTPFormats
import StrictJSON

/// The fields that Vault or OpenBao know at a path, and that its route does not always read.
///
/// Those servers refuse a request in which any known field is malformed. Passing over such a field would do something
/// that the caller has not asked for, so these are checked before a route runs.
struct VaultFields: Sendable, ExpressibleByDictionaryLiteral {
    /// What a field must be.
    enum Kind: Sendable {
        case text, flag, number, duration, bytes, list, object
        /// Claviger lacks what the field asks for, so it must be empty.
        case unsupported
    }

    private let kinds: [(name: String, kind: Kind)]

    init(dictionaryLiteral kinds: (String, Kind)...) { self.kinds = kinds }

    /// Throws for the first field that is not of its kind.
    func check(_ parameters: VaultParameters) throws(VaultError) {
        for (name, kind) in kinds where parameters[name] != nil {
            switch kind {
            case .text: _ = try parameters.text(name)
            case .flag: _ = try parameters.bool(name)
            case .number: _ = try parameters.integer(name)
            case .duration: _ = try parameters.seconds(name)
            case .bytes: _ = try parameters.bytes(name)
            case .list: _ = try parameters.texts(name)
            case .object: _ = try parameters.object(name)
            case .unsupported:
                if case .object(let members) = parameters[name], members.isEmpty { continue }
                guard parameters.isBlank(name) else {
                    throw .invalid("\(name) is not supported: leave it empty")
                }
            }
        }
    }
}

/// The fields by path.
extension VaultFields {
    static let secretData: Self = ["data": .object, "options": .object, "version": .number]
    static let secretMetadata: Self = [
        "max_versions": .number, "cas_required": .flag, "delete_version_after": .duration, "custom_metadata": .object,
        "metadata_cas": .number, "metadata_cas_required": .flag, "exclude_deleted": .flag, "after": .text,
        "limit": .number,
    ]
    static let secretDefaults: Self = ["metadata_cas_required": .flag]

    static let newKey: Self = [
        "type": .text, "derived": .flag, "convergent_encryption": .flag, "exportable": .flag,
        "allow_plaintext_backup": .flag, "auto_rotate_period": .duration, "key_size": .number, "context": .text,
        "parameter_set": .text, "managed_key_name": .text, "managed_key_id": .text, "hybrid_key_type_ec": .text,
        "hybrid_key_type_pqc": .text, "external_key_ref": .unsupported,
    ]
    static let rotation: Self = ["managed_key_name": .text, "managed_key_id": .text, "external_key_ref": .unsupported]
    static let encryption: Self = [
        "type": .text, "convergent_encryption": .flag, "iv": .unsupported, "plaintext": .text,
    ]
    /// The fields that the items of a batch replace.
    static let besideBatch: Self = [
        "ciphertext": .text, "input": .text, "context": .text, "nonce": .text, "associated_data": .text,
    ]
    static let random: Self = ["bytes": .number, "source": .text]
    static let signature: Self = [
        "prehashed": .flag, "signature_algorithm": .text, "marshaling_algorithm": .text, "salt_length": .text,
        "context": .text, "signature": .text, "hmac": .text, "cmac": .unsupported, "mac_length": .number,
        "signature_context": .unsupported,
    ]

    static let newToken: Self = ["no_default_policy": .flag, "lease": .duration, "entity_alias": .unsupported]
    static let capabilities: Self = ["path": .list, "token": .text, "namespace": .text]
    static let mount: Self = ["plugin_name": .text, "plugin_version": .text]
    static let tuning: Self = ["token_type": .unsupported, "user_lockout_config": .unsupported]
    /// The `config` of a new mount, and a tuning.
    static let mountConfiguration: Self = [
        "force_no_cache": .flag, "token_type": .text, "plugin_name": .text, "plugin_version": .unsupported,
        "identity_token_key": .unsupported, "trim_request_trailing_slashes": .flag,
    ]
}

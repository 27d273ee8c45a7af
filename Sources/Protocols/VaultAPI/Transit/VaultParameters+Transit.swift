import HTTPFormats
import KeyModel
import MountOperations
import TransitOperations

/// The fields that several routes of a transit mount have.
extension VaultParameters {
    /// A version number. Zero is what clients send for "not set".
    func version(_ name: String) throws(VaultError) -> UInt32? {
        guard let value = try integer(name) else { return nil }
        guard value >= 0 else { throw .invalid("\(name) cannot be negative") }
        return UInt32(clamping: value)
    }

    func binding() throws(VaultError) -> TransitBinding {
        guard try bytes("nonce")?.isEmpty ?? true else { throw .invalid("provided nonce not allowed for this key") }
        guard try text("iv") ?? "" == "" else { throw .invalid("iv is not supported: leave it empty") }
        try requireOAEP()
        return TransitBinding(context: try bytes("context") ?? [], associatedData: try bytes("associated_data") ?? [])
    }

    func requireOAEP() throws(VaultError) {
        for name in ["padding_scheme", "decrypt_padding_scheme", "encrypt_padding_scheme"] {
            guard ["", "oaep"].contains(try text(name) ?? "") else { throw .invalid("the only \(name) is oaep") }
        }
    }

    /// `auto_rotate_period` in milliseconds.
    func rotationAge() throws(VaultError) -> UInt64? {
        guard let seconds = try seconds("auto_rotate_period") else { return nil }
        guard seconds == 0 || seconds >= Milliseconds.hour / 1000 else {
            throw .invalid("auto rotate period must be 0 to disable or at least an hour")
        }
        return UInt64(min(seconds, Milliseconds.latest / 1000)) * 1000
    }

    /// Throws if the request would let the key leave in plaintext.
    func refuseExportFlags() throws(VaultError) {
        for name in ["exportable", "allow_plaintext_backup"] where try bool(name) == true {
            throw .invalid("\(name) is not supported: no key leaves Claviger in plaintext")
        }
    }

    /// The key that `POST keys/K` asks for. An error counts only if the key does not exist.
    func newKey() -> Result<NewTransitKey, KMSError> {
        Self.deferringErrors {
            try refuseExportFlags()
            return try NewTransitKey(
                keyType(), isDerived: bool("derived") ?? false, keySize: integer("key_size") ?? 0,
                rotationAge: rotationAge() ?? 0)
        }
    }

    /// The key that an encryption makes if there is none.
    func keyOfEncryption(isDerived: Bool) -> Result<NewTransitKey, KMSError> {
        Self.deferringErrors {
            let type = try keyType()
            guard type == .aes256 else {
                throw VaultError.invalid("key type \(type.rawValue) not supported for this operation")
            }
            return try NewTransitKey(type, isDerived: isDerived)
        }
    }

    private func keyType() throws -> TransitKeyType {
        guard try bool("convergent_encryption") != true else {
            throw VaultError.invalid(
                "convergent encryption is not supported, with or without key derivation: look rows up by their HMAC")
        }
        try refuseBlank("type")
        guard let name = try text("type") else { return .aes256 }
        return try TransitKeyType(named: name, parameterSet: text("parameter_set"))
    }

    private static func deferringErrors(_ read: () throws -> NewTransitKey) -> Result<NewTransitKey, KMSError> {
        do {
            return .success(try read())
        } catch let error as VaultError {
            return .failure(KMSError(error))
        } catch {
            return .failure(error as? KMSError ?? KMSError(.internalError, "the request cannot be read", cause: error))
        }
    }
}

extension VaultCall {
    var transit: TransitService { services.transit }

    /// The key that the path names.
    func transitKeyName() throws(KMSError) -> TransitKeyName {
        let caller = try caller()
        return try TransitKeyName(
            self[capture: "key"], in: mount().path, of: caller.tenant, placement: caller.placement)
    }
}

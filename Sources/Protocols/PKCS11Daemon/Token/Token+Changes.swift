import Bytes
import CPKCS11
import ClientAPI
import FoundationEssentials
import KeyFormats
import KeyModel
import NIOCore
import Sovereignty

/// Creates and destroys objects. The library sends a request again if the daemon ends before its answer.
extension Token {
    private static let daysUntilDestruction: UInt32 = 30

    /// Returns the public and the private object.
    func generate(_ new: NewPair, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws -> [UInt8] {
        let algorithm = new.kind.algorithm.rawValue
        guard settings.kind(of: algorithm) != nil else {
            throw TokenError(CKR_MECHANISM_INVALID, "Ed25519 requires a daemon that was started with --with-ed25519")
        }
        // A repeated request must arrive at the same name.
        let label = new.label.isEmpty ? "key-" + Hexadecimal.encode(idempotencyKey.prefix(8)) : new.label
        guard NameRules.isKeyPart(label) else {
            throw TokenError(
                CKR_ATTRIBUTE_VALUE_INVALID,
                "CKA_LABEL must be a key's name: up to 128 of a-z, 0-9, '-', '.' and '_', with a letter or digit at "
                    + "both ends")
        }
        guard settings.shows(label: label) else {
            throw TokenError(
                new.label.isEmpty ? CKR_TEMPLATE_INCOMPLETE : CKR_ATTRIBUTE_VALUE_INVALID,
                "the pair requires a CKA_LABEL that matches the daemon's --keys")
        }
        let key = Claviger_V1_CreateKeyRequest(
            settings.keyName(label), algorithm: algorithm, purpose: new.purpose.rawValue, exportable: false, tags: [:])
        let answer = try await client.createKeyPair(
            key, objectID: new.id, idempotencyKey: idempotencyKey, timeout: deadline - .now())
        guard let pair = catalog.pair(answer.pair) else {
            throw TokenError(CKR_DEVICE_ERROR, "the node has answered with another key than \(key.name)")
        }
        let publicKey = try await catalog.publicKey(of: pair, by: deadline)
        return try pair.publicObject(publicKey).encoded + pair.privateObject(publicKey).encoded
    }

    /// Returns the prefix of the replaced certificate, and the new object. The key with `label` is tried first.
    func store(
        _ new: NewCertificate, near label: String?, idempotencyKey: [UInt8], by deadline: NIODeadline
    ) async throws -> [UInt8] {
        // Reading the key gives it the encoding that nodes use.
        let wanted = try? KeyFile(new.publicKey, path: nil).publicKey()
        var owner: TokenPair?
        if let wanted, let label, settings.shows(label: label) {
            owner = try await pair(having: wanted, beginning: label, by: deadline)
        }
        if let wanted, owner == nil { owner = try await pair(having: wanted, beginning: "", by: deadline) }
        guard var owner else {
            throw TokenError(
                CKR_ATTRIBUTE_VALUE_INVALID,
                "no key of the token has the certificate's public key, and certificates of others cannot be stored")
        }
        let answer = try await client.setKeyCertificate(
            new.der, of: settings.keyName(owner.label), idempotencyKey: idempotencyKey, timeout: deadline - .now())
        owner.certificate = new.der
        guard answer.version == owner.version.number, let object = owner.certificateObject else {
            throw TokenError(CKR_DEVICE_ERROR, "\(answer.name) was rotated while its certificate was stored")
        }
        return .field(owner.version.certificatePrefix) + object.encoded
    }

    private func pair(having wanted: PublicKeyInfo, beginning: String, by deadline: NIODeadline) async throws
        -> TokenPair?
    {
        var cursor = ""
        repeat {
            let page = try await catalog.page(beginning: beginning, cursor: cursor, by: deadline)
            let candidates = page.pairs.filter { wanted.type.algorithmNames.contains($0.kind.algorithm.rawValue) }
            let known = try await catalog.withPublicKeys(candidates, by: deadline)
            if let found = known.first(where: { $0.publicKey == wanted }) { return found.pair }
            cursor = page.next
        } while !cursor.isEmpty
        return nil
    }

    /// Returns the prefix of the references that have vanished.
    func destroy(_ object: ObjectReference, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws -> [UInt8] {
        switch object.kind {
        case .publicKey:
            throw TokenError(CKR_ACTION_PROHIBITED, "a public key goes with its private key: destroy that one")
        case .privateKey: return try await scheduleDestruction(of: object, by: deadline)
        case .certificate(let digest):
            let key = try await confirmedKey(of: object, by: deadline)
            do throws(ClientError) {
                _ = try await client.removeKeyCertificate(
                    of: key.name, version: object.version.number, sha256: digest, idempotencyKey: idempotencyKey,
                    timeout: deadline - .now())
            } catch {
                guard error.code == .keyNotFound || error.code == .generationConflict else { throw error }
                throw TokenError(CKR_OBJECT_HANDLE_INVALID, "\(error)")
            }
            return object.encoded
        }
    }

    /// The primary version stands for the whole key. A handle from before a rotation stands for its own version only.
    private func scheduleDestruction(of object: ObjectReference, by deadline: NIODeadline) async throws -> [UInt8] {
        while true {
            let key = try await confirmedKey(of: object, by: deadline)
            let isPrimary = key.primaryVersion == object.version.number
            let prefix = isPrimary ? object.version.keyID : object.version.prefix
            let affected = key.versions.filter { isPrimary || $0.number == object.version.number }
            if affected.allSatisfy({ $0.state == .pendingDestruction || $0.state == .destroyed }) { return prefix }
            do throws(ClientError) {
                _ = try await client.changeState(
                    .scheduleDestruction, of: key.name, version: isPrimary ? nil : object.version.number,
                    days: Self.daysUntilDestruction, evenIfUsed: true, reason: "C_DestroyObject",
                    expectedGeneration: key.generation, timeout: deadline - .now())
                return prefix
            } catch {
                guard error.code == .generationConflict, .now() < deadline else { throw error }
            }
        }
    }

    /// The key as a quorum has it, if it is one of the token's and has the version that the reference means.
    private func confirmedKey(of object: ObjectReference, by deadline: NIODeadline) async throws -> Claviger_V1_Key {
        let name = settings.keyName(object.label)
        let gone = TokenError(CKR_OBJECT_HANDLE_INVALID, "the token does not have the handle's version of \(name)")
        guard settings.shows(label: object.label) else { throw gone }
        let key: Claviger_V1_Key
        do throws(ClientError) {
            key = try await client.describeKey(name, confirmed: true, timeout: deadline - .now())
        } catch {
            guard error.code == .keyNotFound else { throw error }
            throw gone
        }
        let version = key.versions.first { $0.number == object.version.number }
        guard key.name == name, Array(key.id) == object.version.keyID, version?.created == object.version.createdAt,
            settings.kind(of: key.algorithm) != nil
        else { throw gone }
        return key
    }
}

import CPKCS11
import ClientAPI
import FoundationEssentials
import KeyModel
import NIOCore

/// Destroys objects. Only the private key stands for the key itself.
extension Token {
    private static let daysUntilDestruction: UInt32 = 30

    /// Returns the prefix of the references that have vanished.
    func destroy(_ target: TokenReference, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws -> [UInt8] {
        switch target {
        case .issuer(let name): try await removeIssuer(named: name, idempotencyKey: idempotencyKey, by: deadline)
        case .ofPair(let object):
            switch object.kind {
            case .privateKey: return try await destroyPair(of: object, by: deadline)
            case .publicKey: try await removePublicKey(object, idempotencyKey: idempotencyKey, by: deadline)
            case .certificate(let digest):
                try await removeCertificate(object, digest: digest, idempotencyKey: idempotencyKey, by: deadline)
            }
        }
        return target.encoded
    }

    private func removeCertificate(
        _ object: ObjectReference, digest: [UInt8], idempotencyKey: [UInt8], by deadline: NIODeadline
    ) async throws {
        let key = try await confirmedKey(of: object, by: deadline)
        do throws(ClientError) {
            _ = try await client.removeKeyCertificate(
                of: key.name, version: object.version.number, sha256: digest, idempotencyKey: idempotencyKey,
                timeout: deadline - .now())
        } catch {
            guard error.code == .keyNotFound || error.code == .generationConflict else { throw error }
            throw TokenError(CKR_OBJECT_HANDLE_INVALID, "\(error)")
        }
    }

    /// Hides the object. The private key goes on working.
    private func removePublicKey(_ object: ObjectReference, idempotencyKey: [UInt8], by deadline: NIODeadline)
        async throws
    {
        let key = try await confirmedKey(of: object, by: deadline)
        // The token shows no other version, and no key that another program has deleted.
        guard key.primaryVersion == object.version.number, !key.versions.allSatisfy(\.isEnding) else { return }
        var change = catalog.change(of: object.version, named: object.name)
        change.publicKeyRemoved = true
        do throws(ClientError) {
            _ = try await client.changeKeyPair(change, idempotencyKey: idempotencyKey, timeout: deadline - .now())
        } catch {
            guard error.needsUpgrade else { throw TokenError(error, invalidInput: CKR_ACTION_PROHIBITED) }
            throw TokenError(CKR_ACTION_PROHIBITED, "destroying a public key by itself \(TokenError.upgradeAdvice)")
        }
    }

    private func destroyPair(of object: ObjectReference, by deadline: NIODeadline) async throws -> [UInt8] {
        let listed = try await catalog.pair(named: object.name, by: deadline)
        let gone = try await scheduleDestruction(of: object, by: deadline)
        guard let listed, listed.version == object.version, !listed.showsPublicKey else { return gone }
        // A cancelled destruction is to bring the whole pair back, in whichever order it was deleted.
        var change = catalog.change(of: listed.version, named: listed.name)
        change.publicKeyRemoved = false
        do throws(ClientError) {
            _ = try await client.changeKeyPair(change, timeout: deadline - .now())
        } catch {
            log.warn("a deleted pair would return without its public key", because: "\(error)")
        }
        return gone
    }

    /// The primary version stands for the whole key. A handle from before a rotation stands for its own version only.
    private func scheduleDestruction(of object: ObjectReference, by deadline: NIODeadline) async throws -> [UInt8] {
        while true {
            let key = try await confirmedKey(of: object, by: deadline)
            let isPrimary = key.primaryVersion == object.version.number
            let prefix = isPrimary ? object.version.keyID : object.version.prefix
            let affected = key.versions.filter { isPrimary || $0.number == object.version.number }
            if affected.allSatisfy(\.isEnding) { return prefix }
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
        let name = settings.keyName(object.name)
        let gone = TokenError(CKR_OBJECT_HANDLE_INVALID, "the token does not have the handle's version of \(name)")
        guard settings.shows(name: object.name) else { throw gone }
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

extension Claviger_V1_KeyVersion {
    fileprivate var isEnding: Bool { state == .pendingDestruction || state == .destroyed }
}

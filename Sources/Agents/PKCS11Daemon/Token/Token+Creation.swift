import Bytes
import CPKCS11
import ClientAPI
import Crypto
import FoundationEssentials
import KeyFormats
import KeyModel
import NIOCore
import Sovereignty

/// Creates objects. The library sends a request again if the daemon ends before its answer.
extension Token {
    /// Returns the public and the private object.
    func generate(_ new: NewPair, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws -> [UInt8] {
        guard settings.kind(of: new.kind.algorithm.rawValue) != nil else {
            throw TokenError(CKR_MECHANISM_INVALID, "Ed25519 requires a daemon that was started with --with-ed25519")
        }
        let pair = try await createUnderFreeName(new, idempotencyKey: idempotencyKey, by: deadline)
        let publicKey = try await catalog.publicKey(of: pair, by: deadline)
        return try pair.publicObject(publicKey).encoded + pair.privateObject(publicKey).encoded
    }

    /// The label becomes the name if it can. A repeated request takes the same steps, and arrives at the same name.
    private func createUnderFreeName(_ new: NewPair, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws
        -> TokenPair
    {
        let label = String(decoding: new.label, as: UTF8.self)
        var unusedKey = idempotencyKey
        if NameRules.isKeyPart(label) {
            guard settings.shows(name: label) else {
                throw TokenError(
                    CKR_ATTRIBUTE_VALUE_INVALID, "a CKA_LABEL that is a key's name must match the daemon's --keys")
            }
            do {
                return try await create(new, named: label, idempotencyKey: idempotencyKey, by: deadline)
            } catch let error as ClientError where error.code == .alreadyExists {
                // A deleted key keeps its name. Only the node knows whether the label is taken as well.
                unusedKey = Array(SHA256.hash(data: idempotencyKey).prefix(idempotencyKey.count))
            }
        }
        guard let name = settings.shownName(containing: new.name(ending: idempotencyKey.prefix(8))) else {
            throw TokenError(
                new.label.isEmpty ? CKR_TEMPLATE_INCOMPLETE : CKR_ATTRIBUTE_VALUE_INVALID,
                "the pair needs a free name within the daemon's --keys: give such a CKA_LABEL, or a pattern with *"
            )
        }
        return try await create(new, named: name, idempotencyKey: unusedKey, by: deadline)
    }

    private func create(_ new: NewPair, named name: String, idempotencyKey: [UInt8], by deadline: NIODeadline)
        async throws -> TokenPair
    {
        let key = Claviger_V1_CreateKeyRequest(
            settings.keyName(name), algorithm: new.kind.algorithm.rawValue, purpose: new.purpose.rawValue,
            exportable: false, tags: [:])
        let answer: Claviger_V1_CreateKeyPairResponse
        do throws(ClientError) {
            answer = try await client.createKeyPair(
                key, objectID: new.id, attributes: new.attributes, idempotencyKey: idempotencyKey,
                timeout: deadline - .now())
        } catch {
            guard error.needsUpgrade else { throw error }
            guard new.label.isEmpty || new.label.elementsEqual(name.utf8) else {
                throw TokenError(
                    CKR_ATTRIBUTE_VALUE_INVALID, "a CKA_LABEL that is no free key name \(TokenError.upgradeAdvice)")
            }
            answer = try await client.createKeyPair(
                key, objectID: new.id, idempotencyKey: idempotencyKey, timeout: deadline - .now())
        }
        return try shownPair(in: answer, named: name)
    }

    /// Returns the prefix of the references that the new object replaces, and that object.
    func create(_ new: NewObject, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws -> [UInt8] {
        switch new {
        case .publicKey(let key):
            return .field([]) + (try await bringBack(key, idempotencyKey: idempotencyKey, by: deadline)).encoded
        case .certificate(let certificate):
            guard let owner = try await owner(of: certificate, by: deadline) else {
                let issuer = try await storeIssuer(certificate, idempotencyKey: idempotencyKey, by: deadline)
                return .field([]) + issuer.encoded
            }
            let stored = try await store(certificate, with: owner, idempotencyKey: idempotencyKey, by: deadline)
            return .field(owner.version.certificatePrefix) + stored.encoded
        }
    }

    private func store(_ new: NewCertificate, with pair: TokenPair, idempotencyKey: [UInt8], by deadline: NIODeadline)
        async throws -> TokenObject
    {
        var owner = pair
        var label = new.label.isEmpty ? pair.certificateLabel : new.label
        if pair.attributes != nil {
            // Release 0.3 has stored such a certificate under the label of its own key, and setups rely on that.
            if let conflict = try await conflict(ofCertificateLabel: label, of: pair, by: deadline) {
                log.warn("a certificate is stored without its template's label", because: conflict)
                label = pair.certificateLabel
            }
            // Without a label of its own the certificate follows that of its key, unless nothing may change it.
            owner.certificateAttributes = new.attributes(label: label == pair.label && new.isModifiable ? [] : label)
        }
        let answer = try await client.setKeyCertificate(
            new.der, of: settings.keyName(owner.name), attributes: owner.certificateAttributes,
            idempotencyKey: idempotencyKey, timeout: deadline - .now())
        owner.certificate = new.der
        guard answer.version == owner.version.number, let object = owner.certificateObject else {
            throw TokenError(CKR_DEVICE_ERROR, "\(answer.name) was rotated while its certificate was stored")
        }
        return object
    }

    /// Java and NSS find a key by the label of its certificate, so no certificate takes the label by which they find
    /// another key. Java renames only the certificate, which thereby leaves its key's label to a successor.
    /// Returns why the certificate cannot have the label, or nil.
    func conflict(ofCertificateLabel label: [UInt8], of pair: TokenPair, by deadline: NIODeadline) async throws
        -> String?
    {
        guard label != pair.label, label != pair.certificateLabel,
            let other = try await catalog.pair(labelled: label, by: deadline), other.certificateLabel == label
        else { return nil }
        return "the certificate of \(settings.keyName(pair.name)) cannot have the label of "
            + "\(settings.keyName(other.name)): choose another one"
    }

    /// The pair that has the certificate's public key. The one with its label is tried first.
    private func owner(of new: NewCertificate, by deadline: NIODeadline) async throws -> TokenPair? {
        // Reading the key gives it the encoding that nodes use.
        guard let wanted = try? KeyFile(new.publicKey, path: nil).publicKey() else { return nil }
        if let likely = try await catalog.pair(labelled: new.label, by: deadline),
            try await catalog.withPublicKeys([likely], by: deadline).first?.publicKey == wanted
        {
            return likely
        }
        let hasAlgorithm = { (pair: TokenPair) in wanted.type.algorithmNames.contains(pair.kind.algorithm.rawValue) }
        return try await catalog.first(among: hasAlgorithm, by: deadline) { $1 == wanted }?.pair
    }

    /// Shows the public key of a pair again.
    private func bringBack(_ new: NewPublicKey, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws
        -> TokenObject
    {
        let found = try await catalog.first(by: deadline) {
            try $0.publicObject($1).attributes.satisfies(new.numbers)
        }
        guard let (pair, publicKey) = found, pair.attributes != nil else { throw NewObject.foreignObject }
        let object = try pair.publicObject(publicKey)
        guard object.attributes.satisfies(new.expected) else {
            throw TokenError(
                CKR_TEMPLATE_INCONSISTENT,
                "the public key of \(settings.keyName(pair.name)) keeps the label, the ID and the restrictions of its "
                    + "pair: leave those out of the template")
        }
        if !pair.showsPublicKey {
            var change = catalog.change(of: pair.version, named: pair.name)
            change.publicKeyRemoved = false
            _ = try await client.changeKeyPair(change, idempotencyKey: idempotencyKey, timeout: deadline - .now())
        }
        return object
    }

    func shownPair(in answer: Claviger_V1_CreateKeyPairResponse, named name: String) throws(TokenError) -> TokenPair {
        guard let pair = catalog.pair(answer.pair), pair.name == name else {
            throw TokenError(CKR_DEVICE_ERROR, "the node has answered with another key than \(settings.keyName(name))")
        }
        return pair
    }
}

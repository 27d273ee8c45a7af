import CPKCS11
import ClientAPI
import FoundationEssentials
import NIOCore

/// Changes labels, ids and subjects. Both keys of a pair have the same ones, and its certificate has the same id.
extension Token {
    /// Returns all objects that have changed with the one that was named.
    func change(_ target: TokenReference, to template: Template, idempotencyKey: [UInt8], by deadline: NIODeadline)
        async throws -> [TokenObject]
    {
        switch target {
        case .issuer(let name):
            return [try await changeIssuer(named: name, to: template, idempotencyKey: idempotencyKey, by: deadline)]
        case .ofPair(let object):
            return try await changePair(of: object, to: template, idempotencyKey: idempotencyKey, by: deadline)
        }
    }

    private func changePair(
        of object: ObjectReference, to template: Template, idempotencyKey: [UInt8], by deadline: NIODeadline
    ) async throws -> [TokenObject] {
        guard let pair = try await catalog.pair(named: object.name, by: deadline), pair.version == object.version else {
            throw TokenError(
                CKR_ACTION_PROHIBITED, "\(settings.keyName(object.name)) is disabled, deleted or rotated: search again")
        }
        let publicKey = try await catalog.publicKey(of: pair, by: deadline)
        let objects = try pair.objects(publicKey)
        guard let present = objects.first(where: { $0.reference == .ofPair(object) }) else {
            throw TokenError(CKR_OBJECT_HANDLE_INVALID, "the object of \(settings.keyName(pair.name)) has been removed")
        }
        let change = try AttributeChange(template, of: present.attributes)
        guard pair.attributes != nil else {
            throw TokenError(CKR_ATTRIBUTE_READ_ONLY, "a change of attributes \(TokenError.upgradeAdvice)")
        }
        guard (change.id == nil ? [present] : objects).allSatisfy(\.isModifiable) else { throw TokenError.unmodifiable }
        guard !change.isEmpty else { return objects }
        var request = catalog.change(of: pair.version, named: pair.name)
        if let id = change.id { request.objectID = Data(id) }
        if let subject = change.subject { request.subject = Data(subject) }
        if case .certificate(let digest) = object.kind {
            request.expectedCertificateSha256 = Data(digest)
            if let label = change.label {
                if let conflict = try await conflict(ofCertificateLabel: label, of: pair, by: deadline) {
                    throw TokenError(CKR_ATTRIBUTE_VALUE_INVALID, conflict)
                }
                request.certificateLabel = label == pair.label ? Data() : Data(label)
            }
        } else if let label = change.label {
            request.label = Data(label)
        }
        let answer = try await client.changeKeyPair(request, idempotencyKey: idempotencyKey, timeout: deadline - .now())
        return try shownPair(in: answer, named: pair.name).objects(publicKey)
    }
}

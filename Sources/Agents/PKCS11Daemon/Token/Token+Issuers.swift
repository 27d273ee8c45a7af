import Bytes
import CPKCS11
import ClientAPI
import FoundationEssentials
import NIOCore

/// Keeps the certificates that belong to no pair of the token. Programs build chains from them.
extension Token {
    /// One page, and the name after which the next one begins. That name is empty after the last page.
    func issuers(after name: String, by deadline: NIODeadline) async throws -> (objects: [TokenObject], next: String) {
        do throws(ClientError) {
            let page = try await client.listIssuerCertificates(
                prefix: settings.keyName(settings.commonBeginning),
                pageToken: name.isEmpty ? "" : settings.keyName(name), timeout: deadline - .now())
            return (page.issuers.compactMap(object), settings.lastPart(of: page.nextPageToken) ?? "")
        } catch {
            // The list of pairs is refused as well, and logs that. A placement of an older release has no issuers.
            guard error.code == .permissionDenied || error.needsUpgrade else { throw error }
            return ([], "")
        }
    }

    /// A certificate that is there with the same attributes is not stored twice, so that a setup can run again.
    func storeIssuer(_ new: NewCertificate, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws
        -> TokenObject
    {
        let wanted = Template(certificate: new.der, label: new.label, id: new.id, isModifiable: new.isModifiable)
        if let present = try await issuer(by: deadline, where: { $0.attributes == wanted }) { return present }
        let name = "issuer-" + Hexadecimal.encode(idempotencyKey.prefix(8))
        var issuer = Claviger_V1_IssuerCertificate()
        issuer.name = settings.keyName(settings.shownName(containing: name) ?? name)
        issuer.certificate = Data(new.der)
        issuer.objectID = Data(new.id)
        issuer.attributes = new.attributes(label: new.label)
        do {
            let answer = try await client.addIssuerCertificate(
                issuer, idempotencyKey: idempotencyKey, timeout: deadline - .now())
            return try object(in: answer)
        } catch let error as ClientError where error.needsUpgrade {
            throw TokenError(
                CKR_ATTRIBUTE_VALUE_INVALID,
                "no key of the token has the certificate's public key, and storing others \(TokenError.upgradeAdvice)")
        }
    }

    /// Returns the changed object.
    func changeIssuer(named name: String, to template: Template, idempotencyKey: [UInt8], by deadline: NIODeadline)
        async throws -> TokenObject
    {
        guard let present = try await issuer(by: deadline, where: { $0.reference == .issuer(name: name) }) else {
            throw Self.noIssuer
        }
        let change = try AttributeChange(template, of: present.attributes)
        guard present.isModifiable else { throw TokenError.unmodifiable }
        guard !change.isEmpty else { return present }
        let answer = try await client.changeIssuerCertificate(
            settings.keyName(name), label: change.label, objectID: change.id, idempotencyKey: idempotencyKey,
            timeout: deadline - .now())
        return try object(in: answer)
    }

    func removeIssuer(named name: String, idempotencyKey: [UInt8], by deadline: NIODeadline) async throws {
        do throws(ClientError) {
            _ = try await client.removeIssuerCertificate(
                settings.keyName(name), idempotencyKey: idempotencyKey, timeout: deadline - .now())
        } catch {
            guard error.code == .keyNotFound else { throw error }
            throw Self.noIssuer
        }
    }

    private static let noIssuer = TokenError(CKR_OBJECT_HANDLE_INVALID, "the certificate has been removed")

    private func issuer(by deadline: NIODeadline, where isWanted: (TokenObject) -> Bool) async throws -> TokenObject? {
        var last = ""
        repeat {
            let page = try await issuers(after: last, by: deadline)
            if let found = page.objects.first(where: isWanted) { return found }
            last = page.next
        } while !last.isEmpty
        return nil
    }

    private func object(in answer: Claviger_V1_IssuerCertificateResponse) throws(TokenError) -> TokenObject {
        guard let object = object(answer.issuer) else { throw Self.noIssuer }
        return object
    }

    private func object(_ issuer: Claviger_V1_IssuerCertificate) -> TokenObject? {
        guard let name = settings.lastPart(of: issuer.name),
            let attributes = Template(
                certificate: Array(issuer.certificate), label: Array(issuer.attributes.label),
                id: Array(issuer.objectID), isModifiable: !issuer.attributes.unmodifiable)
        else { return nil }
        return TokenObject(reference: .issuer(name: name), attributes: attributes)
    }
}

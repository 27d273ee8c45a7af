import ClientAPI
import FoundationEssentials
import KeyModel
import KeyOperations
import ServiceCore
import SwiftProtobuf

/// Converts between the messages of key_pair_service.proto and the values of its service.
extension KeyPairDescription {
    var message: Claviger_V1_KeyPair {
        var row = Claviger_V1_KeyPair()
        row.name = key.name.description
        row.keyID = Data(key.id.bytes)
        row.objectID = Data(objectID)
        row.algorithm = key.algorithm.rawValue
        row.purpose = key.purpose.rawValue
        row.exportable = key.isExportable
        row.imported = key.isImported
        row.version = key.primary.rawValue
        row.versionCreated = key.primaryVersion?.createdAt ?? 0
        row.certificate = Data(certificate?.der ?? [])
        guard let attributes else { return row }
        row.attributes = attributes.message
        row.publicKeyRemoved = !attributes.showsPublicKey(of: key)
        if let certificate { row.certificateAttributes = certificate.attributes.message }
        return row
    }
}

extension PairAttributes {
    init(_ message: Claviger_V1_PairAttributes) {
        var restrictions: Restrictions = []
        if message.unmodifiable { restrictions.insert(.unmodifiable) }
        if message.lastingPublicKey { restrictions.insert(.lastingPublicKey) }
        if message.noVerifying { restrictions.insert(.noVerifying) }
        self.init(label: Array(message.label), subject: Array(message.subject), restrictions: restrictions)
    }

    fileprivate var message: Claviger_V1_PairAttributes {
        var message = Claviger_V1_PairAttributes()
        message.label = Data(label)
        message.subject = Data(subject)
        message.unmodifiable = restrictions.contains(.unmodifiable)
        message.lastingPublicKey = restrictions.contains(.lastingPublicKey)
        message.noVerifying = restrictions.contains(.noVerifying)
        return message
    }
}

extension CertificateAttributes {
    init(_ message: Claviger_V1_CertificateAttributes) {
        self.init(label: Array(message.label), isUnmodifiable: message.unmodifiable)
    }

    fileprivate var message: Claviger_V1_CertificateAttributes {
        var message = Claviger_V1_CertificateAttributes()
        message.label = Data(label)
        message.unmodifiable = isUnmodifiable
        return message
    }
}

extension PairChange {
    init(_ request: Claviger_V1_ChangeKeyPairRequest) {
        self.init()
        if request.hasLabel { edit.label = Array(request.label) }
        if request.hasSubject { edit.subject = Array(request.subject) }
        if request.hasObjectID { edit.objectID = Array(request.objectID) }
        if request.hasPublicKeyRemoved { edit.showsPublicKey = !request.publicKeyRemoved }
        if request.hasCertificateLabel { certificateLabel = Array(request.certificateLabel) }
        if request.expectedVersionCreated != 0 { expectedVersionCreated = request.expectedVersionCreated }
        expectedKeyID = Array(request.expectedKeyID)
        expectedCertificateDigest = Array(request.expectedCertificateSha256)
    }
}

extension NamedIssuer {
    var message: Claviger_V1_IssuerCertificate {
        var row = Claviger_V1_IssuerCertificate()
        row.name = name.description
        row.certificate = Data(certificate.der)
        row.objectID = Data(certificate.objectID)
        row.attributes = certificate.attributes.message
        return row
    }
}

extension Written<KeyPairDescription> {
    var pairMessage: Claviger_V1_CreateKeyPairResponse {
        var reply = Claviger_V1_CreateKeyPairResponse()
        reply.pair = value.message
        reply.consistencyToken = Data(token.encoded)
        return reply
    }
}

extension Written<CertifiedVersion> {
    var certificateMessage: Claviger_V1_KeyCertificateResponse {
        var reply = Claviger_V1_KeyCertificateResponse()
        reply.name = value.key.description
        reply.version = value.version.rawValue
        reply.consistencyToken = Data(token.encoded)
        return reply
    }
}

extension Written<NamedIssuer?> {
    var issuerMessage: Claviger_V1_IssuerCertificateResponse {
        var reply = Claviger_V1_IssuerCertificateResponse()
        if let value { reply.issuer = value.message }
        reply.consistencyToken = Data(token.encoded)
        return reply
    }
}

extension Claviger_V1_KeyResponse {
    /// With the label, the object id and the certificates of a key pair.
    func addingPair(of details: KeyDetails) -> Self {
        var reply = self
        reply.objectID = Data(details.objectID)
        reply.objectLabel = Data(details.objectLabel)
        reply.certificates = details.certificates.map { stored in
            var row = Claviger_V1_KeyCertificate()
            row.version = stored.version.rawValue
            row.certificate = Data(stored.der)
            return row
        }
        return reply
    }
}

import CPKCS11
import ClientAPI
import Crypto
import FoundationEssentials
import KeyFormats
import KeyModel
import SwiftASN1

/// The primary version of a key pair that the token shows, and the objects that stand for it.
struct TokenPair: Sendable {
    /// The last part of the key's name.
    let name: String
    let kind: PairKind
    let version: ObjectReference.Version
    /// Nil for a purpose that only a later release has.
    let purpose: KeyPurpose?
    /// CKA_ID.
    let id: [UInt8]
    /// In DER; empty if the version has none.
    var certificate: [UInt8]
    /// Nil until the placement has feature level 6. Until then the name is the label, and nothing can be changed.
    let attributes: Claviger_V1_PairAttributes?
    /// Nil without `attributes`, and without a certificate.
    var certificateAttributes: Claviger_V1_CertificateAttributes?
    let showsPublicKey: Bool
    private let isImported: Bool
    private let isExportable: Bool

    init(_ pair: Claviger_V1_KeyPair, name: String, kind: PairKind) {
        self.name = name
        self.kind = kind
        version = .init(keyID: Array(pair.keyID), number: pair.version, createdAt: pair.versionCreated)
        purpose = KeyPurpose(rawValue: pair.purpose)
        id = Array(pair.objectID.isEmpty ? pair.keyID : pair.objectID)
        certificate = Array(pair.certificate)
        attributes = pair.hasAttributes ? pair.attributes : nil
        certificateAttributes = pair.hasCertificateAttributes ? pair.certificateAttributes : nil
        showsPublicKey = !pair.publicKeyRemoved
        isImported = pair.imported
        isExportable = pair.exportable
    }

    var label: [UInt8] { attributes.map { Array($0.label) } ?? Array(name.utf8) }

    /// That of the keys, unless the certificate has one of its own.
    var certificateLabel: [UInt8] {
        guard let own = certificateAttributes?.label, !own.isEmpty else { return label }
        return Array(own)
    }

    var verifies: Bool { purpose == .signVerify && attributes?.noVerifying != true }

    /// Whether a search can find any of the objects. It spares the call for the public key.
    func maySatisfy(_ wanted: Template) -> Bool {
        [label, certificateLabel].contains(wanted[CKA_LABEL] ?? label) && wanted[CKA_ID] ?? id == id
    }

    func publicObject(_ publicKey: PublicKeyInfo) throws(TokenError) -> TokenObject {
        var attributes = try keyAttributes(of: CKO_PUBLIC_KEY, publicKey)
        attributes.add(CKA_TRUSTED, flag: false)
        return object(.publicKey, attributes)
    }

    func privateObject(_ publicKey: PublicKeyInfo) throws(TokenError) -> TokenObject {
        var attributes = try keyAttributes(of: CKO_PRIVATE_KEY, publicKey)
        attributes.add(CKA_SENSITIVE, flag: true)
        attributes.add(CKA_ALWAYS_SENSITIVE, flag: !isImported)
        attributes.add(CKA_NEVER_EXTRACTABLE, flag: !isImported && !isExportable)
        for type in [CKA_EXTRACTABLE, CKA_ALWAYS_AUTHENTICATE, CKA_WRAP_WITH_TRUSTED] {
            attributes.add(type, flag: false)
        }
        return object(.privateKey, attributes)
    }

    /// Nil if the version has no certificate.
    var certificateObject: TokenObject? {
        let isModifiable = attributes != nil && certificateAttributes?.unmodifiable != true
        return Template(certificate: certificate, label: certificateLabel, id: id, isModifiable: isModifiable).map {
            object(.certificate(sha256: Array(SHA256.hash(data: certificate))), $0)
        }
    }

    /// The objects that the token shows after a login.
    func objects(_ publicKey: PublicKeyInfo) throws(TokenError) -> [TokenObject] {
        var objects = [try privateObject(publicKey)]
        if showsPublicKey { objects.append(try publicObject(publicKey)) }
        if let certificateObject { objects.append(certificateObject) }
        return objects
    }

    private func object(_ role: ObjectReference.Kind, _ attributes: Template) -> TokenObject {
        TokenObject(
            reference: .ofPair(ObjectReference(role, of: version, name: name)), blockSize: kind.blockSize,
            attributes: attributes)
    }

    private func keyAttributes(of objectClass: UInt, _ publicKey: PublicKeyInfo) throws(TokenError) -> Template {
        let isPrivate = objectClass == CKO_PRIVATE_KEY
        let stored = self.attributes
        var attributes = Template(
            of: objectClass, label: label, id: id, isModifiable: stored?.unmodifiable == false,
            isDestroyable: isPrivate || stored?.lastingPublicKey == false)
        attributes.add(CKA_KEY_TYPE, number: kind.keyType)
        attributes.add(CKA_LOCAL, flag: !isImported)
        attributes.add(CKA_KEY_GEN_MECHANISM, number: isImported ? .max : kind.generation)
        attributes.add(CKA_SIGN, flag: isPrivate && purpose == .signVerify)
        attributes.add(CKA_DECRYPT, flag: isPrivate && purpose == .encryptDecrypt)
        attributes.add(CKA_VERIFY, flag: !isPrivate && verifies)
        attributes.add(CKA_ENCRYPT, flag: !isPrivate && purpose == .encryptDecrypt)
        for type in [CKA_WRAP, CKA_UNWRAP, CKA_DERIVE, CKA_SIGN_RECOVER, CKA_VERIFY_RECOVER] {
            attributes.add(type, flag: false)
        }
        attributes.add(CKA_SUBJECT, Array(stored?.subject ?? Data()))
        for type in [CKA_START_DATE, CKA_END_DATE] { attributes.add(type, []) }
        attributes.add(CKA_PUBLIC_KEY_INFO, publicKey.der)
        do {
            try addNumbers(of: publicKey.key, to: &attributes)
        } catch {
            throw TokenError(CKR_DEVICE_ERROR, "the public key of \(name) cannot be read")
        }
        return attributes
    }

    private func addNumbers(of key: [UInt8], to attributes: inout Template) throws {
        if let curve = kind.curves.first {
            var point = DER.Serializer()
            try point.serialize(ASN1OctetString(contentBytes: key[...]))
            attributes.add(CKA_EC_PARAMS, curve)
            attributes.add(CKA_EC_POINT, point.serializedBytes)
            return
        }
        try DER.sequence(DER.parse(key), identifier: .sequence) { numbers in
            for type in [CKA_MODULUS, CKA_PUBLIC_EXPONENT] {
                attributes.add(type, Array(try ArraySlice<UInt8>(derEncoded: &numbers).drop { $0 == 0 }))
            }
        }
        attributes.add(CKA_MODULUS_BITS, number: UInt(8 * kind.blockSize))
    }
}

import Bytes
import CPKCS11
import ClientAPI
import Crypto
import FoundationEssentials
import KeyFormats
import KeyModel
import SwiftASN1

/// An object as the library gets it.
struct TokenObject {
    let reference: ObjectReference
    let blockSize: Int
    let attributes: Template

    var encoded: [UInt8] {
        .field(reference.encoded) + [UInt8](bigEndian: UInt32(blockSize)) + .field(attributes.encoded)
    }
}

/// The primary version of a key pair that the token shows, and the objects that stand for it.
struct TokenPair: Sendable {
    let label: String
    let kind: PairKind
    let version: ObjectReference.Version
    /// Nil for a purpose that only a later release has.
    let purpose: KeyPurpose?
    /// CKA_ID.
    let id: [UInt8]
    /// In DER; empty if the version has none.
    var certificate: [UInt8]
    private let isImported: Bool
    private let isExportable: Bool

    init(_ pair: Claviger_V1_KeyPair, label: String, kind: PairKind) {
        self.label = label
        self.kind = kind
        version = .init(keyID: Array(pair.keyID), number: pair.version, createdAt: pair.versionCreated)
        purpose = KeyPurpose(rawValue: pair.purpose)
        id = Array(pair.objectID.isEmpty ? pair.keyID : pair.objectID)
        certificate = Array(pair.certificate)
        isImported = pair.imported
        isExportable = pair.exportable
    }

    /// Whether a search can find any of the objects. It spares the call for the public key.
    func maySatisfy(_ wanted: Template) -> Bool {
        wanted[CKA_LABEL] ?? Array(label.utf8) == Array(label.utf8) && wanted[CKA_ID] ?? id == id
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
        guard let fields = CertificateFields(der: certificate) else { return nil }
        var attributes = commonAttributes(of: CKO_CERTIFICATE)
        attributes.add(CKA_CERTIFICATE_TYPE, number: CKC_X_509)
        attributes.add(CKA_CERTIFICATE_CATEGORY, number: 0)
        attributes.add(CKA_VALUE, certificate)
        attributes.add(CKA_SUBJECT, fields.subject)
        attributes.add(CKA_ISSUER, fields.issuer)
        attributes.add(CKA_SERIAL_NUMBER, fields.serialNumber)
        attributes.add(CKA_PUBLIC_KEY_INFO, fields.publicKey)
        attributes.add(CKA_JAVA_MIDP_SECURITY_DOMAIN, number: 0)
        let empty = [
            CKA_START_DATE, CKA_END_DATE, CKA_URL, CKA_HASH_OF_SUBJECT_PUBLIC_KEY, CKA_HASH_OF_ISSUER_PUBLIC_KEY,
        ]
        for type in empty { attributes.add(type, []) }
        attributes.add(CKA_TRUSTED, flag: false)
        return object(.certificate(sha256: Array(SHA256.hash(data: certificate))), attributes)
    }

    private func object(_ role: ObjectReference.Kind, _ attributes: Template) -> TokenObject {
        TokenObject(
            reference: ObjectReference(role, of: version, label: label), blockSize: kind.blockSize,
            attributes: attributes)
    }

    private func commonAttributes(of objectClass: UInt) -> Template {
        var attributes = Template()
        attributes.add(CKA_CLASS, number: objectClass)
        attributes.add(CKA_TOKEN, flag: true)
        attributes.add(CKA_PRIVATE, flag: objectClass == CKO_PRIVATE_KEY)
        attributes.add(CKA_LABEL, Array(label.utf8))
        attributes.add(CKA_ID, id)
        attributes.add(CKA_MODIFIABLE, flag: false)
        attributes.add(CKA_COPYABLE, flag: false)
        attributes.add(CKA_DESTROYABLE, flag: objectClass != CKO_PUBLIC_KEY)
        return attributes
    }

    private func keyAttributes(of objectClass: UInt, _ publicKey: PublicKeyInfo) throws(TokenError) -> Template {
        let isPrivate = objectClass == CKO_PRIVATE_KEY
        var attributes = commonAttributes(of: objectClass)
        attributes.add(CKA_KEY_TYPE, number: kind.keyType)
        attributes.add(CKA_LOCAL, flag: !isImported)
        attributes.add(CKA_KEY_GEN_MECHANISM, number: isImported ? .max : kind.generation)
        attributes.add(CKA_SIGN, flag: isPrivate && purpose == .signVerify)
        attributes.add(CKA_DECRYPT, flag: isPrivate && purpose == .encryptDecrypt)
        attributes.add(CKA_VERIFY, flag: !isPrivate && purpose == .signVerify)
        attributes.add(CKA_ENCRYPT, flag: !isPrivate && purpose == .encryptDecrypt)
        for type in [CKA_WRAP, CKA_UNWRAP, CKA_DERIVE, CKA_SIGN_RECOVER, CKA_VERIFY_RECOVER] {
            attributes.add(type, flag: false)
        }
        for type in [CKA_SUBJECT, CKA_START_DATE, CKA_END_DATE] { attributes.add(type, []) }
        attributes.add(CKA_PUBLIC_KEY_INFO, publicKey.der)
        do {
            try addNumbers(of: publicKey.key, to: &attributes)
        } catch {
            throw TokenError(CKR_DEVICE_ERROR, "the public key of \(label) cannot be read")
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

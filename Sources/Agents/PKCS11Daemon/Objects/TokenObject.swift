import Bytes
import CPKCS11
import KeyFormats

/// An object as the library gets it.
struct TokenObject {
    let reference: TokenReference
    /// The length of a key's signatures, and for RSA also of its ciphertexts.
    var blockSize = 0
    let attributes: Template

    var isModifiable: Bool { attributes[CKA_MODIFIABLE] == [1] }

    var encoded: [UInt8] {
        .field(reference.encoded) + [UInt8](bigEndian: UInt32(blockSize)) + .field(attributes.encoded)
    }
}

extension [TokenObject] {
    /// The objects behind their number.
    var encoded: [UInt8] { [UInt8](bigEndian: UInt32(count)) + flatMap(\.encoded) }
}

/// The attributes that objects of several kinds have.
extension Template {
    init(of objectClass: UInt, label: [UInt8], id: [UInt8], isModifiable: Bool, isDestroyable: Bool = true) {
        self.init()
        add(CKA_CLASS, number: objectClass)
        add(CKA_TOKEN, flag: true)
        add(CKA_PRIVATE, flag: objectClass == CKO_PRIVATE_KEY)
        add(CKA_LABEL, label)
        add(CKA_ID, id)
        add(CKA_MODIFIABLE, flag: isModifiable)
        add(CKA_COPYABLE, flag: false)
        add(CKA_DESTROYABLE, flag: isDestroyable)
    }

    /// Nil unless the bytes are a certificate.
    init?(certificate der: [UInt8], label: [UInt8], id: [UInt8], isModifiable: Bool) {
        guard let fields = CertificateFields(der: der) else { return nil }
        self.init(of: CKO_CERTIFICATE, label: label, id: id, isModifiable: isModifiable)
        add(CKA_CERTIFICATE_TYPE, number: CKC_X_509)
        add(CKA_CERTIFICATE_CATEGORY, number: 0)
        add(CKA_VALUE, der)
        add(CKA_SUBJECT, fields.subject)
        add(CKA_ISSUER, fields.issuer)
        add(CKA_SERIAL_NUMBER, fields.serialNumber)
        add(CKA_PUBLIC_KEY_INFO, fields.publicKey)
        add(CKA_JAVA_MIDP_SECURITY_DOMAIN, number: 0)
        let empty = [
            CKA_START_DATE, CKA_END_DATE, CKA_URL, CKA_HASH_OF_SUBJECT_PUBLIC_KEY, CKA_HASH_OF_ISSUER_PUBLIC_KEY,
        ]
        for type in empty { add(type, []) }
        add(CKA_TRUSTED, flag: false)
    }
}

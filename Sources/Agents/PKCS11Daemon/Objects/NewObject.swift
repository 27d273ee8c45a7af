import CPKCS11
import ClientAPI
import FoundationEssentials
import KeyFormats

/// What the template of C_CreateObject asks for.
package enum NewObject {
    case certificate(NewCertificate)
    case publicKey(NewPublicKey)

    package init(_ template: Template) throws(TokenError) {
        guard let objectClass = try template.number(CKA_CLASS) else {
            throw TokenError(CKR_TEMPLATE_INCOMPLETE, "CKA_CLASS is missing")
        }
        if objectClass == CKO_CERTIFICATE, try template.number(CKA_CERTIFICATE_TYPE) ?? CKC_X_509 == CKC_X_509 {
            self = .certificate(try NewCertificate(template))
            return
        }
        guard objectClass == CKO_PUBLIC_KEY else { throw Self.foreignObject }
        self = .publicKey(try NewPublicKey(template))
    }

    static let foreignObject = TokenError(
        CKR_ATTRIBUTE_VALUE_INVALID,
        "only X.509 certificates and the deleted public keys of pairs can be written: bring a key with "
            + "`claviger key import`")
}

/// The public key of a pair that has lost it. It returns with the attributes that it had.
package struct NewPublicKey {
    /// The modulus or the point.
    private(set) var numbers = Template()
    /// The names and the restrictions of the template, which the key must have already.
    private(set) var expected = Template()

    fileprivate init(_ template: Template) throws(TokenError) {
        if let modulus = template[CKA_MODULUS] { numbers.add(CKA_MODULUS, Array(modulus.drop { $0 == 0 })) }
        if let point = template[CKA_EC_POINT] { numbers.add(CKA_EC_POINT, point) }
        guard try template.flag(CKA_TOKEN) == true, !numbers.attributes.isEmpty else { throw NewObject.foreignObject }
        try template.checkValuesAgree()
        for type in [CKA_LABEL, CKA_ID] {
            if let value = template[type], !value.isEmpty { expected.add(type, value) }
        }
        for type in [CKA_MODIFIABLE, CKA_DESTROYABLE, CKA_VERIFY] where try template.flag(type) == false {
            expected.add(type, flag: false)
        }
    }
}

/// A certificate that is to be stored. Its other attributes come from the certificate itself.
package struct NewCertificate {
    private static let known: Set<UInt> = [
        CKA_CLASS, CKA_TOKEN, CKA_PRIVATE, CKA_LABEL, CKA_ID, CKA_CERTIFICATE_TYPE, CKA_CERTIFICATE_CATEGORY, CKA_VALUE,
        CKA_SUBJECT, CKA_ISSUER, CKA_SERIAL_NUMBER, CKA_PUBLIC_KEY_INFO, CKA_START_DATE, CKA_END_DATE, CKA_TRUSTED,
        CKA_MODIFIABLE, CKA_COPYABLE, CKA_DESTROYABLE,
    ]

    let der: [UInt8]
    let publicKey: [UInt8]
    /// Empty if the template has none.
    let label: [UInt8]
    /// Empty if the template has none. The certificate of a pair has the id of that pair instead.
    let id: [UInt8]
    let isModifiable: Bool

    fileprivate init(_ template: Template) throws(TokenError) {
        try template.check(knowing: Self.known)
        guard try template.flag(CKA_TOKEN) == true else {
            throw TokenError(CKR_TEMPLATE_INCONSISTENT, "there are no session objects: set CKA_TOKEN")
        }
        try template.refuse(CKA_PRIVATE, being: true, because: "certificates are visible without a login")
        try template.refuse(CKA_TRUSTED, being: true, because: "no certificate can be marked as trusted")
        try template.refuse(CKA_DESTROYABLE, being: false, because: "only a policy can keep a certificate in place")
        guard let value = template[CKA_VALUE] else { throw TokenError(CKR_TEMPLATE_INCOMPLETE, "CKA_VALUE is missing") }
        guard let fields = CertificateFields(der: value) else {
            throw TokenError(
                CKR_ATTRIBUTE_VALUE_INVALID,
                "CKA_VALUE is not one X.509 certificate in DER of at most \(CertificateFields.maximumBytes) bytes")
        }
        der = value
        publicKey = fields.publicKey
        label = template[CKA_LABEL] ?? []
        id = template[CKA_ID] ?? []
        isModifiable = try template.flag(CKA_MODIFIABLE) ?? true
    }

    /// What a node stores with the certificate if it is to have this label.
    func attributes(label: [UInt8]) -> Claviger_V1_CertificateAttributes {
        var attributes = Claviger_V1_CertificateAttributes()
        attributes.label = Data(label)
        attributes.unmodifiable = !isModifiable
        return attributes
    }
}

import Bytes
import CPKCS11
import ClientAPI
import FoundationEssentials
import KeyModel

/// What the templates of C_GenerateKeyPair ask for.
///
/// Programs ask by default for more uses than they need, such as wrapping. Those wishes are not granted. A wish for a
/// protection that the key would lack is refused.
package struct NewPair {
    private static let known: Set<UInt> = [
        CKA_CLASS, CKA_TOKEN, CKA_PRIVATE, CKA_LABEL, CKA_ID, CKA_KEY_TYPE, CKA_SUBJECT, CKA_SENSITIVE, CKA_EXTRACTABLE,
        CKA_SIGN, CKA_VERIFY, CKA_ENCRYPT, CKA_DECRYPT, CKA_WRAP, CKA_UNWRAP, CKA_DERIVE, CKA_SIGN_RECOVER,
        CKA_VERIFY_RECOVER, CKA_MODULUS_BITS, CKA_PUBLIC_EXPONENT, CKA_EC_PARAMS, CKA_MODIFIABLE, CKA_COPYABLE,
        CKA_DESTROYABLE, CKA_ALWAYS_AUTHENTICATE, CKA_WRAP_WITH_TRUSTED, CKA_TRUSTED,
    ]

    private static let labelBytesInName = 64

    let kind: PairKind
    let purpose: KeyPurpose
    /// Its label is empty if the templates have none.
    let attributes: Claviger_V1_PairAttributes
    /// Empty if the templates have none.
    let id: [UInt8]

    var label: [UInt8] { Array(attributes.label) }

    package init(mechanism: UInt, publicHalf: Template, privateHalf: Template) throws(TokenError) {
        try Self.check(publicHalf, as: CKO_PUBLIC_KEY)
        try Self.check(privateHalf, as: CKO_PRIVATE_KEY)
        try privateHalf.refuse(CKA_DESTROYABLE, being: false, because: "only a policy can keep a key from destruction")
        guard publicHalf[CKA_TOKEN] != nil || privateHalf[CKA_TOKEN] != nil else {
            throw TokenError(CKR_TEMPLATE_INCONSISTENT, "there are no session keys: set CKA_TOKEN")
        }
        var shared = Template()
        let sharedTypes = [CKA_LABEL, CKA_ID, CKA_KEY_TYPE, CKA_MODULUS_BITS, CKA_PUBLIC_EXPONENT, CKA_EC_PARAMS]
        for attribute in publicHalf.attributes + privateHalf.attributes where sharedTypes.contains(attribute.type) {
            shared.add(attribute.type, attribute.value)
        }
        try shared.check(knowing: Self.known)
        kind = try Self.kind(mechanism: mechanism, shared)
        guard try shared.number(CKA_KEY_TYPE) ?? kind.keyType == kind.keyType else {
            throw TokenError(CKR_TEMPLATE_INCONSISTENT, "CKA_KEY_TYPE does not fit the mechanism")
        }
        purpose = try Self.purpose(of: kind, privateHalf)
        id = shared[CKA_ID] ?? []
        var attributes = Claviger_V1_PairAttributes()
        attributes.label = Data(shared[CKA_LABEL] ?? [])
        attributes.subject = Data(privateHalf[CKA_SUBJECT] ?? publicHalf[CKA_SUBJECT] ?? [])
        attributes.unmodifiable = try [publicHalf.flag(CKA_MODIFIABLE), privateHalf.flag(CKA_MODIFIABLE)].contains(
            false)
        attributes.lastingPublicKey = try publicHalf.flag(CKA_DESTROYABLE) == false
        attributes.noVerifying = try publicHalf.flag(CKA_VERIFY) == false
        self.attributes = attributes
    }

    /// A name that reminds people of the label, as `root-ca-3fa94c1e07b2d658`.
    func name(ending: ArraySlice<UInt8>) -> String {
        let lowered = label.prefix(Self.labelBytesInName).map { (0x41...0x5A).contains($0) ? $0 + 0x20 : $0 }
        let words = lowered.split { !(0x61...0x7A).contains($0) && !(0x30...0x39).contains($0) }
        let beginning = words.isEmpty ? ["key"] : words.map { String(decoding: $0, as: UTF8.self) }
        return (beginning + [Hexadecimal.encode(ending)]).joined(separator: "-")
    }

    private static func check(_ half: Template, as objectClass: UInt) throws(TokenError) {
        try half.check(knowing: known)
        guard try half.number(CKA_CLASS) ?? objectClass == objectClass else {
            throw TokenError(CKR_TEMPLATE_INCONSISTENT, "CKA_CLASS does not fit the half of the pair")
        }
        try half.refuse(CKA_TOKEN, being: false, because: "there are no session keys: set CKA_TOKEN")
        try half.refuse(CKA_EXTRACTABLE, being: true, because: "no key can be extracted: clear CKA_EXTRACTABLE")
        try half.refuse(CKA_ALWAYS_AUTHENTICATE, being: true, because: "one login covers all uses of a key")
        try half.refuse(CKA_TRUSTED, being: true, because: "no key can be marked as trusted")
    }

    /// A key has exactly one purpose, and never one that its template forbids.
    private static func purpose(of kind: PairKind, _ privateHalf: Template) throws(TokenError) -> KeyPurpose {
        let signs = try privateHalf.flag(CKA_SIGN)
        let decrypts = try privateHalf.flag(CKA_DECRYPT)
        let derives = try privateHalf.flag(CKA_DERIVE)
        if signs == true { return .signVerify }
        guard kind.keyType == CKK_RSA else {
            // Signing is all that a key on a curve can do here, so a template that names no use means that.
            if signs == nil, decrypts != true, derives != true { return .signVerify }
            throw TokenError(CKR_TEMPLATE_INCONSISTENT, "a key on a curve can only sign here: set CKA_SIGN")
        }
        if decrypts != false { return .encryptDecrypt }
        if signs == nil { return .signVerify }
        throw TokenError(CKR_TEMPLATE_INCONSISTENT, "an RSA key signs or decrypts here: set CKA_SIGN or CKA_DECRYPT")
    }

    private static func kind(mechanism: UInt, _ template: Template) throws(TokenError) -> PairKind {
        let kinds = PairKind.all.filter { $0.generation == mechanism }
        guard !kinds.isEmpty else { throw TokenError(CKR_MECHANISM_INVALID, "the mechanism makes no key pair") }
        guard mechanism == CKM_RSA_PKCS_KEY_PAIR_GEN else {
            guard let curve = template[CKA_EC_PARAMS] else {
                throw TokenError(CKR_TEMPLATE_INCOMPLETE, "CKA_EC_PARAMS is missing")
            }
            guard let kind = kinds.first(where: { $0.curves.contains(curve) }) else {
                throw TokenError(CKR_CURVE_NOT_SUPPORTED, "the curves are P-256, P-384, P-521 and edwards25519")
            }
            return kind
        }
        guard let bits = try template.number(CKA_MODULUS_BITS) else {
            throw TokenError(CKR_TEMPLATE_INCOMPLETE, "CKA_MODULUS_BITS is missing")
        }
        let isUsualExponent = template[CKA_PUBLIC_EXPONENT].map { $0.drop { $0 == 0 } == [1, 0, 1] } ?? true
        guard isUsualExponent, let kind = kinds.first(where: { 8 * $0.blockSize == bits }) else {
            throw TokenError(
                CKR_ATTRIBUTE_VALUE_INVALID, "an RSA key has 2048, 3072 or 4096 bits, and the exponent 65537")
        }
        return kind
    }
}

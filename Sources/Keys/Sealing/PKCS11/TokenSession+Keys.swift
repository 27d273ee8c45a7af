import CPKCS11
import KeyCrypto
import SwiftASN1

extension TokenSession {
    /// The most keys that may have a seal's label. Their handles fit into one message.
    static let keyLimit = 1024

    /// The AES keys or private RSA keys with this label and id, where an empty one matches all. Keys are looked up for
    /// each use, as handles do not outlive a device.
    func keys(of kind: TokenKeyKind, label: [UInt8], id: [UInt8]) throws(SealError) -> [CK_OBJECT_HANDLE] {
        let wanted = Self.bytes(of: kind == .aes ? CKK_AES : CKK_RSA)
        // Not every module searches by the type of a key, or tells it.
        return try objects(of: kind == .aes ? CKO_SECRET_KEY : CKO_PRIVATE_KEY, label: label, id: id).filter {
            (attribute(CKA_KEY_TYPE, of: $0) ?? wanted) == wanted
        }
    }

    /// Nil where the object lacks the attribute, keeps it secret, or has an empty or overlong one.
    func attribute(_ type: CK_ATTRIBUTE_TYPE, of object: CK_OBJECT_HANDLE) -> [UInt8]? {
        var request = CK_ATTRIBUTE(type: type, pValue: nil, ulValueLen: 0)
        guard functions.C_GetAttributeValue?(handle, object, &request, 1) == CKR_OK,
            (1...4096).contains(request.ulValueLen)
        else { return nil }
        var value = [UInt8](repeating: 0, count: Int(request.ulValueLen))
        let result = value.withUnsafeMutableBytes { value in
            request.pValue = value.baseAddress
            return functions.C_GetAttributeValue?(handle, object, &request, 1)
        }
        return result == CKR_OK ? Array(value.prefix(Int(clamping: request.ulValueLen))) : nil
    }

    /// The public key of a private RSA key, for encrypting in software. Nil where the token does not show one that
    /// `TokenPublicKey` accepts.
    func publicKey(of key: CK_OBJECT_HANDLE) throws(SealError) -> TokenPublicKey? {
        if let publicKey = publicNumbers(of: key) { return publicKey }
        return try publicHalf(of: key).flatMap { publicNumbers(of: $0) }
    }

    /// The object that is the public half of a private RSA key. The halves share their id, or at least their label.
    func publicHalf(of key: CK_OBJECT_HANDLE) throws(SealError) -> CK_OBJECT_HANDLE? {
        let modulus = attribute(CKA_MODULUS, of: key)
        var halves: [CK_OBJECT_HANDLE] = []
        if let id = attribute(CKA_ID, of: key) { halves += try objects(of: CKO_PUBLIC_KEY, label: [], id: id) }
        if let label = attribute(CKA_LABEL, of: key) { halves += try objects(of: CKO_PUBLIC_KEY, label: label, id: []) }
        return halves.first { modulus != nil && attribute(CKA_MODULUS, of: $0) == modulus } ?? halves.first
    }

    private func publicNumbers(of object: CK_OBJECT_HANDLE) -> TokenPublicKey? {
        guard let modulus = attribute(CKA_MODULUS, of: object),
            let exponent = attribute(CKA_PUBLIC_EXPONENT, of: object)
        else { return nil }
        return try? TokenPublicKey(parsing: Self.publicKeyInfo(modulus: modulus, exponent: exponent))
    }

    /// The SubjectPublicKeyInfo of an RSA key in DER (RFC 3279, section 2.3.1).
    private static func publicKeyInfo(modulus: [UInt8], exponent: [UInt8]) throws -> [UInt8] {
        var numbers = DER.Serializer()
        numbers.appendConstructedNode(identifier: .sequence) { sequence in
            for number in [modulus, exponent] {
                // DER has no leading zeros, except one before a first byte that would make the number negative.
                let digits = number.drop { $0 == 0 }
                let sign: [UInt8] = (digits.first ?? 0x80) >= 0x80 ? [0] : []
                sequence.appendPrimitiveNode(identifier: .integer) { $0 += sign + digits }
            }
        }
        var information = DER.Serializer()
        try information.appendConstructedNode(identifier: .sequence) { sequence in
            try sequence.appendConstructedNode(identifier: .sequence) { algorithm in
                try algorithm.serialize(ASN1ObjectIdentifier.AlgorithmIdentifier.rsaEncryption)
                try algorithm.serialize(ASN1Null())
            }
            try sequence.serialize(ASN1BitString(bytes: numbers.serializedBytes[...]))
        }
        return information.serializedBytes
    }

    private func objects(of kind: CK_OBJECT_CLASS, label: [UInt8], id: [UInt8]) throws(SealError) -> [CK_OBJECT_HANDLE]
    {
        let wanted = [(CKA_CLASS, Self.bytes(of: kind)), (CKA_LABEL, label), (CKA_ID, id)].filter { !$0.1.isEmpty }
        var template = wanted.map { type, value in
            let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: value.count, alignment: 8)
            copy.copyBytes(from: value)
            return CK_ATTRIBUTE(type: type, pValue: copy.baseAddress, ulValueLen: CK_ULONG(value.count))
        }
        defer { for entry in template { entry.pValue?.deallocate() } }
        try Self.check(functions.C_FindObjectsInit?(handle, &template, CK_ULONG(wanted.count)), "C_FindObjectsInit")
        defer { _ = functions.C_FindObjectsFinal?(handle) }
        var found: [CK_OBJECT_HANDLE] = []
        while found.count <= Self.keyLimit {
            var batch = [CK_OBJECT_HANDLE](repeating: 0, count: 64)
            var count: CK_ULONG = 0
            try Self.check(functions.C_FindObjects?(handle, &batch, 64, &count), "C_FindObjects")
            guard count > 0 else { return found }
            found += batch.prefix(Int(clamping: count))
        }
        throw SealError(.refused, "more than \(Self.keyLimit) keys match; select one with `id` in the seals file")
    }

    private static func bytes(of number: CK_ULONG) -> [UInt8] { withUnsafeBytes(of: number) { Array($0) } }
}

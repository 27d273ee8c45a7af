import COpenSSL

/// An RSA, elliptic-curve, Ed25519 or X25519 key inside OpenSSL, which wipes its private numbers when it is freed.
final class EVPKey: Sendable {
    let type: KeyType
    // SAFETY: the key is not changed once shared, and each operation has a context of its own (openssl-threads(7)).
    private nonisolated(unsafe) let pointer: OpaquePointer

    /// Takes over the pointer. Nil for none, and for a key of no known type.
    private init?(_ pointer: OpaquePointer?) {
        defer { ERR_clear_error() }
        guard let pointer, let type = Self.type(of: pointer) else {
            EVP_PKEY_free(pointer)
            return nil
        }
        self.pointer = pointer
        self.type = type
    }

    deinit { EVP_PKEY_free(pointer) }

    /// Lends OpenSSL's key for the length of `body`.
    func withPointer<R>(_ body: (OpaquePointer) -> R) -> R { withExtendedLifetime(self) { body(pointer) } }

    /// A context for one operation. The caller frees it.
    func makeContext(
        _ begin: (OpaquePointer?) -> Int32, _ options: [(name: String, value: String)] = []
    ) throws(CryptoError) -> OpaquePointer {
        guard let context = withPointer({ EVP_PKEY_CTX_new_from_pkey(nil, $0, nil) }) else {
            throw .libraryFailure("EVP_PKEY_CTX_new")
        }
        guard succeeds(begin(context)),
            options.allSatisfy({ succeeds(EVP_PKEY_CTX_ctrl_str(context, $0.name, $0.value)) })
        else {
            EVP_PKEY_CTX_free(context)
            throw .libraryFailure("the options of an operation")
        }
        return context
    }

    // MARK: Making and reading

    static func generate(_ type: KeyType) throws(CryptoError) -> EVPKey {
        let context = EVP_PKEY_CTX_new_id(try identifier(of: type), nil)
        defer { EVP_PKEY_CTX_free(context) }
        try require(EVP_PKEY_keygen_init(context), "key generation")
        if case .rsa(let bits) = type {
            try require(EVP_PKEY_CTX_set_rsa_keygen_bits(context, Int32(clamping: bits)), "RSA size")
        } else if case .ellipticCurve(let curve) = type {
            try require(EVP_PKEY_CTX_set_group_name(context, curve.rawValue), "curve")
        }
        var made: OpaquePointer?
        try require(EVP_PKEY_generate(context, &made), "key generation")
        guard let key = EVPKey(made) else { throw .libraryFailure("key generation") }
        return key
    }

    /// Reads PKCS #8, or the older PKCS #1 and SEC 1.
    static func parse(privateKey der: SharedSecret, as type: KeyType) throws(CryptoError) -> EVPKey {
        let identifier = try identifier(of: type)
        let key = der.withUnsafeBytes { decode($0) { d2i_PrivateKey(identifier, nil, &$0, $1) } }
        guard let key, key.type == type else {
            throw .invalidInput("the material is no private key of this size or named curve, as plain PKCS #8 in DER")
        }
        // Not every reader of the public half knows compressed points.
        if case .ellipticCurve = type {
            try require(key.withPointer { EVP_PKEY_set_utf8_string_param($0, "point-format", "uncompressed") }, "point")
        }
        return key
    }

    static func parse(publicKey der: [UInt8]) throws(CryptoError) -> EVPKey {
        guard let key = der.withRawBytes({ decode($0) { d2i_PUBKEY(nil, &$0, $1) } }) else {
            throw .invalidInput("the public key is no SubjectPublicKeyInfo in DER of a known algorithm and size")
        }
        return key
    }

    /// Nil also where bytes follow the key.
    private static func decode(
        _ der: UnsafeRawBufferPointer, by read: (inout UnsafePointer<UInt8>?, Int) -> OpaquePointer?
    ) -> EVPKey? {
        guard (1...KeyType.encodingLimit).contains(der.count),
            let start = der.baseAddress?.assumingMemoryBound(to: UInt8.self)
        else { return nil }
        var cursor: UnsafePointer<UInt8>? = start
        let key = EVPKey(read(&cursor, der.count))
        return cursor == start + der.count ? key : nil
    }

    private static func identifier(of type: KeyType) throws(CryptoError) -> Int32 {
        switch type {
        case .rsa: EVP_PKEY_RSA
        case .ellipticCurve: EVP_PKEY_EC
        case .ed25519: EVP_PKEY_ED25519
        case .x25519: EVP_PKEY_X25519
        case .aes256, .hmac, .postQuantum, .rawAES, .secret: throw .unfitKey
        }
    }

    private static func type(of key: OpaquePointer) -> KeyType? {
        func text(_ name: String) -> String {
            var bytes = [UInt8](repeating: 0, count: 64)
            guard EVP_PKEY_get_utf8_string_param(key, name, &bytes, 64, nil) == 1 else { return "" }
            return String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        }
        let bits = Int(EVP_PKEY_get_bits(key))
        return switch EVP_PKEY_get_base_id(key) {
        case EVP_PKEY_RSA where [2048, 3072, 4096].contains(bits): .rsa(bits: bits)
        // A curve that is spelled out by its parameters is not allowed (RFC 5480, section 2.1.1).
        case EVP_PKEY_EC where text("encoding") == "named_curve":
            NamedCurve(rawValue: text("group")).map(KeyType.ellipticCurve)
        case EVP_PKEY_ED25519: .ed25519
        case EVP_PKEY_X25519: .x25519
        default: nil
        }
    }

    // MARK: Checking

    /// Throws `invalidInput` unless the numbers of a private key fit each other.
    func checkPair() throws(CryptoError) {
        try checkExponent()
        // The test for primes would take minutes for a factor that is far longer than the modulus.
        if case .rsa(let size) = type,
            max(bits(of: "rsa-factor1"), bits(of: "rsa-factor2")) > size / 2 + 64 || bits(of: "rsa-factor3") > 0
        {
            throw .invalidInput("an RSA key has two primes of about equal length")
        }
        let context = try makeContext { _ in 1 }
        defer { EVP_PKEY_CTX_free(context) }
        guard succeeds(EVP_PKEY_check(context)) else {
            throw .invalidInput("the numbers of the private key do not fit each other")
        }
    }

    func checkPublicHalf() throws(CryptoError) {
        try checkExponent()
        let context = try makeContext { _ in 1 }
        defer { EVP_PKEY_CTX_free(context) }
        guard succeeds(EVP_PKEY_public_check(context)) else { throw .invalidInput("the public key is not sound") }
    }

    private func checkExponent() throws(CryptoError) {
        guard case .rsa = type, !(17...64).contains(bits(of: "e")) else { return }
        throw .invalidInput("the public exponent of an RSA key is at least 65537 and has at most 64 bits")
    }

    /// Length of one of the key's numbers; 0 where it has no such number.
    private func bits(of name: String) -> Int {
        var number: OpaquePointer?
        defer { BN_clear_free(number) }
        return succeeds(withPointer { EVP_PKEY_get_bn_param($0, name, &number) }) ? Int(BN_num_bits(number)) : 0
    }

    // MARK: Writing

    /// PKCS #8 in DER.
    func privateKeyInfo() throws(CryptoError) -> SharedSecret {
        guard let info = withPointer({ EVP_PKEY2PKCS8($0) }) else { throw .libraryFailure("PKCS #8") }
        defer { PKCS8_PRIV_KEY_INFO_free(info) }
        let count = i2d_PKCS8_PRIV_KEY_INFO(info, nil)
        try require(count, "PKCS #8")
        return try .written(capacity: Int(count), or: .libraryFailure("PKCS #8")) { output, _ in
            var cursor = output
            return i2d_PKCS8_PRIV_KEY_INFO(info, &cursor)
        }
    }

    func encoded() throws(CryptoError) -> [UInt8] { try encoded(as: "SubjectPublicKeyInfo") { i2d_PUBKEY($0, &$1) } }

    /// What one of OpenSSL's encoders makes of the key.
    func encoded(
        as format: String, by encode: (OpaquePointer, inout UnsafeMutablePointer<UInt8>?) -> Int32
    ) throws(CryptoError) -> [UInt8] {
        var der: UnsafeMutablePointer<UInt8>?
        let count = withPointer { encode($0, &der) }
        defer { CRYPTO_free(der, nil, 0) }
        try require(count, format)
        return Array(UnsafeBufferPointer(start: der, count: Int(count)))
    }
}

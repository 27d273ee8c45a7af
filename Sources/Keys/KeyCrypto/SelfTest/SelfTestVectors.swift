import Bytes

/// Published answers that `SelfTest` holds the library to.
enum SelfTestVectors {
    static let hmacKey: [UInt8] = Array("Jefe".utf8)
    static let hmacMessage: [UInt8] = Array("what do ya want for nothing?".utf8)

    /// `abc`, FIPS 180-4 example.
    static let sha256 = hex("ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")

    /// RFC 4231, test case 2.
    static let hmacTag = hex("5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843")

    /// NIST CAVP, KBKDF in counter mode, HMAC-SHA-256, counter of 32 bits before the fixed input.
    static let kdfKey = hex("dd1d91b7d90b2bd3138533ce92b272fbf8a369316aefe242e659cc0ae238afe0")
    static let kdfFixedInput = hex(
        "01322b96b30acd197979444e468e1c5c6859bf1b1cf951b7e725303e237e46b8"
            + "64a145fab25e517b08f8683d0315bb2911d80a0e8aba17f3b413faac")
    static let kdfOutput = hex("10621342bfb0fd40046c0e29f2cfdbf0")

    /// The GCM specification submitted to NIST (McGrew and Viega), test case 16.
    static let gcmKey = hex("feffe9928665731c6d6a8f9467308308feffe9928665731c6d6a8f9467308308")
    static let gcmNonce = hex("cafebabefacedbaddecaf888")
    static let gcmAuthenticated = hex("feedfacedeadbeeffeedfacedeadbeefabaddad2")
    static let gcmPlaintext = hex(
        "d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72"
            + "1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39")
    static let gcmCiphertext = hex(
        "522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa"
            + "8cb08e48590dbb3da7b08b1056828838c5f61e6393ba7a0abcc9f662")
    static let gcmTag = hex("76fc6ece0f4e1768cddf8853bb2d551b")

    /// NIST SP 800-38A, the first block of F.2.1.
    static let cbcKey = hex("2b7e151628aed2a6abf7158809cf4f3c")
    static let cbcIV = hex("000102030405060708090a0b0c0d0e0f")
    static let cbcPlaintext = hex("6bc1bee22e409f96e93d7e117393172a")
    static let cbcCiphertext = hex("7649abac8119b246cee98e9b12e9197d")

    /// RFC 7914, section 12, `password` and `NaCl`.
    static let scryptOutput = hex(
        "fdbabe1c9d3472007856e7190d01e9fe7c6ad7cbc8237830e77376634b373162"
            + "2eaf30d92e22a3886ff109279d9830dac727afb94a83ee6d8360cbdfa2cc0640")

    /// No bytes for what is no hexadecimal text, so that the test with them fails.
    private static func hex(_ text: String) -> [UInt8] { Hexadecimal.decode(text) ?? [] }
}

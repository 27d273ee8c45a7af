import COpenSSL

/// SCRAM's `SaltedPassword`, which is PBKDF2 with HMAC-SHA-256. Nil if the library fails. The function has a file of
/// its own, because OpenSSL and swift-crypto both declare `SHA256`.
func saltedPassword(_ password: String, salt: [UInt8], iterations: Int32) -> [UInt8]? {
    let size: Int32 = 32
    var salted = [UInt8](repeating: 0, count: Int(size))
    let status = PKCS5_PBKDF2_HMAC(
        password, Int32(clamping: password.utf8.count), salt, Int32(clamping: salt.count), iterations, EVP_sha256(),
        size, &salted)
    return status == 1 ? salted : nil
}

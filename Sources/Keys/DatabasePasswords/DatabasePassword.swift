import Bytes
import Crypto
import FoundationEssentials

/// The password of a database account, and the forms in which databases store it.
package struct DatabasePassword: Sendable, CustomStringConvertible, CustomReflectable {
    /// No shell, URL or configuration file needs to quote these.
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789".utf8)
    /// That is 190 bits, so even MariaDB's hash without a salt cannot be reversed.
    private static let length = 32
    /// PostgreSQL's own numbers.
    private static let scramIterations: Int32 = 4096
    private static let saltBytes = 16

    package let text: String

    /// The text must be ASCII, because PostgreSQL's clients normalize other passwords before they hash them.
    package init(text: String) { self.text = text }

    /// Draws a password from the system's generator.
    package static func random() -> DatabasePassword {
        let characters = (0..<length).map { _ in alphabet[Int.random(in: alphabet.indices)] }
        return DatabasePassword(text: String(decoding: characters, as: UTF8.self))
    }

    /// What PostgreSQL stores for SCRAM-SHA-256 (RFC 5803 and RFC 7677), with a fresh salt. Nil if the library fails.
    package func scramVerifier() -> String? {
        scramVerifier(salt: (0..<Self.saltBytes).map { _ in UInt8.random(in: .min ... .max) })
    }

    /// As above with a given salt.
    package func scramVerifier(salt: [UInt8]) -> String? {
        guard let salted = saltedPassword(text, salt: salt, iterations: Self.scramIterations) else { return nil }
        let key = SymmetricKey(data: salted)
        let clientKey = HMAC<SHA256>.authenticationCode(for: Array("Client Key".utf8), using: key)
        let serverKey = HMAC<SHA256>.authenticationCode(for: Array("Server Key".utf8), using: key)
        let storedKey = SHA256.hash(data: Array(clientKey))
        let keys = "\(Self.base64(Array(storedKey))):\(Self.base64(Array(serverKey)))"
        return "SCRAM-SHA-256$\(Self.scramIterations):\(Self.base64(salt))$\(keys)"
    }

    /// What MariaDB stores for `mysql_native_password`.
    package var mariaDBHash: String {
        let once = Insecure.SHA1.hash(data: Array(text.utf8))
        let twice = Insecure.SHA1.hash(data: Array(once))
        return "*" + Hexadecimal.encode(Array(twice)).uppercased()
    }

    package var description: String { "DatabasePassword(redacted)" }
    package var customMirror: Mirror { Mirror(self, children: []) }

    private static func base64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }
}

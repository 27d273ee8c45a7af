package import DatabasePasswords
import StrictJSON

/// Why a rotation cannot go on. The message contains no password.
package struct RotationError: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// An account with a password.
struct Login: Sendable {
    let account: String
    let password: DatabasePassword

    func isSame(as other: Login?) -> Bool { account == other?.account && password.text == other?.password.text }
}

/// The secret that applications read.
package struct PublishedLogin: Sendable {
    /// Zero before the first rotation.
    package let version: UInt64
    /// In milliseconds since 1970.
    package let writtenAt: Int64
    /// Nil if the secret names no account yet.
    package let account: String?
    package let password: DatabasePassword?
    /// A rotation keeps the others, such as the server's address.
    private let fields: [(key: String, value: JSON)]

    /// Throws if the secret does not tell which account is idle, or may be another application's.
    package init(_ secret: StoredSecret, of rule: RotationRule) throws(RotationError) {
        let bytes = secret.version == 0 ? Array("{}".utf8) : secret.value
        guard let bytes, let value = try? JSON(parsing: bytes), case .object(let fields) = value else {
            throw RotationError(
                "version \(secret.version) of \(rule.secret) is deleted or destroyed, so the idle account is unknown; "
                    + "undelete it, or write the username that is in use")
        }
        let account = value["username"]?.text
        let hasLogin = value["username"] != nil || value["password"] != nil
        guard !hasLogin || rule.accounts.contains(where: { $0 == account }) else {
            throw RotationError(
                "the username in \(rule.secret) is neither of the rotation's accounts; correct the file or the secret")
        }
        version = secret.version
        writtenAt = secret.writtenAt
        password = value["password"]?.text.map { DatabasePassword(text: $0) }
        self.account = account
        self.fields = fields
    }

    /// Nil unless the secret has both fields.
    var login: Login? {
        guard let account, let password else { return nil }
        return Login(account: account, password: password)
    }

    var bytes: [UInt8] { JSON.object(fields).bytes }

    /// The next version's value.
    func replaced(by login: Login) -> [UInt8] {
        let new: [(key: String, value: JSON)] = [
            ("username", .string(login.account)), ("password", .string(login.password.text)),
        ]
        return JSON.object(new + fields.filter { $0.key != "username" && $0.key != "password" }).bytes
    }
}

extension RotationRule {
    /// The first account if `account` is nil.
    func account(otherThan account: String?) -> String { account == accounts[0] ? accounts[1] : accounts[0] }
}

import DatabasePasswords
import StrictJSON

/// What the programs of one rotation keep in its pending secret. Anybody may write the published secret, so that one
/// tells neither the age of the password nor the server.
package struct RotationRecord: Sendable {
    /// A login that was committed before its account got the password.
    struct Pending: Sendable {
        let login: Login
        /// The version of the published secret that it follows.
        let replaces: UInt64
    }

    private static let fieldNames = ["server", "inUse", "since", "username", "password", "replaces"]

    /// The mark of the server that has the accounts; nil before the first rotation.
    var server: String?
    var pending: Pending?
    /// The account that the published secret has named last.
    private(set) var inUse: String?
    /// When its password was published, in milliseconds since 1970.
    private(set) var since: Int64 = 0

    /// Throws for a value that no rotation has written, which must not be overwritten.
    package init(_ secret: StoredSecret, of rule: RotationRule) throws(RotationError) {
        guard let bytes = secret.value else { return }
        let foreign = RotationError("\(rule.pendingSecret) holds something that no rotation has written; move it away")
        guard let value = try? JSON(parsing: bytes), case .object(let fields) = value,
            fields.allSatisfy({ Self.fieldNames.contains($0.key) }), let server = value["server"]?.text,
            case .number(let time)? = value["since"], let since = Int64(time), since >= 0
        else { throw foreign }
        self.server = server
        self.since = since
        inUse = value["inUse"]?.text
        guard value["password"] != nil else { return }
        guard let account = value["username"]?.text, let password = value["password"]?.text, !password.isEmpty,
            case .number(let version)? = value["replaces"], let replaces = UInt64(version)
        else { throw foreign }
        let login = Login(account: account, password: DatabasePassword(text: password))
        pending = Pending(login: login, replaces: replaces)
    }

    package var bytes: [UInt8] {
        var fields: [(key: String, value: JSON)] = [("server", .string(server ?? "")), ("since", .integer(since))]
        if let inUse { fields.append(("inUse", .string(inUse))) }
        if let pending {
            fields.append(("username", .string(pending.login.account)))
            fields.append(("password", .string(pending.login.password.text)))
            fields.append(("replaces", .integer(pending.replaces)))
        }
        return JSON.object(fields).bytes
    }

    /// Takes in what the published secret says now. Throws if that has lost its login, because the first account may
    /// then be the one in use.
    package mutating func follow(_ published: PublishedLogin, of rule: RotationRule) throws(RotationError) {
        if let inUse, published.account == nil, rule.accounts.contains(inUse) {
            throw RotationError(
                "\(rule.secret) has lost its username, and applications may use \(inUse); roll the secret back, or "
                    + "write the username that is in use")
        }
        let isNewPassword = published.account != inUse || pending?.login.isSame(as: published.login) == true
        since = isNewPassword ? published.writtenAt : min(since, published.writtenAt)
        inUse = published.account
        guard let pending else { return }
        if pending.replaces != published.version || !rule.accounts.contains(pending.login.account) {
            self.pending = nil
        }
    }

    /// When the published login is to be replaced, in milliseconds since 1970.
    package func dueAt(_ published: PublishedLogin, by rule: RotationRule) -> Int64 {
        published.login == nil || pending != nil ? 0 : since + rule.everyMilliseconds
    }
}

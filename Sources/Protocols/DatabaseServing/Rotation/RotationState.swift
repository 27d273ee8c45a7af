package import DatabasePasswords
import StrictJSON

/// Why a rotation cannot go on. The message contains no password.
package struct RotationError: Error, Sendable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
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
    /// A rotation keeps these, such as the server's address.
    private let otherFields: [(key: String, value: JSON)]

    /// Throws if the secret does not tell which account is idle, or may be another application's.
    package init(_ secret: StoredSecret, of rule: RotationRule) throws(RotationError) {
        version = secret.version
        writtenAt = secret.writtenAt
        let bytes = secret.version == 0 ? Array("{}".utf8) : secret.value
        guard let bytes, let value = try? JSON(parsing: bytes), case .object(let fields) = value else {
            throw RotationError(
                "version \(secret.version) of \(rule.secret) is deleted or destroyed, so the idle account is unknown; "
                    + "undelete it, or write the username that is in use")
        }
        account = value["username"]?.text
        password = value["password"]?.text.map { DatabasePassword(text: $0) }
        otherFields = fields.filter { $0.key != "username" && $0.key != "password" }
        let hasLogin = value["username"] != nil || value["password"] != nil
        guard !hasLogin || rule.accounts.contains(where: { $0 == account }) else {
            throw RotationError(
                "the username in \(rule.secret) is neither of the rotation's accounts; correct the file or the secret")
        }
    }

    /// The next version's value.
    package func replaced(by pending: PendingLogin) -> [UInt8] {
        let login: [(key: String, value: JSON)] = [
            ("username", .string(pending.account)), ("password", .string(pending.password.text)),
        ]
        return JSON.object(login + otherFields).bytes
    }
}

/// A password that was committed before any account got it.
package struct PendingLogin: Sendable {
    /// The value of the pending secret between two rotations.
    package static let none = Array("{}".utf8)

    package let account: String
    package let password: DatabasePassword
    /// The version of the published secret that it follows.
    package let replaces: UInt64
    /// In milliseconds since 1970.
    package let drawnAt: Int64

    package init(account: String, password: DatabasePassword, replaces: UInt64, drawnAt: Int64) {
        self.account = account
        self.password = password
        self.replaces = replaces
        self.drawnAt = drawnAt
    }

    /// Nil if nothing is pending. Throws for a value that no rotation has written, which must not be overwritten.
    package static func read(_ secret: StoredSecret, of rule: RotationRule) throws(RotationError) -> PendingLogin? {
        guard let bytes = secret.value, bytes != none else { return nil }
        guard let value = try? JSON(parsing: bytes), let account = value["username"]?.text,
            let password = value["password"]?.text, !password.isEmpty,
            case .number(let version)? = value["replaces"], let replaces = UInt64(version),
            case .number(let time)? = value["drawnAt"], let drawnAt = Int64(time), drawnAt >= 0
        else {
            throw RotationError("\(rule.pendingSecret) holds something else than a pending password; move it away")
        }
        return PendingLogin(
            account: account, password: DatabasePassword(text: password), replaces: replaces, drawnAt: drawnAt)
    }

    package var bytes: [UInt8] {
        JSON([
            "username": .string(account), "password": .string(password.text), "replaces": .integer(replaces),
            "drawnAt": .integer(drawnAt),
        ]).bytes
    }
}

/// What a program knows about one rotation. It decides the next step, without a clock or a call.
package struct RotationState: Sendable {
    /// What to do next.
    package enum Step: Sendable {
        case wait
        /// Commit a new password for this account as pending.
        case draw(account: String)
        /// Commit the pending login again, and read the published one anew. Either may have been stale.
        case confirm(PendingLogin)
        /// Set the password, test it, and publish it.
        case finish(PendingLogin)
    }

    /// An older pending password may have come back with a restore after it was retired, so it is not used again.
    private static let longestPendingMilliseconds: Int64 = 3_600_000

    package let rule: RotationRule
    package var published: PublishedLogin
    package var pending: PendingLogin?
    /// Whether this program has written `pending` under the lock, and has read `published` after that.
    package var isConfirmed = false
    /// A published version that must be replaced whatever its age.
    package var rejectedVersion: UInt64?

    package init(rule: RotationRule, published: PublishedLogin, pending: PendingLogin?) {
        self.rule = rule
        self.published = published
        self.pending = pending
    }

    /// When the published login is to be replaced, in milliseconds since 1970.
    package var dueAt: Int64 {
        let isUsable = published.password != nil && rejectedVersion != published.version
        return isUsable ? published.writtenAt + rule.everyMilliseconds : 0
    }

    /// `now` is in milliseconds since 1970.
    package func nextStep(at now: Int64) -> Step {
        let idleAccount = published.account == rule.accounts[0] ? rule.accounts[1] : rule.accounts[0]
        if let pending, pending.replaces == published.version, pending.account == idleAccount {
            // Its first owner may still publish this password, so the account must not get another one.
            guard isConfirmed else { return .confirm(pending) }
            let isRecent = now - pending.drawnAt < Self.longestPendingMilliseconds
            return isRecent ? .finish(pending) : .draw(account: idleAccount)
        }
        guard now >= dueAt else { return .wait }
        if let pending, !isConfirmed { return .confirm(pending) }
        return .draw(account: idleAccount)
    }
}

import ClientAPI
import DatabasePasswords
import Telemetry
import TimeFormats

/// One look at a rotation. The caller holds the rotation's lock on the session.
struct RotationSteps {
    /// What has led to the look.
    enum Occasion {
        case schedule
        /// Without `isForced`, a young password stays. `madeAt` is in milliseconds since 1970.
        case demand(isForced: Bool, madeAt: Int64)
    }

    struct Outcome {
        let published: PublishedLogin
        /// In milliseconds since 1970.
        let dueAt: Int64
    }

    /// For so many milliseconds after a rotation, only a forced demand starts another one.
    private static let youth: Int64 = 3_600_000
    /// How many earlier versions are searched for the login before the published one.
    private static let longestSearch: UInt64 = 16

    private let rule: RotationRule
    private let session: any DatabaseSession
    private let driver: any DatabaseDriver
    private let store: any SecretStore
    private let monitor: ServingMonitor
    private var record: RotationRecord
    private var recordVersion: UInt64

    /// In milliseconds since 1970.
    static var now: Int64 { Timestamp.now().nanoseconds / 1_000_000 }

    /// `stored` is the pending secret, which may be stale.
    init(
        _ rule: RotationRule, stored: StoredSecret, on session: any DatabaseSession, driver: any DatabaseDriver,
        store: any SecretStore, monitor: ServingMonitor
    ) throws(RotationError) {
        self.rule = rule
        self.session = session
        self.driver = driver
        self.store = store
        self.monitor = monitor
        record = try RotationRecord(stored, of: rule)
        recordVersion = stored.version
    }

    /// Rotates if that is demanded, due or unfinished, or if the server refuses the published login.
    mutating func run(on occasion: Occasion) async throws -> Outcome {
        try bindToServer()
        // Only a write proves that the record was current, and makes the next read as fresh.
        try await commitRecord()
        let committed = record.bytes
        var published = try PublishedLogin(await store.read(rule.secret), of: rule)
        try record.follow(published, of: rule)
        var isWanted = Self.now >= record.dueAt(published, by: rule)
        if case .demand(let isForced, let madeAt) = occasion {
            if published.login != nil { try requireOldPassword(isForced: isForced, demandedAt: madeAt) }
            // A demand may follow a leak of the pending password. This version keeps its owner from publishing it.
            if record.pending != nil { published = try await publish(published.bytes, after: published) }
            isWanted = true
        } else if let pending = record.pending, try driver.accepts(pending.login) {
            // Its first owner may still publish it. One that the account lacks may have been retired before a restore.
            return try await finish(pending.login, after: published)
        }
        // An account that is locked, or a failed connection, is no reason to keep a password longer.
        let isRefused = published.login.flatMap { try? driver.accepts($0) } == false
        if isRefused { return try await repair(published) }
        if isWanted { return try await rotate(rule.account(otherThan: published.account), after: published) }
        if record.bytes != committed { try await commitRecord() }
        return Outcome(published: published, dueAt: record.dueAt(published, by: rule))
    }

    // MARK: - Checks

    private mutating func bindToServer() throws {
        let marks = try ServerMarks(on: session)
        let mark = record.server ?? marks.first
        guard marks.all.contains(mark) else {
            throw RotationError(
                "\(rule.secret) belongs to the server that has the role \(mark), and this server lacks it; correct "
                    + "'server' in the file, or create that role here if this server has replaced the other one")
        }
        record.server = mark
    }

    /// Two operators who answer the same alert would otherwise end the password that all applications have.
    private func requireOldPassword(isForced: Bool, demandedAt: Int64) throws(RotationError) {
        guard record.since <= demandedAt else {
            throw RotationError(
                "somebody else has rotated \(rule.secret) since this command began; let the applications read the "
                    + "secret before you repeat it with --force")
        }
        let age = max(0, Self.now - record.since)
        guard !isForced, age < Self.youth else { return }
        let text = DurationFormat.text(milliseconds: age - age % 1000, inFirstOf: [.minutes, .seconds])
        throw RotationError(
            "the password in \(rule.secret) is only \(text) old, and another rotation ends the one before it; let the "
                + "applications read the secret, and then repeat with --force")
    }

    // MARK: - Steps

    /// Keeps the login before the published one if that works, because applications may still have it. Otherwise one
    /// side has gone back by several rotations, and either account may have a retired password.
    private mutating func repair(_ published: PublishedLogin) async throws -> Outcome {
        monitor.noteRefusedLogin(in: rule.secret)
        if let former = try await login(before: published), (try? driver.accepts(former)) != false {
            return try await rotate(rule.account(otherThan: former.account), after: published)
        }
        let idle = rule.account(otherThan: published.account)
        try session.setPassword(of: idle, to: .random())
        return try await rotate(rule.account(otherThan: idle), after: published)
    }

    private func login(before published: PublishedLogin) async throws -> Login? {
        for distance in 1...Self.longestSearch where distance < published.version {
            let earlier = try await store.read(rule.secret, version: published.version - distance)
            guard let login = try? PublishedLogin(earlier, of: rule).login else { continue }
            if !login.isSame(as: published.login) { return login }
        }
        return nil
    }

    private mutating func rotate(_ account: String, after published: PublishedLogin) async throws -> Outcome {
        let login = Login(account: account, password: .random())
        record.pending = RotationRecord.Pending(login: login, replaces: published.version)
        try await commitRecord()
        do throws(DatabaseError) {
            try session.setPassword(of: account, to: login.password)
            try driver.testLogin(of: account, password: login.password)
        } catch {
            throw RotationError("\(error); the rotation stays pending, and a running program finishes it when it can")
        }
        return try await finish(login, after: published)
    }

    private mutating func finish(_ login: Login, after former: PublishedLogin) async throws -> Outcome {
        let published = try await publish(former.replaced(by: login), after: former)
        monitor.noteRotation(of: rule.secret, account: login.account, version: published.version)
        try record.follow(published, of: rule)
        // Ignoring a failure is safe, because the next look follows the published secret too.
        try? await commitRecord()
        return Outcome(published: published, dueAt: record.dueAt(published, by: rule))
    }

    private func publish(_ value: [UInt8], after former: PublishedLogin) async throws -> PublishedLogin {
        try PublishedLogin(await store.write(value, to: rule.secret, replacing: former.version), of: rule)
    }

    private mutating func commitRecord() async throws(ClientError) {
        recordVersion = try await store.write(record.bytes, to: rule.pendingSecret, replacing: recordVersion).version
    }
}

extension DatabaseDriver {
    /// False only if the server has refused the password.
    func accepts(_ login: Login) throws(DatabaseError) -> Bool {
        do {
            try testLogin(of: login.account, password: login.password)
            return true
        } catch {
            guard error.kind == .wrongPassword else { throw error }
            return false
        }
    }
}

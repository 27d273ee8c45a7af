package import DatabasePasswords

/// Reaches one database server. Every call blocks its thread, for a limited time.
package protocol DatabaseDriver: Sendable {
    /// Logs in as the administrator. It refuses a replica, and an administrator without the basic rights. The session's
    /// `missingRights` tells of all others.
    func connect() throws(DatabaseError) -> any DatabaseSession
    /// Logs in and out as an application would. It throws `wrongPassword` only if the server has said so.
    func testLogin(of account: String, password: DatabasePassword) throws(DatabaseError)
}

/// The administrator's session, which ends with this object. It never reconnects, so a statement that succeeds after
/// `lock` has run under that lock. Every method is harmless to repeat.
package protocol DatabaseSession: AnyObject {
    /// A replica may lag, and its missing accounts would end their leases. MariaDB's sessions outlive a demotion.
    func requirePrimary() throws(DatabaseError)
    /// Asks the catalog, and changes nothing.
    func missingRights(among needed: NeededRights) throws(DatabaseError) -> [MissingRight]
    /// Whether other servers copy this one's accounts, as far as it knows. No program can end the sessions there.
    func hasReplicas() throws(DatabaseError) -> Bool
    /// Returns false if another program has kept the lock for `SessionLimits.lockWaitSeconds`.
    func lock(_ name: String) throws(DatabaseError) -> Bool
    func unlock() throws(DatabaseError)

    /// The roles whose names begin with `prefix`.
    func roles(withPrefix prefix: String) throws(DatabaseError) -> [String]
    /// Creates a role that has no rights and no login.
    func createRole(_ name: String) throws(DatabaseError)

    func accounts(withPrefix prefix: String) throws(DatabaseError) -> [String]
    /// The users of open sessions, as far as the server still knows their names after their accounts are dropped.
    func usersOfSessions(withPrefix prefix: String) throws(DatabaseError) -> [String]
    /// Notes whose the open sessions are, if the server may hide that later. It is cheap to call often.
    func watchSessions() throws(DatabaseError)
    /// Takes the rights over these accounts that a later version of the server will require, and no longer give.
    func retainControl(of accounts: AccountNames) throws(DatabaseError)
    /// When the server itself ends each of these accounts, in milliseconds since 1970. Empty if it ends none.
    func ends(ofAccountsWithPrefix prefix: String) throws(DatabaseError) -> [String: Int64]
    func create(_ account: NewAccount) throws(DatabaseError)
    /// Returns false if there is no such account. `validUntil` is in milliseconds since 1970.
    func renew(_ account: String, validUntil: Int64) throws(DatabaseError) -> Bool
    /// Refuses further logins, and then tells the account's sessions to end. It waits for no table. Like `drop`, it
    /// tries each of its steps before it throws.
    func lockOut(_ account: String) throws(DatabaseError)
    /// Returns once the account and its sessions are gone. What it owns goes to the first of its `memberOf`.
    func drop(_ account: String) throws(DatabaseError)
    /// The account must exist.
    func setPassword(of account: String, to password: DatabasePassword) throws(DatabaseError)
}

/// The account of a lease.
package struct NewAccount: Sendable {
    package let name: String
    package let verifier: String
    package let memberOf: [String]
    /// In milliseconds since 1970.
    package let validUntil: Int64

    package init(name: String, verifier: String, memberOf: [String], validUntil: Int64) {
        self.name = name
        self.verifier = verifier
        self.memberOf = memberOf
        self.validUntil = validUntil
    }
}

/// The times that every driver keeps to, in seconds.
package enum SessionLimits {
    package static let connectSeconds = 5
    /// For the program's lock, for a table, and for the end of an account's sessions.
    package static let lockWaitSeconds = 1
    /// The server cancels a statement after this time.
    package static let statementSeconds = 10
    /// The program gives up on a silent server after this time.
    package static let answerSeconds = 15
    /// The server ends a session that holds the lock and is silent, so that a stopped program does not block its twin.
    package static let idleWithLockSeconds = 5
}

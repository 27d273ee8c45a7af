/// Works out whose the sessions of a MariaDB are. Its list of sessions and `KILL USER` both take a session for the
/// definer of the routine, trigger or view that it is running, so one look does not always tell.
package struct SessionOwners {
    /// One session in one look at the list.
    package struct Sighting {
        /// What the listed user says about the session.
        package enum Evidence {
            /// The session has logged in as that user.
            case login
            /// The user may be a definer.
            case perhapsDefiner
            /// A login is under way, or an event runs. The user is right for the moment, and may change.
            case passing
        }

        package let session: UInt64
        package let user: String
        package let evidence: Evidence
        package let statement: UInt64

        package init(session: UInt64, user: String, evidence: Evidence, statement: UInt64 = 0) {
            self.session = session
            self.user = user
            self.evidence = evidence
            self.statement = statement
        }
    }

    /// What is left of an account in the server.
    package struct Remains: Equatable {
        /// These sessions are the account's.
        package var sessions: [UInt64] = []
        /// These statements run with the account's rights, perhaps in the session of somebody else.
        package var statements: [UInt64] = []
        /// These sessions may be the account's.
        package var suspects: [UInt64] = []

        package init(sessions: [UInt64] = [], statements: [UInt64] = [], suspects: [UInt64] = []) {
            self.sessions = sessions
            self.statements = statements
            self.suspects = suspects
        }
    }

    private struct Entry {
        var latest: Sighting
        var login: String?
        /// The server does not read a row in one moment, so only a second sighting clears a session.
        var isConfirmed = false
        /// The accounts that were created while this session was already at work.
        var youngerAccounts: Set<String> = []

        var user: String? { latest.evidence == .passing ? latest.user : login }
    }

    private var entries: [UInt64: Entry] = [:]
    /// For each dropped account, the last session that can be its own. The server numbers sessions in their order.
    private var lastSessions: [String: UInt64] = [:]

    package init() {}

    /// The user of each session, or else the definer that hides it.
    package var users: Set<String> { Set(entries.values.map { $0.user ?? $0.latest.user }) }

    /// Nil while that is unknown.
    package func user(of session: UInt64) -> String? { entries[session]?.user }

    /// Takes a whole list, and forgets the sessions that it lacks.
    package mutating func note(_ sightings: [Sighting]) {
        let earlier = entries
        entries = [:]
        for sighting in sightings {
            var entry = earlier[sighting.session] ?? Entry(latest: sighting)
            entry.latest = sighting
            if sighting.evidence == .login {
                entry.isConfirmed = entry.login == sighting.user
                entry.login = sighting.user
                if entry.isConfirmed { entry.youngerAccounts = [] }
            }
            entries[sighting.session] = entry
        }
    }

    /// The sessions that were at work at the latest list have logged in before this account existed.
    package mutating func noteCreation(of account: String) {
        for (session, entry) in entries where entry.latest.evidence == .perhapsDefiner && !entry.isConfirmed {
            entries[session]?.youngerAccounts.insert(account)
        }
    }

    /// The account was already gone at the latest list, so it cannot have a later session.
    package mutating func noteDrop(of account: String) {
        lastSessions[account] = lastSessions[account] ?? entries.keys.max() ?? 0
    }

    /// Nothing is left of the account.
    package mutating func forget(_ account: String) {
        lastSessions[account] = nil
        for session in entries.keys { entries[session]?.youngerAccounts.remove(account) }
    }

    /// Judges by the latest list. The account has no session left if all parts of the answer are empty.
    package func remains(of account: String) -> Remains {
        var remains = Remains()
        for (session, entry) in entries.sorted(by: { $0.key < $1.key }) {
            if entry.user == account {
                remains.sessions.append(session)
            } else if entry.latest.user == account {
                remains.statements.append(entry.latest.statement)
                remains.suspects.append(session)
            } else if !entry.isConfirmed, entry.latest.evidence != .passing, !entry.youngerAccounts.contains(account),
                session <= lastSessions[account] ?? .max
            {
                remains.suspects.append(session)
            }
        }
        return remains
    }
}

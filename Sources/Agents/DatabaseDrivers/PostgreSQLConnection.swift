import CPostgreSQL
import DatabaseServing
import Glibc

/// One connection of libpq. It uses the library's calls that do not block, because only those can have a deadline.
final class PostgreSQLConnection {
    /// The classes of SQLSTATE that may pass: a rollback, a lack of resources, a lock, a timeout, and the server's own
    /// faults, among which is a concurrent change of the same role.
    private static let passingClasses: Set<Substring> = ["40", "53", "55", "57", "58", "XX"]
    private static let invalidPassword = "28P01"
    /// The letters by which libpq names the fields of an error.
    private static let stateField = Int32(UInt8(ascii: "C"))
    private static let messageField = Int32(UInt8(ascii: "M"))
    private static let detailField = Int32(UInt8(ascii: "D"))

    private let handle: OpaquePointer
    private var isBroken = false

    /// - Parameter options: settings for the session, as on the server's command line.
    init(_ server: ServerSettings, database: String, user: String, password: String, options: String = "")
        throws(DatabaseError)
    {
        let authorities = server.readAuthorities()
        defer { withExtendedLifetime(authorities) {} }
        let parameters = [
            ("host", server.host), ("port", "\(server.port)"), ("dbname", database), ("user", user),
            ("password", password), ("options", options), ("client_encoding", "UTF8"),
            ("application_name", "claviger-database"), ("gssencmode", "disable"),
            ("sslmode", authorities == nil ? "disable" : "verify-full"),
            ("sslrootcert", authorities?.path ?? ""),
        ]
        let names = parameters.map { strdup($0.0) }
        let values = parameters.map { strdup($0.1) }
        defer { for text in names + values { free(text) } }
        // The last argument keeps libpq from reading a database's name as a connection string.
        let started = PQconnectStartParams(
            names.map { UnsafePointer($0) } + [nil], values.map { UnsafePointer($0) } + [nil], 0)
        guard let started else { throw DatabaseError(.disconnected, "libpq is out of memory") }
        handle = started
        // Only the verbose text of a failed login has its SQLSTATE.
        PQsetErrorVerbosity(handle, PQERRORS_VERBOSE)
        PQsetNoticeProcessor(handle, { _, _ in }, nil)
        try finishConnecting()
    }

    deinit { PQfinish(handle) }

    /// Whether the server has asked for the password.
    var usedPassword: Bool { PQconnectionUsedPassword(handle) == 1 }

    /// From version 16 on, CREATEROLE gives power only over the roles that one has WITH ADMIN OPTION.
    var requiresAdminOption: Bool { PQserverVersion(handle) >= 160_000 }

    /// Runs statements as one transaction, and returns the first column of the last one's rows.
    @discardableResult
    func run(_ statements: String) throws(DatabaseError) -> [String] {
        guard !isBroken, PQsendQuery(handle, statements) == 1 else { throw broken() }
        let deadline = ContinuousClock.now + .seconds(SessionLimits.answerSeconds)
        var column: [String] = []
        var failure: DatabaseError?
        while true {
            while PQisBusy(handle) == 1 {
                try wait(for: POLLIN, until: deadline)
                guard PQconsumeInput(handle) == 1 else { throw broken(after: failure) }
            }
            guard let result = PQgetResult(handle) else { break }
            defer { PQclear(result) }
            if [PGRES_COMMAND_OK, PGRES_TUPLES_OK].contains(PQresultStatus(result)) {
                column = (0..<PQntuples(result)).map { String(cString: PQgetvalue(result, $0, 0)) }
            } else {
                failure = failure ?? Self.error(of: result)
            }
        }
        guard PQstatus(handle) == CONNECTION_OK else { throw broken(after: failure) }
        if let failure { throw failure }
        return column
    }

    func identifier(_ name: String) throws(DatabaseError) -> String {
        try take(PQescapeIdentifier(handle, name, name.utf8.count))
    }

    func literal(_ text: String) throws(DatabaseError) -> String {
        try take(PQescapeLiteral(handle, text, text.utf8.count))
    }

    private func take(_ quoted: UnsafeMutablePointer<CChar>?) throws(DatabaseError) -> String {
        guard let quoted else { throw DatabaseError(.refused, "libpq cannot quote a name: \(message)") }
        defer { PQfreemem(quoted) }
        return String(cString: quoted)
    }

    private func finishConnecting() throws(DatabaseError) {
        let deadline = ContinuousClock.now + .seconds(SessionLimits.connectSeconds)
        var state = PQstatus(handle) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING
        while state != PGRES_POLLING_OK {
            guard state != PGRES_POLLING_FAILED else {
                let isWrongPassword = message.split(separator: " ").contains("\(Self.invalidPassword):")
                throw DatabaseError(isWrongPassword ? .wrongPassword : .disconnected, message)
            }
            try wait(for: state == PGRES_POLLING_READING ? POLLIN : POLLOUT, until: deadline)
            state = PQconnectPoll(handle)
        }
    }

    private func wait(for event: Int32, until deadline: ContinuousClock.Instant) throws(DatabaseError) {
        var socket = pollfd(fd: PQsocket(handle), events: Int16(event), revents: 0)
        while ContinuousClock.now < deadline {
            if poll(&socket, 1, 250) > 0 { return }
        }
        isBroken = true
        throw DatabaseError(.disconnected, "PostgreSQL has not answered in time")
    }

    /// The library's latest message on one line, without the place in the server's source.
    private var message: String {
        let lines = String(cString: PQerrorMessage(handle)).split(separator: "\n")
        let words = lines.filter { !$0.hasPrefix("LOCATION:") }.flatMap { $0.split(whereSeparator: \.isWhitespace) }
        return words.joined(separator: " ")
    }

    /// The library's message would repeat an earlier failure together with its statement, which may have a verifier.
    private func broken(after failure: DatabaseError? = nil) -> DatabaseError {
        isBroken = true
        return DatabaseError(.disconnected, failure?.description ?? "the connection to PostgreSQL is lost")
    }

    /// Leaves out the statement, which may have a verifier.
    private static func error(of result: OpaquePointer) -> DatabaseError {
        let field = { (letter: Int32) in PQresultErrorField(result, letter).map { String(cString: $0) } }
        guard let state = field(stateField) else {
            return DatabaseError(.disconnected, "the connection to PostgreSQL is lost")
        }
        let text = [field(messageField), field(detailField)].compactMap { $0 }.joined(separator: ": ")
        return DatabaseError(passingClasses.contains(state.prefix(2)) ? .busy : .refused, "\(text) (SQLSTATE \(state))")
    }
}

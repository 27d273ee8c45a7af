import CMariaDB
import DatabaseServing

/// One connection of MariaDB's Connector/C. It reads no option file, and never reconnects.
final class MariaDBConnection {
    /// A wait for a lock, a deadlock, a timeout, and a lack of resources.
    private static let passingErrors = [
        ER_LOCK_WAIT_TIMEOUT, ER_LOCK_DEADLOCK, ER_STATEMENT_TIMEOUT, ER_QUERY_INTERRUPTED, ER_OUT_OF_RESOURCES,
        ER_DISK_FULL,
    ]
    private static let endingErrors = [ER_CONNECTION_KILLED, ER_SERVER_SHUTDOWN]
    /// The numbers of the library's own errors, after which the state of the connection is unknown.
    private static let clientErrors = [CR_MIN_ERROR...CR_MAX_ERROR, CER_MIN_ERROR...CER_MAX_ERROR]

    private let handle: UnsafeMutablePointer<MYSQL>

    init(_ server: ServerSettings, user: String, password: String) throws(DatabaseError) {
        guard let made = mysql_init(nil) else { throw DatabaseError(.disconnected, "libmariadb is out of memory") }
        handle = made
        try set(MYSQL_OPT_CONNECT_TIMEOUT, to: UInt32(SessionLimits.connectSeconds))
        try set(MYSQL_OPT_READ_TIMEOUT, to: UInt32(SessionLimits.answerSeconds))
        try set(MYSQL_OPT_WRITE_TIMEOUT, to: UInt32(SessionLimits.answerSeconds))
        // A server could otherwise ask for any file that this program can read.
        try set(MYSQL_OPT_LOCAL_INFILE, to: UInt32(0))
        try set(MYSQL_OPT_PROTOCOL, to: (server.isSocket ? MYSQL_PROTOCOL_SOCKET : MYSQL_PROTOCOL_TCP).rawValue)
        try check(mysql_options(handle, MYSQL_SET_CHARSET_NAME, "utf8mb4"))
        let authorities = server.readAuthorities()
        defer { withExtendedLifetime(authorities) {} }
        if let authorities {
            try check(mysql_options(handle, MYSQL_OPT_SSL_CA, authorities.path))
            try set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, to: my_bool(1))
        }
        let connected =
            server.isSocket
            ? mysql_real_connect(handle, nil, user, password, nil, 0, server.host, 0)
            : mysql_real_connect(handle, server.host, user, password, nil, UInt32(server.port), nil, 0)
        guard connected != nil else {
            throw DatabaseError(errorNumber == ER_ACCESS_DENIED_ERROR ? .wrongPassword : .disconnected, message)
        }
    }

    deinit { mysql_close(handle) }

    /// The number of the latest error.
    var errorNumber: Int32 { Int32(truncatingIfNeeded: mysql_errno(handle)) }

    /// Runs one statement, and returns the first column of its rows. NULL is an empty text.
    @discardableResult
    func run(_ statement: String) throws(DatabaseError) -> [String] { try rows(statement).map { $0[0] } }

    /// Like `run`, with all columns.
    func rows(_ statement: String) throws(DatabaseError) -> [[String]] {
        guard mysql_real_query(handle, statement, UInt(statement.utf8.count)) == 0 else { throw failure }
        guard let result = mysql_store_result(handle) else {
            guard errorNumber == 0 else { throw failure }
            return []
        }
        defer { mysql_free_result(result) }
        let columns = 0..<Int(mysql_num_fields(result))
        var rows: [[String]] = []
        while let row = mysql_fetch_row(result) {
            rows.append(columns.map { column in row[column].map { String(cString: $0) } ?? "" })
        }
        return rows
    }

    /// MariaDB accepts a literal wherever it expects the name of a user, a host or a role.
    func literal(_ text: String) throws(DatabaseError) -> String {
        var escaped = [CChar](repeating: 0, count: 2 * text.utf8.count + 1)
        let length = mysql_real_escape_string(handle, &escaped, text, UInt(text.utf8.count))
        guard length < UInt(escaped.count) else { throw DatabaseError(.refused, "libmariadb cannot quote a name") }
        return "'\(String(decoding: escaped.prefix(Int(length)).map { UInt8(bitPattern: $0) }, as: UTF8.self))'"
    }

    private func set(_ option: mysql_option, to value: some FixedWidthInteger) throws(DatabaseError) {
        try check(withUnsafePointer(to: value) { mysql_options(handle, option, $0) })
    }

    private func check(_ status: Int32) throws(DatabaseError) {
        guard status == 0 else { throw DatabaseError(.disconnected, "libmariadb refuses an option: \(message)") }
    }

    private var message: String {
        // The text of a syntax error quotes the statement, which may have a password's hash.
        guard errorNumber != ER_PARSE_ERROR else { return "MariaDB does not know a statement; use 10.5 or later" }
        return "\(String(cString: mysql_error(handle))) (error \(errorNumber))"
    }

    private var failure: DatabaseError {
        let number = errorNumber
        if Self.endingErrors.contains(number) || Self.clientErrors.contains(where: { $0.contains(number) }) {
            return DatabaseError(.disconnected, message)
        }
        return DatabaseError(Self.passingErrors.contains(number) ? .busy : .refused, message)
    }
}

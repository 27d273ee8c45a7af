import Sovereignty
import TimeFormats
import YAMLGuard

/// The kinds of values that several parts of the file have.
extension YAMLValue {
    /// PostgreSQL would silently shorten a longer name, which could then be another role's.
    private static let longestSQLName = 63

    func absolutePath() throws(DocumentError) -> String {
        let path = try text()
        // The text is not repeated, because people write the password itself into `passwordFile`.
        guard path.hasPrefix("/"), !path.utf8.contains(0) else { throw error("is not an absolute path") }
        return path
    }

    /// A name that becomes part of a path in the federation.
    func pathSegment() throws(DocumentError) -> String {
        let name = try text()
        guard NameRules.isKeyPart(name) else {
            throw error("'\(name)' is not a name of 1 to 128 lowercase letters, digits and inner '-', '.' or '_'")
        }
        return name
    }

    /// A name in the database. It may have quotes and semicolons, because the database's library quotes it.
    func sqlName() throws(DocumentError) -> String {
        let name = try text()
        guard name.utf8.count <= Self.longestSQLName else {
            throw error("has \(name.utf8.count) bytes; the limit is \(Self.longestSQLName)")
        }
        guard !name.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) else {
            throw error("has a control character; remove it")
        }
        return name
    }

    /// A list of such names, each of them once.
    func sqlNames() throws(DocumentError) -> [String] {
        for item in try items() { _ = try item.sqlName() }
        return try texts()
    }

    /// A duration from one second up to `longest`. Both are in milliseconds.
    func duration(upTo longest: Int64) throws(DocumentError) -> Int64 {
        let written = try text()
        let milliseconds = DurationFormat.milliseconds(written, inOneOf: [.seconds, .minutes, .hours, .days])
        guard let milliseconds, (1000...longest).contains(milliseconds) else {
            let limit = DurationFormat.text(milliseconds: longest, inFirstOf: [.days])
            throw error("'\(written)' is not a duration from 1s to \(limit), such as 90s, 15m, 8h or 7d")
        }
        return milliseconds
    }
}

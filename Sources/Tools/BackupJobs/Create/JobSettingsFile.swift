import Administration
import Files
import Glibc

/// The environment file from which the systemd units of a placement read their settings.
package struct JobSettingsFile {
    private static let sizeLimit = 64 << 10

    package let path: String
    /// What the file has now. Operators add variables of their own.
    private let lines: [Substring]

    /// Where the units look for the file.
    package static func defaultPath(of placement: String) -> String { "/etc/claviger/backup/\(placement).env" }

    /// Throws unless the file can be written, so that this shows before anything is changed.
    package init(path: String) throws {
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        guard access(folder, W_OK) == 0 else {
            throw CommandFailure(
                "\(path) cannot be written: \(SystemError.phrase). Install the package claviger-tools and run this "
                    + "command as root, or specify another file with --env-file")
        }
        self.path = path
        let text = TextFile.exists(path) ? try TextFile.read(path, limit: Self.sizeLimit, droppingMark: true) : ""
        var lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
        while lines.last?.isEmpty == true { lines.removeLast() }
        self.lines = lines
    }

    /// Whether the file sets the variable.
    package func has(_ name: String) -> Bool { lines.contains { Self.name(in: $0) == name } }

    /// Replaces these variables, and keeps all other lines.
    package func write(_ values: [(name: String, value: String)]) throws {
        let assignments = values.map { "\($0.name)=\(Self.quoted($0.value))" }
        var others: [String] = []
        var isContinued = false
        var isReplaced = false
        for line in lines {
            if !isContinued { isReplaced = values.contains { $0.name == Self.name(in: line) } }
            isContinued = line.hasSuffix("\\")
            if !isReplaced { others.append(String(line)) }
        }
        let text = (assignments + others).joined(separator: "\n") + "\n"
        try PrivateFile.write(text, to: path, mode: PrivateFile.permissions(of: path) ?? 0o600, replacing: true)
    }

    private static func name(in line: Substring) -> String {
        String(line.drop(while: \.isWhitespace).prefix { $0 != "=" && !$0.isWhitespace })
    }

    /// systemd and the shell both take these four signs literally after a backslash in double quotes.
    private static func quoted(_ value: String) -> String {
        "\"" + value.map { "\"\\$`".contains($0) ? "\\\($0)" : "\($0)" }.joined() + "\""
    }
}

import CPlatform
import Glibc

/// The files of one log: `audit-FIRST.sqlite`, where FIRST is the sequence of the file's first record in 20 digits.
struct AuditDirectory: Sendable {
    let path: String
    private let system: any AuditFiles

    init(path: String, system: any AuditFiles = SystemAuditFiles()) {
        self.path = path
        self.system = system
    }

    struct File: Hashable, Sendable {
        var path: String
        var first: Int64
    }

    /// The path of the file that begins with this record.
    func path(first: Int64) -> String {
        let digits = String(first)
        return "\(path)/audit-\(String(repeating: "0", count: max(0, 20 - digits.utf8.count)))\(digits).sqlite"
    }

    /// A file with the numbers that its records can have.
    struct Span {
        let path: String
        let first: Int64
        let last: Int64
        let isOpen: Bool
    }

    /// The path of that file's index. It begins like the file's own, so whoever moves the side files moves it too.
    func indexPath(first: Int64) -> String { path(first: first) + Self.indexSuffix }

    /// All files in the order of their records.
    func files() throws(AuditError) -> [File] { try files(endingIn: ".sqlite") }

    /// All index files in the order of their records.
    func indexFiles() throws(AuditError) -> [File] { try files(endingIn: ".sqlite" + Self.indexSuffix) }

    /// All files in the order of their records. The open one counts as ending with the record `last`.
    func spans(through last: Int64) throws(AuditError) -> [Span] {
        let all = try files()
        return all.indices.map { position in
            let isOpen = position == all.count - 1
            let end = isOpen ? last : all[position + 1].first - 1
            return Span(path: all[position].path, first: all[position].first, last: end, isOpen: isOpen)
        }
    }

    private func files(endingIn suffix: String) throws(AuditError) -> [File] {
        guard let directory = opendir(path) else { throw .cannotOpen(path: path, reason: Self.text(of: errno)) }
        defer { closedir(directory) }
        var files: [File] = []
        while let entry = readdir(directory) {
            let name = withUnsafeBytes(of: entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            guard name.hasPrefix("audit-"), name.hasSuffix(suffix) else { continue }
            let digits = name.dropFirst(6).dropLast(suffix.count)
            guard digits.utf8.count == 20, let first = Int64(digits), first > 0 else { continue }
            files.append(File(path: "\(path)/\(name)", first: first))
        }
        return files.sorted { $0.first < $1.first }
    }

    /// Makes the directory for this user only, where it is missing.
    func create() throws(AuditError) { try check(system.makeDirectory(path), on: path) }

    /// Makes an empty file for this user only; SQLite gives its side files the same mode.
    func prepare(_ file: String) throws(AuditError) { try check(system.makeFile(file), on: file) }

    /// Removes a file that never got a record, and its side files. The file itself goes first: SQLite knows side files
    /// that are older than their file, and takes a file without its journal for whole.
    func remove(_ file: String) {
        for suffix in [""] + Self.sideFiles { _ = system.remove(file + suffix) }
    }

    /// Removes the index of the file that begins with this record.
    func removeIndex(first: Int64) { remove(indexPath(first: first)) }

    /// Makes new names in the directory durable.
    func sync() throws(AuditError) {
        let code = system.syncDirectory(path)
        if code != 0 { throw .damaged(path: path, reason: "fsync: \(Self.text(of: code))") }
    }

    /// Whether SQLite left something beside a file that belongs into it.
    func hasLeftovers(_ file: String) -> Bool {
        ["-wal", "-journal"].contains { access(file + $0, F_OK) == 0 }
    }

    /// What SQLite puts beside a file.
    private static let sideFiles = ["-wal", "-shm", "-journal"]
    private static let indexSuffix = "-index"

    /// Bytes that this user may still write on the disk below, as far as disk and quotas go. Nil where the kernel does
    /// not say.
    static func freeBytes(at path: String) -> UInt64? {
        let folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { return nil }
        defer { close(folder) }
        var facts = statvfs()
        guard fstatvfs(folder, &facts) == 0 else { return nil }
        return min(UInt64(facts.f_bavail) &* UInt64(facts.f_frsize), UInt64(max(0, claviger_quota_left(folder))))
    }

    /// The size of a file in bytes; zero where there is none.
    static func size(of path: String) -> UInt64 {
        var facts = stat()
        return stat(path, &facts) == 0 ? UInt64(max(0, facts.st_size)) : 0
    }

    private func check(_ code: Int32, on path: String) throws(AuditError) {
        guard code != 0 else { return }
        if code == ENOSPC || code == EDQUOT { throw .noSpace }
        throw .cannotOpen(path: path, reason: Self.text(of: code))
    }

    private static func text(of code: Int32) -> String { String(cString: strerror(code)) }
}

import Glibc

/// Files that others must not read or find half-written.
package enum PrivateFile {
    /// Makes a directory and those above it with mode 0700, their names synced. One that is there keeps its mode.
    package static func makeDirectory(_ path: String) throws(LocatedError) {
        if mkdir(path, 0o700) == 0 { return try syncDirectory(of: path) }
        let failure = errno
        if failure == EEXIST {
            var information = stat()
            guard stat(path, &information) == 0, information.st_mode & S_IFMT == S_IFDIR else {
                throw LocatedError(path, "is not a directory")
            }
            return
        }
        guard failure == ENOENT, let parent = parent(of: path) else {
            throw LocatedError(path, "the directory cannot be created: \(SystemError.phrase(for: failure))")
        }
        try makeDirectory(parent)
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else {
            throw LocatedError(path, "the directory cannot be created: \(SystemError.phrase)")
        }
        try syncDirectory(of: path)
    }

    /// A file that is to be: its text, its place, and who may read it.
    package struct Draft: Sendable {
        let text: String
        let path: String
        let mode: UInt32

        package init(_ text: String, at path: String, mode: UInt32 = 0o600) {
            self.text = text
            self.path = path
            self.mode = mode
        }
    }

    /// Writes a whole file beside its place, syncs it, and moves it there. Refuses to overwrite unless `replacing`. A
    /// device or the stream behind `/dev/stdout` is written to, never replaced by a file.
    package static func write(
        _ text: String, to path: String, mode: UInt32 = 0o600, replacing: Bool = false
    ) throws(LocatedError) {
        if replacing, isStream(path) { return try writeInto(path, text) }
        try write([Draft(text, at: path, mode: mode)], replacing: replacing)
    }

    /// Writes files that belong together: all of them are whole on the disk before the first one gets its name, so that
    /// a full disk leaves none or the former ones.
    package static func write(_ drafts: [Draft], replacing: Bool = false) throws(LocatedError) {
        var made: [String] = []
        defer { for path in made { unlink(path) } }
        for draft in drafts {
            let (file, temporary) = try openTemporary(beside: draft.path, mode: draft.mode)
            made.append(temporary)
            // The mode given to open passes through the umask; the file must have exactly the mode asked for.
            try finish(
                file, draft.path,
                isGood: fchmod(file, draft.mode) == 0 && writeAll(Array(draft.text.utf8), to: file) && fsync(file) == 0)
        }
        var placed: [String] = []
        do throws(LocatedError) {
            for (draft, temporary) in zip(drafts, made) {
                // Unlike rename, link never replaces a file.
                guard (replacing ? rename(temporary, draft.path) : link(temporary, draft.path)) == 0 else {
                    let code = errno
                    guard code == EEXIST, !replacing else { throw unwritten(draft.path, code) }
                    throw LocatedError(draft.path, "the file exists and is not overwritten")
                }
                placed.append(draft.path)
            }
            for draft in drafts { try syncDirectory(of: draft.path) }
        } catch {
            if !replacing { for path in placed { unlink(path) } }
            throw error
        }
    }

    /// Writes a file in pieces, with mode 0600. As with `write(_:to:replacing:)`, the file replaces a former one only
    /// once it is whole, and a device is written to. Without `finish` nothing stays.
    package final class Writer {
        private let path: String
        /// Nil for a device.
        private let temporary: String?
        /// Negative once it is closed.
        private var file: Int32

        package init(replacing path: String) throws(LocatedError) {
            let opened: (file: Int32, temporary: String?) = try Self.begin(path)
            self.path = path
            temporary = opened.temporary
            file = opened.file
        }

        deinit {
            if file >= 0 { close(file) }
            if let temporary { unlink(temporary) }
        }

        /// Writes the next piece.
        package func append(_ bytes: [UInt8]) throws(LocatedError) {
            guard PrivateFile.writeAll(bytes, to: file) else { throw PrivateFile.unwritten(path, errno) }
        }

        /// Syncs the file, and moves it to its place.
        package func finish() throws(LocatedError) {
            let written = exchange(&file, with: -1)
            guard let temporary else { return try PrivateFile.finish(written, path, isGood: true) }
            try PrivateFile.finish(written, path, isGood: fchmod(written, 0o600) == 0 && fsync(written) == 0)
            guard rename(temporary, path) == 0 else { throw PrivateFile.unwritten(path, errno) }
            try PrivateFile.syncDirectory(of: path)
        }

        private static func begin(_ path: String) throws(LocatedError) -> (file: Int32, temporary: String?) {
            if PrivateFile.isStream(path) { return (try PrivateFile.openStream(path), nil) }
            let opened = try PrivateFile.openTemporary(beside: path, mode: 0o600)
            return (opened.file, opened.path)
        }
    }

    /// The permission bits of a file or directory; `nil` if it cannot be seen.
    package static func permissions(of path: String) -> UInt32? {
        var information = stat()
        return stat(path, &information) == 0 ? information.st_mode & 0o777 : nil
    }

    private static func writeAll(_ bytes: [UInt8], to file: Int32) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    /// Closes a file; some file systems say only then that there is no room.
    private static func finish(_ file: Int32, _ path: String, isGood: Bool) throws(LocatedError) {
        let failure = errno
        let isClosed = close(file) == 0 || errno == EINTR
        guard isGood else { throw unwritten(path, failure) }
        guard isClosed else { throw unwritten(path, errno) }
    }

    private static func unwritten(_ path: String, _ code: Int32) -> LocatedError {
        LocatedError(path, "cannot be written: \(SystemError.phrase(for: code))")
    }

    /// Whether the path names a device, or what a process has open.
    private static func isStream(_ path: String) -> Bool {
        var information = stat()
        guard lstat(path, &information) == 0 else { return false }
        let kind = information.st_mode & S_IFMT
        return kind == S_IFCHR || kind == S_IFLNK && (path.hasPrefix("/dev/") || path.hasPrefix("/proc/"))
    }

    private static func openTemporary(
        beside path: String, mode: UInt32
    ) throws(LocatedError) -> (file: Int32, path: String) {
        let temporary = "\(path).\(getpid()).\(UInt32.random(in: .min ... .max)).tmp"
        let file = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode)
        guard file >= 0 else { throw unwritten(path, errno) }
        return (file, temporary)
    }

    private static func openStream(_ path: String) throws(LocatedError) -> Int32 {
        let file = open(path, O_WRONLY | O_CLOEXEC | O_NOCTTY)
        guard file >= 0 else { throw unwritten(path, errno) }
        return file
    }

    private static func writeInto(_ path: String, _ text: String) throws(LocatedError) {
        let file = try openStream(path)
        try finish(file, path, isGood: writeAll(Array(text.utf8), to: file))
    }

    /// So that the new name survives a crash. Some file systems do not know how, and some directories may be written to
    /// and not opened; the file itself is safe then, too.
    private static func syncDirectory(of path: String) throws(LocatedError) {
        let directory = open(parent(of: path) ?? ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { return }
        defer { close(directory) }
        guard fsync(directory) == 0 || [EINVAL, ENOTSUP].contains(errno) else { throw unwritten(path, errno) }
    }

    private static func parent(of path: String) -> String? {
        guard let slash = path.lastIndex(of: "/"), slash != path.startIndex else { return nil }
        return String(path[..<slash])
    }
}

import AuditFormats
import Files
import Glibc
import ProgramSupport

/// A file that gets each record once: it is synced before the cursor moves, and what a crash left behind the cursor is
/// cut off. When it is moved away, the next delivery makes a new one.
final class FileDestination: AuditDestination {
    private let path: String
    private let format: AuditFormat
    private(set) var end: AuditCursor.FileEnd?

    /// A file with content is taken only if it is the one that the cursor knows.
    init(_ path: String, format: AuditFormat, resuming known: AuditCursor.FileEnd?) throws {
        (self.path, self.format) = (path, format)
        try withFile { file, found in
            guard found.length > 0 else { return }
            guard let known, known.inode == found.inode, known.length <= found.length else {
                throw LocatedError(path, "has content that no cursor accounts for, and is not written to")
            }
            guard ftruncate(file, off_t(known.length)) == 0 else { throw unwritten }
        }
    }

    func deliver(_ records: [ExportedRecord]) throws {
        try withFile { file, _ in
            var rest = format.lines(records)[...]
            while !rest.isEmpty {
                let count = rest.withUnsafeBytes { write(file, $0.baseAddress, $0.count) }
                if count < 0, errno == EINTR { continue }
                guard count > 0 else { throw unwritten }
                rest = rest.dropFirst(count)
            }
        }
    }

    private var unwritten: LocatedError { LocatedError(path, "cannot be written: \(SystemError.phrase)") }

    private func withFile(_ change: (Int32, AuditCursor.FileEnd) throws -> Void) throws {
        if !TextFile.exists(path) { try PrivateFile.write("", to: path) }
        let file = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw unwritten }
        defer { close(file) }
        guard let facts = FileFacts(descriptor: file), facts.kind == .regular else {
            throw LocatedError(path, "is no regular file; without --file, records go to standard output")
        }
        let inode = facts.inode
        try change(file, AuditCursor.FileEnd(inode: inode, length: Int64(lseek(file, 0, SEEK_END))))
        guard fsync(file) == 0 else { throw unwritten }
        guard FileFacts(descriptor: file)?.isDeleted == false else {
            throw LocatedError(path, "was deleted while records were written to it; run the export again")
        }
        end = AuditCursor.FileEnd(inode: inode, length: Int64(lseek(file, 0, SEEK_END)))
    }
}

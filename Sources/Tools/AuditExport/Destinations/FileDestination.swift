package import Administration
package import AuditFormats
import Bytes
import Files
import Glibc
import KeyCrypto
import ProgramSupport

/// A file that gets each record once: it is synced before the cursor moves, and what a crash left behind the cursor is
/// cut off. When it is moved away, the next delivery makes a new one.
package final class FileDestination: AuditDestination {
    /// Bytes before the cursor that identify the file: several whole records.
    private static let tailBytes: Int64 = 16 << 10

    private let path: String
    private let format: AuditFormat
    package private(set) var end: AuditCursor.FileEnd?

    /// A file with content is taken only if it is the one that the cursor knows, or a copy of that.
    package init(_ path: String, format: AuditFormat, resuming known: AuditCursor.FileEnd?) throws {
        self.path = path
        self.format = format
        try withFile { file, found in
            guard found.length > 0 else { return }
            guard let known, try isContinuation(of: known, file: file, found: found) else {
                throw LocatedError(
                    path,
                    "has content that no cursor accounts for, so the export does not write to it; specify the cursor "
                        + "that was written with this file, or a new file")
            }
            guard ftruncate(file, off_t(known.length)) == 0 else { throw unwritten }
        }
    }

    package func deliver(_ records: [ExportedRecord]) throws {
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

    /// Whether the file has what the cursor saw, so that whatever follows may be cut off.
    private func isContinuation(
        of known: AuditCursor.FileEnd, file: Int32, found: AuditCursor.FileEnd
    ) throws -> Bool {
        guard known.length <= found.length else { return false }
        if let knownTail = known.tail, known.length > 0 { return try tail(of: file, before: known.length) == knownTail }
        // Without content to compare, another file is taken only if none of it would be cut off.
        return known.inode == found.inode || known.length == found.length
    }

    private func tail(of file: Int32, before length: Int64) throws -> String {
        let start = max(0, length - Self.tailBytes)
        var bytes = [UInt8](repeating: 0, count: Int(length - start))
        let count = bytes.withUnsafeMutableBytes { pread(file, $0.baseAddress, $0.count, off_t(start)) }
        guard count >= 0 else { throw LocatedError(path, "cannot be read: \(SystemError.phrase)") }
        guard count == bytes.count else {
            throw LocatedError(
                path, "was truncated while records were written to it; rotate the file by renaming it instead")
        }
        return Hexadecimal.encode(try SHA256Digest.hash(bytes))
    }

    private var unwritten: LocatedError { LocatedError(path, "cannot be written: \(SystemError.phrase)") }

    private func withFile(_ change: (Int32, AuditCursor.FileEnd) throws -> Void) throws {
        if !TextFile.exists(path) { try PrivateFile.write("", to: path) }
        let file = open(path, O_RDWR | O_APPEND | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw unwritten }
        defer { close(file) }
        guard let facts = FileFacts(descriptor: file), facts.kind == .regular else {
            throw LocatedError(path, "is not a regular file; omit --file to write records to standard output")
        }
        let inode = facts.inode
        try change(file, AuditCursor.FileEnd(inode: inode, length: Int64(lseek(file, 0, SEEK_END))))
        guard fsync(file) == 0 else { throw unwritten }
        guard FileFacts(descriptor: file)?.isDeleted == false else {
            throw LocatedError(path, "was deleted while records were written to it; run the export again")
        }
        let length = Int64(lseek(file, 0, SEEK_END))
        end = AuditCursor.FileEnd(inode: inode, length: length, tail: try tail(of: file, before: length))
    }
}

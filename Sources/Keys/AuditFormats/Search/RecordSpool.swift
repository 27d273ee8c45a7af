import Files
import Glibc

/// A temporary file of records. It has no name, so nobody else opens it and it goes with the process.
///
/// A record is stored as the number of its log, the length of its bytes (32 bits each), and those bytes.
final class RecordSpool {
    /// Reads one appended run of records back.
    struct Reader {
        private static let chunkSize = 16 << 10

        private let spool: RecordSpool
        /// The part of the file that is not in the buffer yet.
        private var unread: Range<Int>
        private var buffer: ArraySlice<UInt8> = []

        fileprivate init(spool: RecordSpool, range: Range<Int>) {
            self.spool = spool
            unread = range
        }

        /// Nil at the end of the run.
        mutating func next() throws(LocatedError) -> ExportedRecord? {
            guard !buffer.isEmpty || !unread.isEmpty else { return nil }
            let log = try number()
            let length = try number()
            let bytes = Array(try take(length))
            guard log < spool.logs.count, let (sequence, record) = AuditRecordCodec.decode(bytes) else {
                throw spool.failure("it is damaged")
            }
            return ExportedRecord(log: spool.logs[log], sequence: sequence, record: record)
        }

        private mutating func number() throws(LocatedError) -> Int { try take(4).reduce(0) { $0 << 8 | Int($1) } }

        private mutating func take(_ count: Int) throws(LocatedError) -> ArraySlice<UInt8> {
            if buffer.count < count {
                let range = unread.prefix(max(count, Self.chunkSize))
                let filled = Array(buffer) + (try spool.bytes(in: range))
                buffer = filled[...]
                unread = range.upperBound..<unread.upperBound
            }
            guard buffer.count >= count else { throw spool.failure("it is damaged") }
            let taken = buffer.prefix(count)
            buffer = buffer.dropFirst(count)
            return taken
        }
    }

    private let directory: String
    private let descriptor: Int32
    private var logs: [String] = []
    private var length = 0

    init(directory: String) throws(LocatedError) {
        var path = Array("\(directory)/claviger-audit-\(String(repeating: "X", count: 6))".utf8CString)
        let descriptor = mkstemp(&path)
        guard descriptor >= 0, unlink(path) == 0 else {
            let failure = Self.failure(SystemError.phrase, in: directory)
            if descriptor >= 0 { close(descriptor) }
            throw failure
        }
        self.directory = directory
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// Writes the records behind the earlier ones.
    func append(_ records: [ExportedRecord]) throws(LocatedError) -> Reader {
        var bytes: [UInt8] = []
        for entry in records {
            let log = logs.firstIndex(of: entry.log) ?? logs.count
            if log == logs.count { logs.append(entry.log) }
            let encoded = AuditRecordCodec.encode(entry.record, sequence: entry.sequence)
            for number in [log, encoded.count] {
                withUnsafeBytes(of: UInt32(number).bigEndian) { bytes += $0 }
            }
            bytes += encoded
        }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { throw failure(SystemError.phrase) }
            rest = rest.dropFirst(max(0, count))
        }
        let start = length
        length += bytes.count
        return Reader(spool: self, range: start..<length)
    }

    private func bytes(in range: Range<Int>) throws(LocatedError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: range.count)
        let count = pread(descriptor, &bytes, range.count, off_t(range.lowerBound))
        guard count == range.count else { throw failure(count < 0 ? SystemError.phrase : "it is truncated") }
        return bytes
    }

    private func failure(_ cause: String) -> LocatedError { Self.failure(cause, in: directory) }

    private static func failure(_ cause: String, in directory: String) -> LocatedError {
        LocatedError(
            directory,
            "the temporary file for sorting records failed: \(cause); set TMPDIR to another directory, or search a "
                + "shorter period")
    }
}

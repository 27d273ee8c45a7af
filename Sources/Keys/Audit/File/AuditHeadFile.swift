import Bytes
import Crypto
import Glibc

/// The file `audit.head`: the head of the chain, noted beside the database after each commit and not synced itself.
///
/// SQLite takes a damaged frame of its write-ahead log for the end of it and drops what follows without a word. This
/// note shows that records were there. It is no proof against someone who changes files on purpose: for that a head
/// must be kept on another machine.
struct AuditHeadFile {
    private static let hashSize = 32
    private static let sumSize = 8
    private let path: String
    private let system: any AuditFiles

    init(directory: String, system: any AuditFiles = SystemAuditFiles()) {
        path = directory + "/audit.head"
        self.system = system
    }

    /// The head that was noted last; nil where there is none or it is not readable.
    func read() -> AuditHead? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { Glibc.close(file) }
        let size = 8 + Self.hashSize + Self.sumSize
        var bytes = [UInt8](repeating: 0, count: size)
        guard bytes.withUnsafeMutableBytes({ pread(file, $0.baseAddress, size, 0) }) == size else { return nil }
        let body = Array(bytes.dropLast(Self.sumSize))
        guard Self.sum(body) == Array(bytes.suffix(Self.sumSize)) else { return nil }
        guard let sequence = Int64(exactly: body.bigEndian(at: 0, as: UInt64.self)) else { return nil }
        return AuditHead(sequence: sequence, hash: Array(body.dropFirst(8)))
    }

    /// Notes a head. Where that fails the note is only older than it could be.
    func write(_ head: AuditHead, synced: Bool = false) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(8 + Self.hashSize + Self.sumSize)
        bytes.append(bigEndian: head.sequence)
        bytes += head.hash
        bytes += Self.sum(bytes)
        _ = system.write(bytes, to: path, synced: synced)
    }

    private static func sum(_ body: [UInt8]) -> [UInt8] {
        var hasher = SHA256()
        body.withUnsafeBytes { hasher.update(bufferPointer: $0) }
        return hasher.finalize().withUnsafeBytes { Array($0.prefix(sumSize)) }
    }
}

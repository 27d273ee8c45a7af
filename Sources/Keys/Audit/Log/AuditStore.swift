import Glibc

/// The files of a log as its writer holds them: the newest one open, and the head of the chain.
final class AuditStore {
    private let configuration: AuditConfiguration
    private let directory: AuditDirectory
    private let lock: AuditLock
    private let note: AuditHeadFile
    private var file: AuditFile
    private(set) var head: AuditHead
    /// Bytes written to the WAL since it was last moved into the file, estimated from the pages a commit touches.
    private var walBytes = 0
    /// The WAL is moved into the file when it has about this size.
    private static let checkpointBytes = 8 << 20

    init(_ configuration: AuditConfiguration) throws {
        self.configuration = configuration
        self.directory = AuditDirectory(path: configuration.directory, system: configuration.system)
        try directory.create()
        self.lock = try AuditLock(directory: configuration.directory)
        self.note = AuditHeadFile(directory: configuration.directory, system: configuration.system)
        // A new file would take the name of the missing one, which could then not be put back.
        if let noted = note.read(), noted.sequence > 0, try directory.files().isEmpty {
            throw AuditError.damaged(path: directory.path, reason: "record \(noted.sequence) was durable and is gone")
        }
        (self.file, self.head) = try Self.openNewest(directory, configuration)
        guard file.header.node == configuration.node else {
            throw AuditError.cannotOpen(
                path: file.path,
                reason: "it belongs to node \(file.header.node); put back the audit files of \(configuration.node)")
        }
        try directory.sync()
        try checkNote()
    }

    /// What was noted as durable must be there. A record of an older file was checked when that file was closed.
    private func checkNote() throws {
        guard let noted = note.read() else { return }
        let isHere = noted.sequence >= file.header.first - 1
        guard noted.sequence <= head.sequence, try !isHere || file.hash(at: noted.sequence) == noted.hash else {
            throw AuditError.damaged(path: file.path, reason: "record \(noted.sequence) was durable and is gone")
        }
    }

    /// Makes rows that follow the head durable and moves the head.
    func append(_ rows: AuditRows) throws {
        try requireFileInPlace()
        try file.append(rows, hook: configuration.commitHook)
        head = rows.head
        note.write(head)
        walBytes += 3 * 4096 + rows.byteCount + 32 * rows.count
    }

    /// Makes a synced transaction without a record.
    func touch() throws {
        try file.touch(hook: configuration.commitHook)
        walBytes += 2 * 4096
    }

    /// Moves the WAL into the file when it is long, and goes on in a new file when this one is, or begins with the
    /// record `closing`.
    func maintain(closing: Int64) throws {
        if closing == file.header.first, head.sequence >= closing {
            walBytes = 0
            return try rotate()
        }
        guard walBytes >= Self.checkpointBytes || UInt64(walBytes) >= configuration.fileLimit else { return }
        try file.checkpoint()
        walBytes = 0
        if AuditDirectory.size(of: file.path) >= configuration.fileLimit { try rotate() }
    }

    /// Looks at the disk again after a failure. Rows whose commit was in doubt may be there; none that succeeded may be
    /// gone.
    func reopen() throws {
        try requireFileInPlace()
        file.abandon()
        let (file, found) = try Self.openNewest(directory, configuration)
        self.file = file
        walBytes = Self.checkpointBytes
        guard found.sequence >= head.sequence, try file.hash(at: head.sequence) == head.hash else {
            throw AuditError.damaged(path: file.path, reason: "record \(head.sequence) was durable and is gone")
        }
        head = found
    }

    /// Leaves files that stand alone, also where the power fails now. Failures are harmless here: everything is in the
    /// WAL.
    func close() {
        do {
            try file.finish()
            try directory.sync()
        } catch {
            file.abandon()
        }
        if head.sequence > 0 { note.write(head, synced: true) }
    }

    /// SQLite goes on writing to a file that was deleted or moved, where nobody would find the records.
    private func requireFileInPlace() throws(AuditError) {
        guard access(file.path, F_OK) != 0, errno == ENOENT else { return }
        throw .unavailable("\(file.path) was moved or deleted; put it back")
    }

    private func rotate() throws {
        let header = AuditFileHeader(
            log: file.header.log, node: configuration.node, first: head.sequence + 1, previous: head.hash)
        let next = try Self.make(header, in: directory)
        let old = file
        file = next
        try old.finish()
    }

    private static func make(_ header: AuditFileHeader, in directory: AuditDirectory) throws -> AuditFile {
        let path = directory.path(first: header.first)
        do {
            try directory.prepare(path)
            let file = try AuditFile.make(path, header)
            try directory.sync()
            return file
        } catch {
            directory.remove(path)
            throw error
        }
    }

    /// Opens the newest file and checks the end of its chain. A file that never got its header is made again.
    private static func openNewest(
        _ directory: AuditDirectory, _ configuration: AuditConfiguration
    ) throws -> (AuditFile, AuditHead) {
        var files = try directory.files()
        var newest = try files.last.flatMap { try AuditFile.open(existing: $0.path) }
        if newest == nil, let unfinished = files.popLast() {
            directory.remove(unfinished.path)
            if let before = files.last {
                newest = try AuditFile.open(existing: before.path)
                guard newest != nil else { throw AuditError.damaged(path: before.path, reason: "it has no header") }
            }
        }
        guard let newest, let named = files.popLast() else {
            var generator = SystemRandomNumberGenerator()
            let log = (0..<16).map { _ in UInt8.random(in: 0...255, using: &generator) }
            let header = AuditFileHeader(
                log: log, node: configuration.node, first: 1, previous: AuditChain.origin(ofLog: log))
            return (try make(header, in: directory), AuditHead(sequence: 0, hash: header.previous))
        }
        guard newest.header.first == named.first else {
            throw AuditError.damaged(
                path: newest.path, reason: "its header names record \(newest.header.first) as the first")
        }
        finish(files, in: directory)
        return (newest, try newest.verifyTail(rows: configuration.verifiedTail))
    }

    /// Lets files stand alone that a process closed last of all before it died. One that cannot is left as it is: its
    /// records are in what lies beside it, and no record will ever be added.
    private static func finish(_ files: [AuditDirectory.File], in directory: AuditDirectory) {
        for file in files where directory.hasLeftovers(file.path) {
            try? AuditFile.open(existing: file.path)?.finish()
        }
    }
}

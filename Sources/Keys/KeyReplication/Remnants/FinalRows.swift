import Cluster
package import KeyModel
package import Raft
package import Storage

/// A replica's rows and its log.
package struct ReplicaState: Sendable {
    /// Nil if nothing is applied.
    fileprivate let snapshot: (any SnapshotSource)?
    fileprivate let applied: LogPosition
    fileprivate let entries: [LogEntry]

    /// The entries that it has not applied.
    fileprivate var tail: ArraySlice<LogEntry> { entries.drop { $0.index <= applied.index } }

    /// Call it on the thread that applies the log, so that the rows and the log belong together. It reads no row.
    package init(of group: GroupID, in store: any NodeStore) throws {
        guard let stored = try store.groups().first(where: { $0.group == group }) else {
            throw CodecError("the store has no group \(group.rawValue)")
        }
        let log = try store.log(of: group)
        let end = LogIndex(log.lastIndex.rawValue + 1)
        var entries: [LogEntry] = []
        while case let next = entries.last.map({ LogIndex($0.index.rawValue + 1) }) ?? log.firstIndex, next < end {
            let page = try log.entries(from: next, to: end, maxBytes: 1 << 20)
            guard !page.isEmpty else { throw LogReadError.unavailable }
            entries += page
        }
        self.entries = entries
        applied = stored.applied
        snapshot = stored.applied == .zero ? nil : try store.snapshot(of: group)
    }
}

/// A replica's rows after its whole log. The leader may have acknowledged any entry that the replica has stored,
/// without telling the replica so.
package struct FinalRows: Sendable {
    package let image: KeyImage
    /// The rows as a backup has them.
    package let runs: BackupRuns
    /// Nil if the rows are no source by their marks: see `KeyView.endAsSource`.
    package let trailAsSource: Trail?
    /// The writes of the log that a merge must repeat.
    package let writes: [LostWrite]
    /// The last write that the log no longer has. Nil if it has all.
    package let logStart: TrailPlace?

    /// Applies the log's tail to a copy of the rows, which takes seconds for a large group. `replica` must be new.
    /// Throws if a row or an entry cannot be read.
    package init(of state: ReplicaState, replayingOn replica: KeyReplica) throws {
        let rows = try CopiedRows(state.snapshot)
        replica.didLoad(rows, at: state.applied)
        var transaction = TableTransaction(rows)
        for entry in state.tail {
            guard let body = try entry.command() else { continue }
            if case .halt(let reason) = replica.apply(body, at: entry.position, to: &transaction) {
                throw CodecError(reason)
            }
        }
        let changes = transaction.changes
        replica.didCommit(changes, at: state.tail.last?.position ?? state.applied)
        if let damage = replica.view.damage { throw CodecError(damage) }
        image = replica.view.image()
        trailAsSource = replica.view.endAsSource == nil ? nil : image.history.trail
        writes = try LoggedWrites.find(in: state.entries, finalRows: transaction)
        logStart = image.history.trail.lastWrite(before: state.entries)
        let earlier = try state.snapshot.flatMap { [image] in image.hasStoredBodies ? try SnapshotBodySource($0) : nil }
        runs = BackupRuns(of: image, issued: image, bodies: FinalBodies(changes, over: earlier))
    }
}

extension DirectoryRemnant {
    /// Applies the log's tail to a copy of the directory's rows. Nil if the replica never had a federation.
    package init?(of state: ReplicaState) throws {
        let replica = DirectoryReplica()
        let rows = try CopiedRows(state.snapshot)
        replica.didLoad(rows, at: state.applied)
        var transaction = TableTransaction(rows)
        var log: [(command: DirectoryCommand, term: UInt64, index: UInt64)] = []
        for entry in state.entries {
            guard let body = try entry.command() else { continue }
            log.append((try DirectoryCommandCodec.decode(body), entry.term.rawValue, entry.index.rawValue))
            guard entry.index > state.applied.index else { continue }
            if case .halt(let reason) = replica.apply(body, at: entry.position, to: &transaction) {
                throw CodecError(reason)
            }
        }
        replica.didCommit(transaction.changes, at: state.tail.last?.position ?? state.applied)
        if let damage = replica.view.damage { throw CodecError(damage) }
        guard let record = replica.view.state.cluster else { return nil }
        self.init(of: record, log: log, logStart: record.trail.lastWrite(before: state.entries))
    }
}

extension LogEntry {
    /// Nil for an entry that the state machine does not see.
    fileprivate func command() throws(CodecError) -> [UInt8]? {
        guard kind == .normal, !payload.isEmpty else { return nil }
        guard let (envelope, body) = ProposalEnvelope.decode(payload) else {
            throw CodecError("entry \(index.rawValue) has an unknown format")
        }
        return envelope.kind == .command ? Array(body) : nil
    }
}

extension Trail {
    /// The marks that a restore has brought are of another log, so an index counts only together with its term.
    fileprivate func lastWrite(before entries: [LogEntry]) -> TrailPlace? {
        let first = entries.first?.index.rawValue ?? .max
        let isLogged = { (index: UInt64, term: UInt64) in
            index >= first && index - first < entries.count && entries[Int(index - first)].term.rawValue == term
        }
        guard let place = marks.lastIndex(where: { !isLogged($0.first, $0.term) }) else {
            guard dropped > 0, let oldest = marks.first else { return nil }
            return TrailPlace(mark: oldest.id, number: dropped &+ 1, index: oldest.first)
        }
        let mark = marks[place]
        let index = isLogged(mark.last, mark.term) && mark.first < first ? first - 1 : mark.last
        return TrailPlace(mark: mark.id, number: dropped &+ UInt64(place + 1), index: index)
    }
}

/// The rows of a snapshot in memory. Parts of stored bodies are empty, because they are large and apply reads none.
private struct CopiedRows: TableReader {
    /// In the order of their keys.
    private var rows: [TableRow] = []

    init(_ snapshot: (any SnapshotSource)?) throws(StorageError) {
        guard let snapshot else { return }
        var parser = SnapshotRowParser()
        for sequence in 0...snapshot.descriptor.lastChunk {
            for var row in try parser.feed(snapshot.chunk(sequence).bytes) {
                if row.key.first == RowKey.Kind.resourcePart.rawValue { row.value = [] }
                rows.append(row)
            }
        }
        try parser.finish(announced: snapshot.descriptor.totalRows)
    }

    func value(for key: [UInt8]) -> [UInt8]? {
        let place = partition(count: rows.count) { rows[$0].key.lexicographicallyPrecedes(key) }
        return place < rows.count && rows[place].key == key ? rows[place].value : nil
    }

    func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) -> [TableRow] {
        let first = partition(count: rows.count) { place in
            let key = rows[place].key
            return key.lexicographicallyPrecedes(prefix) || after?.lexicographicallyPrecedes(key) == false
        }
        return Array(rows[first...].prefix(limit).prefix { $0.key.starts(with: prefix) })
    }
}

/// The parts that the log's tail has written, and those from before.
private struct FinalBodies: StoredBodySource, Sendable {
    private var written: [[UInt8]: [UInt8]] = [:]
    private let earlier: SnapshotBodySource?

    init(_ changes: TableChanges, over earlier: SnapshotBodySource?) {
        self.earlier = earlier
        for write in changes.writes where write.key.first == RowKey.Kind.resourcePart.rawValue {
            written[write.key] = write.value
        }
    }

    func part(at rowKey: [UInt8]) throws(CodecError) -> [UInt8]? {
        if let part = written[rowKey] { return part }
        return try earlier?.part(at: rowKey)
    }
}

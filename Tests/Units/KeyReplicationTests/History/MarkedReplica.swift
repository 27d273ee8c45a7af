import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage
import Synchronization
import Testing

/// A replica at the feature level of marked histories, which keeps its log and the marks of its audit records.
final class MarkedReplica {
    private final class Observer: ChangeObserver {
        let changes = Mutex<[AppliedChange]>([])
        var compactionLimit: LogIndex { LogIndex(0) }

        func didApply(_ new: [AppliedChange], through index: LogIndex, featureLevel: UInt32) {
            changes.withLock { $0 += new }
        }
        func didLoad(at index: LogIndex, featureLevel: UInt32) {}
    }

    static let name = ReplicaFixture.name
    static let key = KeyID(high: 0, low: 1)
    static let secretID = SecretID(high: 7, low: 7)

    let rows = RestoreFixture.Rows()
    private let observer = Observer()
    private let replica: KeyReplica
    private(set) var log: [LogEntry] = []
    var term: UInt64 = 1
    /// Milliseconds since 1970. Each command takes a second.
    var time: Int64 = 1_000_000
    var principal = "spiffe://d/operator/ann"
    var hasIdempotencyKeys = true

    /// The key has this many versions, of which the last one is the primary.
    init(versions: UInt32 = 1, level: UInt32 = FeatureLevel.markedHistories) throws {
        replica = KeyReplica(observer: observer)
        for body in ReplicaFixture.bodies.prefix(7) + [.raiseFeatureLevel(level)] + ReplicaFixture.bodies[7...8] {
            try accept(body)
        }
        for _ in 1..<versions { try rotate() }
    }

    var view: KeyView { replica.view }
    var key: Key? { view.key(Self.key)?.key }
    var states: [KeyState]? { key?.versions.map(\.state) }
    var secret: Secret? {
        view.resource(ResourceID(secret: "kv/a", of: Self.name.tenant)).flatMap { Secret(body: $0.body) }
    }
    var lastMark: ChangeMark? { observer.changes.withLock { $0.last?.mark } }

    /// `request` is the idempotency key, which is otherwise a new one.
    @discardableResult
    func apply(_ body: KeyCommand.Body, request: UInt8? = nil) throws -> CommandOutcome {
        time += 1000
        let position = LogPosition(term: Term(term), index: LogIndex(UInt64(log.count + 1)))
        var header = CommandHeader(proposedAt: time, principal: principal)
        let key = request.map { [$0] } ?? Array("entry \(log.count)".utf8)
        if hasIdempotencyKeys { header.idempotency = Idempotency(key: key, requestDigest: [1]) }
        header.auditRecord = [1]
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        var transaction = TableTransaction(rows)
        let result = replica.apply(payload, at: position, to: &transaction)
        for write in transaction.changes.writes { rows.values[write.key] = write.value }
        replica.didCommit(transaction.changes, at: position)
        let envelope = ProposalEnvelope(kind: .command, replica: ReplicaID(node: 1), session: 1, sequence: 1)
        log.append(LogEntry(term: position.term, index: position.index, payload: envelope.encoded(body: payload)))
        return try #require(result.outcome as? CommandOutcome, "\(result)")
    }

    /// Returns the write as the mark of its record describes it.
    @discardableResult
    func accept(_ body: KeyCommand.Body, sourceLocation: SourceLocation = #_sourceLocation) throws -> LostWrite {
        try #require(try apply(body).refusal == nil, sourceLocation: sourceLocation)
        let mark = lastMark ?? .unwritten
        return LostWrite(at: mark.place, steps: mark.redo.steps, warning: mark.redo.narrows ? "at \(time)" : "")
    }

    func redo(of body: KeyCommand.Body, sourceLocation: SourceLocation = #_sourceLocation) throws -> Redo? {
        try accept(body, sourceLocation: sourceLocation)
        return lastMark?.redo
    }

    func rotate() throws {
        let before = try #require(key)
        try accept(.rotateKey(Self.name, expected: before.generation, wrapped: ReplicaFixture.wrap(.tenantKey(.first))))
        try accept(.activateVersion(Self.name, KeyVersionNumber(UInt32(before.versions.count + 1))))
    }

    /// Goes on in a history of its own. Another replica that was made alike has all the writes until now.
    func recover(then opening: Restoration.Opening = .init()) throws {
        term += 100
        try accept(.backup(.restoration(.close(RestoreFixture.origin(""), opening))))
    }

    func redo(_ writes: LostWrite...) throws { try accept(.backup(.history(.redo(writes)))) }

    func loggedWrites() throws -> [LostWrite] { try LoggedWrites.find(in: log, finalRows: TableTransaction(rows)) }

    // MARK: Commands

    static func change(_ change: LifecycleCommand.StateChange, of version: UInt32? = nil) -> KeyCommand.Body {
        .lifecycle(.changeState(name, version: version.map { KeyVersionNumber($0) }, change))
    }

    static func schedule(_ version: UInt32? = nil) -> KeyCommand.Body {
        change(.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true), of: version)
    }

    static func id(_ kind: String, _ path: String = "a") throws -> ResourceID {
        ResourceID(
            kind: try #require(ResourceCatalog.shipped.kind(named: kind)).number, tenant: name.tenant, name: path)
    }

    func put(_ id: ResourceID) -> KeyCommand.Body {
        .resources([.put(Resource(id, body: [1]), expectedGeneration: view.resource(id)?.generation ?? 0)])
    }

    func delete(_ id: ResourceID) -> KeyCommand.Body {
        .resources([.delete(id, expectedGeneration: view.resource(id)?.generation ?? 0)])
    }

    static func secret(_ change: SecretCommand.Change) -> KeyCommand.Body {
        .secret(SecretCommand(change, at: "kv/a", in: "kv", of: name.tenant, if: []))
    }

    func writeSecret() throws {
        let tag = try #require(view.tenant(Self.name.tenant)).keys[0].wrapTag
        let value = SecretCommand.Value(
            dataKey: dataKey(1), tenantKeyTag: tag, body: StoredBody(describing: [1]), bytes: [1])
        var update = SecretCommand.Update(secretID: Self.secretID)
        update.version = SecretCommand.NewVersion(id: SecretID(high: UInt64(time), low: 0), value: value)
        update.rights = .all
        try accept(Self.secret(.update(update)))
    }
}

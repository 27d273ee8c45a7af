import Bytes

/// A place in a node's log, as one placement sees it.
package struct AuditPosition: Hashable, Sendable {
    /// In the chain over all records of the node.
    package var head: AuditHead
    /// How many records up to there are the placement's.
    package var count: Int64 = 0
    /// A second chain over these alone, so that they can be verified without the others.
    package var digest = [UInt8](repeating: 0, count: 32)

    /// Before the placement's first record.
    package init(_ head: AuditHead) { self.head = head }

    package var sequence: Int64 { head.sequence }

    /// Takes in the next record of the placement.
    package mutating func add(_ record: [UInt8]) { record.withUnsafeBytes { add(borrowed: $0) } }

    /// As `add`, for bytes where they stand.
    package mutating func add(borrowed record: UnsafeRawBufferPointer) {
        count &+= 1
        AuditChain.advance(&digest, by: record)
    }

    fileprivate var text: String {
        "\(sequence):\(Hexadecimal.encode(head.hash)):\(count):\(Hexadecimal.encode(digest))"
    }

    fileprivate init?(text: String) {
        let parts = text.split(separator: ":").map(String.init)
        guard parts.count == 4, let sequence = Int64(parts[0]), let hash = Hexadecimal.decode(parts[1]),
            let count = Int64(parts[2]), let digest = Hexadecimal.decode(parts[3]),
            (0..<Int64.max).contains(sequence), (0...sequence).contains(count), hash.count == 32, digest.count == 32
        else { return nil }
        self.init(AuditHead(sequence: sequence, hash: hash))
        self.count = count
        self.digest = digest
    }
}

/// What a holder signs about its log and puts into the log of a placement: where it begins and how far it has come.
package struct HeadStatement: Hashable, Sendable {
    /// Of the record in which a node keeps a statement, as its effect.
    package static let action = "audit.head"
    /// Keeps these signatures apart from all others of a node's key.
    package static let purpose = "claviger audit head 1"

    package var placement: String
    package var node: String
    package var replica: UInt64
    /// The 16 bytes that all files of the log have.
    package var log: [UInt8]
    /// Counts the replica's statements from 1.
    package var number: UInt64 = 1
    /// Milliseconds since 1970.
    package var time: Int64 = 0
    /// The `link` of the statement before; empty in the first.
    package var previous: [UInt8] = []
    /// Where the statement before ended.
    package var after: Int64 = 0
    /// Records up to here were pruned, or were gone before the first statement.
    package var start: AuditPosition
    package var end: AuditPosition

    /// A first statement, about no record yet.
    package init(placement: String, node: String, replica: UInt64, log: [UInt8], start: AuditPosition) {
        self.placement = placement
        self.node = node
        self.replica = replica
        self.log = log
        self.start = start
        end = start
    }

    /// The one encoding: the text that is signed.
    package var text: String {
        "format=1 placement=\(placement) node=\(node) replica=\(replica) log=\(Hexadecimal.encode(log)) "
            + "number=\(number) time=\(time) previous=\(Hexadecimal.encode(previous)) after=\(after) "
            + "start=\(start.text) end=\(end.text)"
    }

    /// What the next statement names as `previous`, and the placement's state machine insists on.
    package var link: [UInt8] { AuditChain.hash(after: previous, Array(text.utf8)) }

    /// The statement that follows this one, as long as nothing has changed.
    package var successor: HeadStatement {
        var next = self
        next.number = number &+ 1
        next.previous = link
        next.after = end.sequence
        return next
    }

    /// Nil unless the text is exactly what `text` makes.
    package init?(text: String) {
        guard text.utf8.count <= 1024, text.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) else { return nil }
        let values = text.split(separator: " ").map { String($0.drop { $0 != "=" }.dropFirst()) }
        guard values.count == 11, let replica = UInt64(values[3]), let log = Hexadecimal.decode(values[4]),
            let number = UInt64(values[5]), let time = Int64(values[6]), let previous = Hexadecimal.decode(values[7]),
            let after = Int64(values[8]), let start = AuditPosition(text: values[9]),
            let end = AuditPosition(text: values[10]), start.sequence <= end.sequence
        else { return nil }
        self.init(placement: values[1], node: values[2], replica: replica, log: log, start: start)
        self.number = number
        self.time = time
        self.previous = previous
        self.after = after
        self.end = end
        guard self.text == text else { return nil }
    }

    /// The statement that a record keeps; nil for other records.
    package init?(keptIn stored: StoredRecord) {
        guard stored.subject?.action == Self.action, case .node(.head(let statement))? = stored.record?.effect else {
            return nil
        }
        self = statement
    }
}

import Audit
import KeyModel
import ServiceCore

/// Carries the positions of placements forward over the log, all in one pass, and checks the chain on the way.
struct AuditScan: Sendable {
    struct Progress: Sendable {
        var position: AuditPosition
        /// The time of the first record that was passed and wants a head, in milliseconds since 1970.
        var waitingSince: Int64?
        /// Why the log does not go on from the position.
        var fault: String?
    }

    var placements: [String: Progress] = [:]

    /// Rows in one read, for which other readers wait.
    private static let pageRows: Int64 = 8000

    /// The placements that are still on their way to where another one stands.
    var lagging: Set<String> {
        let sound = placements.filter { $1.fault == nil }
        let foremost = sound.values.map(\.position.sequence).max()
        return Set(sound.filter { $1.position.sequence != foremost }.keys)
    }

    /// Goes on up to a record that is durable. After `deadline` only the foremost placements do.
    mutating func advance(
        through last: Int64, in archive: AuditArchive, until deadline: ContinuousClock.Instant? = nil
    ) async throws(KMSError) {
        while true {
            let sound = placements.values.filter { $0.fault == nil }.map(\.position.sequence)
            let isLate = deadline.map { $0 <= .now } ?? false
            guard let from = isLate ? sound.max() : sound.min(), from < last else { return }
            guard !Task.isCancelled else { throw KMSError(.deadlineExceeded, "the audit log was not read in time") }
            // Those that are behind catch up with the next one first.
            let end = min(last, from + Self.pageRows, sound.filter { $0 > from }.min() ?? .max)
            self = try await archive.perform { [self] in try passing(from: from, to: end, in: $0) }
        }
    }

    /// Reads the rows from the disk, so that no head is signed over records that the files no longer have.
    private func passing(from: Int64, to end: Int64, in archive: AuditArchive) throws -> AuditScan {
        let names = placements.filter { $1.fault == nil && $1.position.sequence == from }.map(\.key)
        var moved = names.compactMap { placements[$0] }
        // Only a damaged log has placements that disagree about the chain at one record.
        var chains = Set(moved.map(\.position.head)).map(ChainCheck.init)
        var owners = RecordOwners(moving: names, among: placements.keys)
        let headAction = Array(HeadStatement.action.utf8)
        try archive.visitRows(after: from, through: end) { row in
            for index in chains.indices { chains[index].take(row) }
            guard let (action, placement) = RecordLayout.subject(of: row.record),
                let owner = owners.owner(of: UnsafeRawBufferPointer(rebasing: row.record[placement]))
            else { return }
            if owner.isNamed { moved[owner.index].position.add(borrowed: row.record) }
            // A head that asked for the next one would keep an idle node writing.
            if moved[owner.index].waitingSince == nil, !row.record[action].elementsEqual(headAction) {
                let record = StoredRecord(sequence: row.sequence, bytes: Array(row.record)).record
                moved[owner.index].waitingSince = (record?.time ?? 0) / 1_000_000
            }
        }
        var result = self
        for chain in chains {
            for (name, var progress) in zip(names, moved) where progress.position.head == chain.start {
                if let fault = chain.fault(expecting: end) {
                    result.placements[name]?.fault = fault
                    continue
                }
                progress.position.head = chain.head
                result.placements[name] = progress
            }
        }
        return result
    }
}

/// Follows the chain over rows, from one place on.
private struct ChainCheck {
    let start: AuditHead
    private(set) var head: AuditHead
    private var isBroken = false

    init(_ start: AuditHead) {
        self.start = start
        head = start
    }

    mutating func take(_ row: BorrowedRow) {
        guard !isBroken, row.sequence == head.sequence + 1 else { return }
        head.sequence = row.sequence
        AuditChain.advance(&head.hash, by: row.record)
        isBroken = !head.hash.elementsEqual(row.hash)
    }

    func fault(expecting end: Int64) -> String? {
        if isBroken { return "record \(head.sequence) does not continue the chain" }
        return head.sequence == end ? nil : "record \(head.sequence + 1) is missing"
    }
}

/// Tells which of the placements that move on in a pass covers a record with its heads.
private struct RecordOwners {
    /// `isNamed` unless the record is of no placement of this node: the heads of the first cover those.
    typealias Owner = (index: Int, isNamed: Bool)

    private let indices: [String: Int]
    private let known: Set<String>
    private let first: Int?
    /// Records of one placement mostly follow each other.
    private var last: (name: [UInt8], owner: Owner?)?

    init(moving: [String], among all: some Sequence<String>) {
        let indices = Dictionary(uniqueKeysWithValues: zip(moving, moving.indices))
        self.indices = indices
        known = Set(all)
        first = known.min().flatMap { indices[$0] }
    }

    /// Nil where the owner stands elsewhere in the log.
    mutating func owner(of placement: UnsafeRawBufferPointer) -> Owner? {
        if let last, last.name.elementsEqual(placement) { return last.owner }
        let name = String(decoding: placement, as: UTF8.self)
        let owner: Owner? = known.contains(name) ? indices[name].map { ($0, true) } : first.map { ($0, false) }
        last = (Array(placement), owner)
        return owner
    }
}

/// What the heads of one placement prove of the log of one node.
package struct HeadVerdict: Hashable, Sendable, Encodable {
    package var node: String
    package var placement: String
    /// Records up to this number are pruned, by the word of a signed head.
    package var prunedThrough: Int64 = 0
    /// In a pruned log, the time of the first record that is left, in RFC 3339. No record before it is there.
    package var prunedBefore: String?
    /// The number of the last record under a head that fits.
    package var provenThrough: Int64 = 0
    /// Records of the placement that are proven, and those that follow the last head.
    package var proven: Int64 = 0
    package var unproven: Int64 = 0
    /// The first thing that is wrong.
    package var fault: String?
    /// What was not examined.
    package var notes: [String] = []

    package init(node: String, placement: String, unproven: Int64 = 0, fault: String? = nil, notes: [String] = []) {
        self.node = node
        self.placement = placement
        self.unproven = unproven
        self.fault = fault
        self.notes = notes
    }
}

/// Checks records against the heads that one node signed for one placement. The statements that lie before those heads
/// stand in the log after the records that they cover, so all records are surveyed first and then checked.
struct HeadCheck {
    private(set) var verdict: HeadVerdict
    private let heads: [HeadStatement]
    /// Whether the records are all of the node's, with their hashes, or only the placement's.
    private let isWholeLog: Bool
    private var kept: [[UInt8]: HeadStatement] = [:]
    private(set) var first: Int64?
    /// Where the records have led, and where they fitted a head last.
    private var position, fitted: AuditPosition
    /// The next one last.
    private var checkpoints: [AuditPosition] = []
    private var missingHead: String?

    /// `newest` is among the `heads`, whose signatures are valid.
    init(_ heads: [HeadStatement], newest: HeadStatement, isWholeLog: Bool) {
        verdict = HeadVerdict(node: newest.node, placement: newest.placement)
        self.heads = heads.filter { $0.log == newest.log }
        self.isWholeLog = isWholeLog
        position = newest.start
        fitted = newest.start
        for head in heads { kept[head.link] = head }
        for head in heads where head.log != newest.log {
            if head.replica == newest.replica {
                fail("the log was replaced: head \(head.number) belongs to another log")
            }
            verdict.notes.append("an earlier disk had another log, with \(head.end.count) records: not examined")
        }
    }

    mutating func survey(_ stored: StoredRecord) {
        first = min(first ?? .max, stored.sequence)
        if let head = HeadStatement(keptIn: stored), head.placement == verdict.placement { kept[head.link] = head }
    }

    /// Follows the links back from each signed head, and picks the last beginning before the first record.
    mutating func endSurvey() {
        var chain = [HeadStatement]()
        var seen = Set<[UInt8]>()
        var loose = [HeadStatement]()
        for signed in heads {
            var next: HeadStatement? = signed
            while let head = next, seen.insert(head.link).inserted {
                chain.append(head)
                next = kept[head.previous]
                if next == nil, !head.previous.isEmpty { loose.append(head) }
            }
        }
        kept = [:]
        let starts = Set(chain.map(\.start))
        guard let start = starts.filter({ $0.sequence < first ?? .max }).max(by: { $0.sequence < $1.sequence }) else {
            return fail("record \(first ?? 0) precedes every start of the log that the heads name")
        }
        position = start
        fitted = start
        verdict.prunedThrough = start.sequence
        verdict.provenThrough = start.sequence
        checkpoints = (chain.map(\.end) + starts).filter { $0.sequence >= start.sequence }
            .sorted { $0.sequence > $1.sequence }
        missingHead = loose.first { $0.after > start.sequence || start.sequence == 0 }.map {
            "the head before head \(String($0.number)) is not in the log: the log was forked, or that record was "
                + "removed"
        }
    }

    mutating func check(_ stored: StoredRecord) {
        guard verdict.fault == nil else { return }
        guard stored.sequence > position.sequence else {
            return fail(
                "record \(stored.sequence) follows record \(position.sequence): records were exchanged or repeated")
        }
        if isWholeLog, stored.sequence != position.sequence + 1 {
            return fail("records \(position.sequence + 1) to \(stored.sequence - 1) are missing, and were not pruned")
        }
        passCheckpoints(through: stored.sequence - 1)
        if isWholeLog {
            guard stored.record != nil, stored.hash == AuditChain.hash(after: position.head.hash, stored.bytes) else {
                return fail("record \(stored.sequence) was changed or exchanged: the hash chain does not match")
            }
        }
        if verdict.prunedThrough > 0, verdict.prunedBefore == nil, let record = stored.record {
            verdict.prunedBefore = ExportedRecord(log: verdict.node, sequence: stored.sequence, record: record).time
        }
        position.head = AuditHead(sequence: stored.sequence, hash: stored.hash)
        if stored.subject?.placement == verdict.placement { position.add(stored.bytes) }
    }

    mutating func finish() {
        passCheckpoints(through: position.sequence)
        if let last = checkpoints.first, isWholeLog || position.count < last.count {
            fail("the log is truncated: the records end at \(position.sequence), but a head is at \(last.sequence)")
        }
        passCheckpoints(through: .max)
        if let missingHead { fail(missingHead) }
        if verdict.fault == nil { verdict.unproven = position.count - fitted.count }
    }

    private mutating func passCheckpoints(through sequence: Int64) {
        while verdict.fault == nil, let signed = checkpoints.last, signed.sequence <= sequence {
            checkpoints.removeLast()
            let range = "from \(fitted.sequence + 1) to \(signed.sequence)"
            guard position.count == signed.count else {
                return fail(
                    "records \(range) were removed or added: \(position.count &- fitted.count) are present, but "
                        + "\(signed.count - fitted.count) were signed")
            }
            guard position.digest == signed.digest, !isWholeLog || position.head == signed.head else {
                return fail("records \(range) are not those that were signed: they were changed, or belong to a fork")
            }
            verdict.proven += signed.count - fitted.count
            fitted = signed
            verdict.provenThrough = signed.sequence
        }
    }

    private mutating func fail(_ fault: String) {
        if verdict.fault == nil { verdict.fault = fault }
    }
}

/// Proves records by public keys and signed heads alone. Give all records to `survey`, call `endSurvey`, give them to
/// `check` again, and ask for the verdicts.
package struct HeadVerifier {
    private struct Stream: Hashable, Comparable {
        var node: String
        var placement: String

        static func < (a: Stream, b: Stream) -> Bool { (a.placement, a.node) < (b.placement, b.node) }
    }

    private var checks: [Stream: HeadCheck] = [:]
    private var formerHolders: Set<Stream> = []
    private var withoutHead: [Stream: Int64] = [:]
    private let node, placement: String?
    private let isWholeLog: Bool
    /// How many records were of another node or placement than the one that counts.
    package private(set) var leftOut = 0

    /// Throws where a head is not signed by its key.
    /// - Parameters:
    ///   - node: the only node whose heads and records count.
    ///   - placement: the only placement whose records count, unless they are a whole log.
    ///   - isWholeLog: whether the records are all of that node's, with their hashes.
    package init(
        heads: [SignedHead], keys: [HeadKey], node: String?, placement: String? = nil, isWholeLog: Bool = false
    ) throws(EvidenceError) {
        self.node = node
        self.placement = placement
        self.isWholeLog = isWholeLog
        var streams: [Stream: [(head: HeadStatement, isHolder: Bool)]] = [:]
        for signed in heads {
            if let node, let named = HeadStatement(text: signed.statement), named.node != node { continue }
            let head = try signed.verified(by: keys)
            streams[Stream(node: head.node, placement: head.placement), default: []].append((head, signed.isHolder))
        }
        guard !streams.isEmpty else {
            throw EvidenceError("there is no head" + (node.map { " of node \(PrintableText.escaped($0))" } ?? ""))
        }
        for (stream, found) in streams {
            let all = found.map(\.head)
            guard let newest = all.max(by: { ($0.replica, $0.number) < ($1.replica, $1.number) }) else { continue }
            checks[stream] = HeadCheck(all, newest: newest, isWholeLog: isWholeLog)
            if !found.contains(where: { $0.head == newest && $0.isHolder }) { formerHolders.insert(stream) }
        }
    }

    /// The first pass. Of each log and placement it needs the first record and those of heads.
    package mutating func survey(_ stored: StoredRecord, of log: String) {
        for stream in streams(for: stored, of: log) { checks[stream]?.survey(stored) }
    }

    /// Ends the first pass.
    package mutating func endSurvey() {
        for stream in Array(checks.keys) { checks[stream]?.endSurvey() }
    }

    /// The second pass.
    package mutating func check(_ stored: StoredRecord, of log: String) {
        let streams = streams(for: stored, of: log)
        if streams.isEmpty { leftOut += 1 }
        for stream in streams where checks[stream]?.check(stored) == nil {
            withoutHead[stream, default: 0] += 1
        }
    }

    /// One for each node and placement that has heads or records.
    package func verdicts() -> [HeadVerdict] {
        let checked = checks.sorted { $0.key < $1.key }.map { stream, check in
            var check = check
            if check.first == nil, node == nil, formerHolders.contains(stream) {
                let note = "a former holder, whose records are on its disk only: not examined"
                return HeadVerdict(node: stream.node, placement: stream.placement, notes: [note])
            }
            check.finish()
            return check.verdict
        }
        return checked
            + withoutHead.sorted { $0.key < $1.key }.map { stream, count in
                var verdict = HeadVerdict(node: stream.node, placement: stream.placement, unproven: count)
                if stream.placement.isEmpty {
                    verdict.notes = [
                        "records without a placement can be verified only in the node's directory: not examined"
                    ]
                } else {
                    verdict.fault = "there is no head for these records"
                }
                return verdict
            }
    }

    /// Both passes over an export in JSON lines.
    package mutating func read(export path: String) throws {
        var isPartial = false
        try ExportFile.read(path) { entry in
            survey(entry.stored, of: entry.log)
            if entry.isPartial, !streams(for: entry.stored, of: entry.log).isEmpty { isPartial = true }
        }
        guard !isPartial else {
            throw EvidenceError(
                "\(path) is marked as a partial export, and heads prove only complete ones: nothing was examined; "
                    + "export as a caller who has readAudit for every tenant and key")
        }
        endSurvey()
        try ExportFile.read(path) { check($0.stored, of: $0.log) }
    }

    /// Both passes over the files of a node.
    package mutating func read(_ directory: LogDirectory) throws {
        try directory.read { survey($0, of: directory.node) }
        endSurvey()
        try directory.read { check($0, of: directory.node) }
    }

    private func streams(for stored: StoredRecord, of log: String) -> [Stream] {
        guard node == nil || node == log else { return [] }
        if isWholeLog { return Array(checks.keys) }
        let named = stored.subject?.placement ?? ""
        return placement == nil || placement == named ? [Stream(node: log, placement: named)] : []
    }
}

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
    private let node: String?
    private let isWholeLog: Bool

    /// Throws where a head is not signed by its key.
    /// - Parameters:
    ///   - node: the only node whose heads and records count.
    ///   - isWholeLog: whether the records are all of that node's, with their hashes.
    package init(heads: [SignedHead], keys: [HeadKey], node: String?, isWholeLog: Bool = false) throws(EvidenceError) {
        (self.node, self.isWholeLog) = (node, isWholeLog)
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
        for stream in streams(for: stored, of: log) where checks[stream]?.check(stored) == nil {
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
            + withoutHead.sorted { $0.key < $1.key }.map {
                HeadVerdict(node: $0.node, placement: $0.placement, unproven: $1, notes: ["there is no head for these"])
            }
    }

    /// Both passes over an export in JSON lines.
    package mutating func read(export path: String) throws {
        try ExportFile.read(path) { survey($0.stored, of: $0.log) }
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
        return isWholeLog ? Array(checks.keys) : [Stream(node: log, placement: stored.subject?.placement ?? "")]
    }
}

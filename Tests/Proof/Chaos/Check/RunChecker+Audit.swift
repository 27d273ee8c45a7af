import FederationHarness

/// Compares nodes' replies with the rows of their audit records: they must be one to one.
///
/// An attempt without an answer may have a row or none. Several calls of a Kubernetes plugin may share one request to a
/// node, so of its rows only the call must exist. Other holders have a copy of the row of a change, which must name the
/// node that was asked.
extension RunChecker {
    /// Codes that a node returns after it wrote the row. Others may come from the client or from before the service.
    private static let recorded: Set<String> = [
        "ciphertextRejected", "permissionDenied", "sovereigntyViolation", "keyNotFound", "alreadyExists",
        "invalidKeyState", "generationConflict", "quotaExceeded", "noLeader", "sealed", "stale",
    ]

    /// - Parameter record: with all calls, also those that a restore undid.
    mutating func checkAudit(of record: RunRecord) {
        guard record.scenario.subject == .claviger else { return }
        let known = record.auditRows.filter { row in
            !record.unreadableAudits.contains(row.node) && Self.call(of: row.requestID) != nil
        }
        let rows = Dictionary(grouping: known, by: \.requestID)
        let calls = Dictionary(record.calls.map { ($0.number, $0) }, uniquingKeysWith: { first, _ in first })
        for (attempt, rows) in rows.sorted(by: { $0.key < $1.key }) {
            check(rows, of: attempt, Self.call(of: attempt).flatMap { calls[$0] })
        }
        for call in record.calls where call.load != .kubernetes { checkReply(call, rows) }
    }

    /// The number of the call in `cCALL.ATTEMPT`, the harness's request ids; nil for other ids.
    private static func call(of id: String) -> Int? {
        let numbers = id.dropFirst().split(separator: ".", omittingEmptySubsequences: false)
        guard id.first == "c", numbers.count == 2,
            numbers.allSatisfy({ $0.allSatisfy(\.isWholeNumber) && Int($0) != nil })
        else { return nil }
        return Int(numbers[0])
    }

    /// Checks the rows of one attempt. `call` is the one that its id names.
    private mutating func check(_ rows: [RunRecord.AuditRow], of attempt: String, _ call: RecordedCall?) {
        guard let call else { return report(.auditForeign, "\(rows[0].words) belongs to no call") }
        guard call.load != .kubernetes else {
            if call.isCrypto { return }
            return report(.auditForeign, "\(rows[0].words) belongs to no call of a plugin", call.number)
        }
        // A change may take several entries, as a rotation does; each has one row in each log.
        let places = rows.map { row in row.entry.map { "\($0) at \(row.node)" } }
        if Set(places).count < rows.count {
            let words = rows.map(\.words).joined(separator: "; ")
            report(.auditDoubled, "\(call.words) has more than one row for an attempt: \(words)", call.number)
        }
        // Without an outcome it is unknown whom the client asked.
        guard call.outcome != nil else { return }
        let sent = call.attempts.first { $0.id == attempt }
        for row in rows where sent?.node != "" && sent?.node != row.servedBy ?? row.node {
            let problem = sent.map { "was sent to \($0.node)" } ?? "was never sent"
            report(.auditForeign, "\(row.words), but that attempt of \(call.words) \(problem)", call.number)
        }
    }

    private mutating func checkReply(_ call: RecordedCall, _ rows: [String: [RunRecord.AuditRow]]) {
        let reply: String
        switch call.outcome {
        case .done: reply = "ok"
        case .refused(let code) where Self.recorded.contains(code): reply = code
        case .refused, .unknown, nil: return
        }
        guard let node = call.node, !record.unreadableAudits.contains(node) else { return }
        // Of several attempts at one node the last one was answered.
        guard let attempt = call.attempts.last(where: { $0.node == node }) ?? call.attempts.last(where: \.node.isEmpty)
        else { return report(.auditMissing, "\(node) answered \(call.words), which it was never asked", call.number) }
        let own = (rows[attempt.id] ?? []).filter { $0.node == node }
        if own.contains(where: { $0.outcome == reply }) { return }
        let problem = own.first.map { "its row says \($0.outcome)" } ?? "there is no row of its attempt \(attempt.id)"
        report(.auditMissing, "\(node) answered \(call.words) with \(reply), but \(problem)", call.number)
    }
}

extension RunRecord.AuditRow {
    fileprivate var words: String { "row \(requestID) of \(node) (\(action) \(keyName): \(outcome))" }
}

import Audit
import Dispatch
import KeyModel

extension AuditArchive {
    private static let queue = DispatchQueue(label: "audit-reader", qos: .utility)

    /// Runs a short read on a thread that may block. One at a time, so that readers take one core at most from calls.
    func perform<Value: Sendable>(
        _ body: @escaping @Sendable (AuditArchive) throws -> Value
    ) async throws(KMSError) -> Value {
        let result = await withCheckedContinuation { continuation in
            Self.queue.async { continuation.resume(returning: Result { try body(self) }) }
        }
        do {
            return try result.get()
        } catch let error as KMSError {
            throw error
        } catch {
            throw KMSError(.internalError, "the audit files cannot be read", cause: error)
        }
    }
}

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

    /// Whether the placement is still on its way to where another one stands.
    func isBehind(_ name: String) -> Bool {
        guard let own = placements[name], own.fault == nil else { return false }
        return placements.values.contains { $0.fault == nil && $0.position.sequence > own.position.sequence }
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
            let end = min(last, from + 2000, sound.filter { $0 > from }.min() ?? .max)
            self = try await archive.perform { [self] in
                passing(try $0.rows(after: from, through: end, limit: 2000), from: from, to: end)
            }
        }
    }

    private func passing(_ rows: [StoredRecord], from: Int64, to end: Int64) -> AuditScan {
        var moved = placements.filter { $1.fault == nil && $1.position.sequence == from }
        let fits = Dictionary(Set(moved.values.map(\.position.head)).map { ($0, Self.fault(in: rows, $0, end)) }) { $1 }
        // Records that no placement of this node owns are covered by the heads of the first.
        let fallback = placements.keys.min() ?? ""
        for row in rows {
            guard let (action, placement) = row.subject else { continue }
            moved[placement]?.position.add(row.bytes)
            let owner = placements[placement] == nil ? fallback : placement
            // A head that asked for the next one would keep an idle node writing.
            if action != HeadStatement.action, let progress = moved[owner], progress.waitingSince == nil {
                moved[owner]?.waitingSince = (row.record?.time ?? 0) / 1_000_000
            }
        }
        var result = self
        for (name, var progress) in moved {
            if let fault = fits[progress.position.head] ?? nil {
                result.placements[name]?.fault = fault
                continue
            }
            progress.position.head = AuditHead(sequence: end, hash: rows.last?.hash ?? [])
            result.placements[name] = progress
        }
        return result
    }

    private static func fault(in rows: [StoredRecord], _ start: AuditHead, _ end: Int64) -> String? {
        var head = start
        for row in rows where row.sequence == head.sequence + 1 {
            guard row.hash == AuditChain.hash(after: head.hash, row.bytes) else {
                return "record \(row.sequence) does not continue the chain"
            }
            head = AuditHead(sequence: row.sequence, hash: row.hash)
        }
        return head.sequence == end ? nil : "record \(head.sequence + 1) is missing"
    }
}

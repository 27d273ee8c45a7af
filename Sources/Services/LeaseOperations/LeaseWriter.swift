import Audit
import KeyModel
import ServiceCore

/// Edits any number of leases of one tenant. Each log entry has its own audit record, which lists its leases.
struct LeaseWriter: Sendable {
    /// Decides about one lease as it is now. It may run several times, and nil leaves the lease alone.
    typealias Decision = @Sendable (AccountLease, inout ResourceTransaction) throws(KMSError) -> LeaseEdit?

    private static let entriesAtOnce = 16
    /// What a record's effect has for notes, after its summary and before the mark of a cut.
    private static let bytesForNotes = AuditRecordCodec.textLimit - 128
    /// The note on a deletion without its path.
    private static let deletionBytes = "; delete pending-lease  at generation \(UInt64.max)".utf8.count

    private let table: LeaseTable
    private let action: Action
    private let context: RequestContext
    private let rules: [String]
    private let subject: String

    /// Writes for a call that was allowed.
    init(_ table: LeaseTable, for call: Call) throws(KMSError) {
        guard call.isAllowed else { throw KMSError.unauthorizedCall }
        self.table = table
        action = call.action
        context = call.context
        rules = call.record.rules
        subject = call.record.keyName
    }

    /// Writes without a caller, for at most `time`.
    init(own table: LeaseTable, within time: Duration) {
        var context = table.core.ownContext
        context.deadline = ContinuousClock.now + time
        self.table = table
        self.context = context
        action = .revokeLease
        rules = ["lease"]
        subject = ""
    }

    /// Returns how many leases were changed, and whether all were looked at. No further entries begin after `end`.
    /// `outcome` says in the records what became of the leases.
    @discardableResult
    func edit(
        _ ids: [LeaseID], outcome: ResourceSummary.LeaseOutcome, until end: ContinuousClock.Instant? = nil,
        decide: @escaping Decision
    ) async throws(KMSError) -> (count: Int, isComplete: Bool) {
        var count = 0
        var rest = ids[...]
        let size = entrySize(for: ids)
        while !rest.isEmpty {
            let wave = Array(rest.prefix(Self.entriesAtOnce * size))
            rest = rest.dropFirst(wave.count)
            let results = await write(wave, inEntriesOf: size, outcome: outcome, decide: decide)
            for result in results { count += try result.get() }
            if let end, end <= ContinuousClock.now { break }
        }
        return (count, rest.isEmpty)
    }

    /// Ends the leases that have not ended yet.
    @discardableResult
    func end(_ ids: [LeaseID], because cause: AccountLease.Cause, until end: ContinuousClock.Instant? = nil)
        async throws(KMSError) -> (count: Int, isComplete: Bool)
    {
        let core = table.core
        return try await edit(ids, outcome: .ended(cause), until: end) { lease, _ in
            LeaseEdit.ending(lease, because: cause, now: core.wallClock())
        }
    }

    /// A redo reads only the start of a long record, so the deletions of all leases of an entry must fit there.
    private func entrySize(for ids: [LeaseID]) -> Int {
        let longestID = ids.map { $0.description.utf8.count }.max() ?? 0
        let noteBytes = Self.deletionBytes + table.tenant.rawValue.utf8.count + 1 + longestID
        return min(LeaseLimits.leasesInEntry, max(1, Self.bytesForNotes / noteBytes))
    }

    private func write(
        _ ids: [LeaseID], inEntriesOf size: Int, outcome: ResourceSummary.LeaseOutcome, decide: @escaping Decision
    ) async
        -> [Result<Int, KMSError>]
    {
        await withTaskGroup(of: Result<Int, KMSError>.self) { group in
            for start in stride(from: 0, to: ids.count, by: size) {
                let batch = Array(ids[start...].prefix(size))
                group.addTask { await writeEntry(batch, outcome: outcome, decide: decide) }
            }
            var results: [Result<Int, KMSError>] = []
            for await result in group { results.append(result) }
            return results
        }
    }

    private func writeEntry(_ ids: [LeaseID], outcome: ResourceSummary.LeaseOutcome, decide: Decision) async -> Result<
        Int, KMSError
    > {
        do throws(KMSError) {
            let count: Int = try await table.core.serve(action, in: context) { call in
                call.allow(at: table.runtime, by: rules)
                call.record.tenant = table.tenant.rawValue
                call.record.keyName = subject
                var count = 0
                try await table.resources.write(request: "edit leases", idempotencyKey: [], call: &call) {
                    transaction, _ in
                    count = try stage(ids, in: &transaction, decide: decide)
                    transaction.summary = .leases(count: count, outcome)
                }
                if count == 0 { call.omitRecord() }
                return count
            }
            return .success(count)
        } catch {
            return .failure(error)
        }
    }

    private func stage(_ ids: [LeaseID], in transaction: inout ResourceTransaction, decide: Decision) throws(KMSError)
        -> Int
    {
        var count = 0
        for id in ids {
            let lease = try AccountLease.find(id, of: table.tenant) { transaction.resource($0) }
            guard let lease, let edit = try decide(lease, &transaction) else { continue }
            transaction.stage(edit)
            count += 1
        }
        return count
    }
}

extension ResourceTransaction {
    mutating func stage(_ edit: LeaseEdit) {
        for write in edit.writes { set(write.id, toBody: write.body) }
    }
}

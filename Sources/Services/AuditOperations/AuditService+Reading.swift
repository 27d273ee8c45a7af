package import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization

/// Which records of a node's log a caller asks for.
package struct AuditQuery: Hashable, Sendable {
    /// The placement whose records are read. An empty name selects the records that belong to none.
    package var placement = ""
    package var after: Int64 = 0
    /// The number of the last record to read, or zero for the end of the log.
    package var through: Int64 = 0
    package var newestFirst = false
    /// The maximum number of records, or zero for a full page.
    package var limit = 0
    package var filter = AuditFilter()
    /// The jurisdictions of the export's destination, as the caller declares them.
    package var jurisdictions: [String] = []
    /// Whether the caller says that it sees the mark on a partial answer.
    package var acceptsPartial = false

    package init() {}

    /// Only an export names the jurisdictions of a destination.
    var isExport: Bool { !jurisdictions.isEmpty }
}

/// One answer to a query.
package struct AuditPage: Sendable {
    package var records: [StoredRecord] = []
    /// The next page's `after`, or from newest to oldest its `through`.
    package var next: Int64
    package var hasMore = false
    /// Whether policies may hide records from the caller that meet the query.
    package var isPartial = false
    /// If the log has lost its beginning, the time of `first` in milliseconds since 1970. Zero if it is not known.
    package var firstTime: Int64 = 0
    /// Records after `first` that this read has found to be in no file.
    package var missing: [ClosedRange<Int64>] = []
    package var recordsTraces = false
    package let log: [UInt8]
    /// The ends of the whole log.
    package let first: Int64
    package let last: Int64
}

extension AuditService {
    /// What a caller is given of the records that a query asks for.
    private struct ReadAccess {
        /// Which records the caller is shown; nil for all.
        var visible: AuditVisibility?
        /// What becomes of an answer that may be less than the query asks for; nil for any other.
        var partial: PartialAnswer.Outcome?
    }

    /// Gives out records of one placement, by the policies as this node has them: an outage is when they are needed.
    ///
    /// Every read is recorded, but for one that goes on where the caller's last one ended and finds nothing except
    /// records of reads and heads. Otherwise whoever follows the log would keep it growing.
    package func read(_ query: AuditQuery, in context: RequestContext) async throws(KMSError) -> AuditPage {
        let page = try await core.serve(.readAudit, in: context) { call in
            let access = try await admit(query, call: &call)
            try query.filter.check()
            if query.isExport { notePartialExport(with: access, of: query.placement, by: context.principal) }
            if access.partial == .refused { throw core.refusePartialAnswer(call: &call) }
            let last = core.audit.statistics.sequence
            var page = try await archive.perform { [index] in
                try $0.page(for: query, last: last, visible: access.visible, by: index)
            }
            page.isPartial = access.partial != nil
            page.recordsTraces = core.directory.featureLevel >= FeatureLevel.traces
            // An export of a part says nothing about whether the placement's records are kept elsewhere.
            if !page.isPartial { noteExport(of: page, for: query, by: context.principal) }
            let ownActions = [Action.readAudit.rawValue, HeadStatement.action]
            let isIdle = page.records.allSatisfy { ownActions.contains($0.subject?.action ?? "") }
            if isIdle, continuations.withLock({ $0.contains(query, of: context.principal) }) { call.omitRecord() }
            call.record.effect = Self.effect(of: page, for: query)
            call.record.bytesOut = UInt64(page.records.reduce(0) { $0 + $1.bytes.count })
            return page
        }
        continuations.withLock { $0.note(page, for: query, of: context.principal) }
        return page
    }

    private func noteExport(of page: AuditPage, for query: AuditQuery, by principal: String) {
        let waited = page.records.first?.record.map { core.wallClock() * 1_000_000 &- $0.time } ?? 0
        exports.note(
            query, by: principal, hasRecords: !page.records.isEmpty, waited: UInt64(clamping: waited),
            hasMore: page.hasMore)
    }

    /// An export of one visible tenant is complete, but does not show that the caller's other exports are.
    private func notePartialExport(with access: ReadAccess, of placement: String, by principal: String) {
        if let outcome = access.partial {
            partialExports.note(outcome, of: placement, by: principal)
        } else if access.visible == nil {
            partialExports.forget(principal, in: placement)
        }
    }

    private func admit(_ query: AuditQuery, call: inout Call) async throws(KMSError) -> ReadAccess {
        let context = call.context
        guard query.after >= 0, query.through >= 0 else {
            throw KMSError(.invalidRequest, "a record number cannot be negative")
        }
        guard !query.placement.isEmpty else {
            try await core.admitToFederation(call: &call)
            return ReadAccess()
        }
        let name = try PlacementName(query.placement)
        let runtime = try await core.enter(.placement(name), call: &call)
        guard let placement = runtime.view.placement?.placement, runtime.view.damage == nil else {
            throw KMSError(.stale, "node \(core.node) cannot confirm the policies of placement \(name) now")
        }
        let targets = Self.targets(tenants: query.filter.tenants, keys: query.filter.keyNames, at: runtime)
        for target in targets {
            call.record.decision = .deny
            try core.authorize(target, call: &call)
        }
        guard query.jurisdictions.allSatisfy(placement.allowedJurisdictions.contains) else {
            call.record.decision = .deny
            call.record.effect = .read(.auditRecordsRefused(jurisdictions: query.jurisdictions))
            let allowed = placement.allowedJurisdictions.joined(separator: ", ")
            throw KMSError(.sovereigntyViolation, "records of placement \(name) must stay under \(allowed)")
        }
        let visibility = core.access.visibility(of: runtime, by: .readAudit, in: context)
        if visibility.isComplete { return ReadAccess() }
        var access = ReadAccess(visible: AuditVisibility(visibility: visibility, view: runtime.view))
        let isPartial = targets.contains {
            core.access.isPartial(.readAudit, on: $0, at: runtime, in: context)
        }
        if isPartial {
            access.partial = core.outcomeOfPartialAnswer(
                isAccepted: query.acceptsPartial, isExport: query.isExport, showing: visibility, at: runtime)
        }
        return access
    }

    /// The keys or tenants that the conditions of a query name, or else the placement.
    private static func targets(tenants: [String], keys: [String], at runtime: PlacementRuntime) -> [AccessTarget] {
        let targets = tenants.compactMap { try? TenantName($0) }.flatMap { tenant -> [AccessTarget] in
            let names = keys.compactMap { try? KeyName(placement: runtime.name, tenant: tenant, key: $0) }
            return names.isEmpty
                ? [AccessTarget(placement: runtime.name, tenant: tenant)] : names.map { runtime.view.target($0) }
        }
        return targets.isEmpty ? [AccessTarget(placement: runtime.name)] : targets
    }

    private static func effect(of page: AuditPage, for query: AuditQuery) -> AuditEffect {
        let numbers = page.records.map(\.sequence)
        let sequences = numbers.min().map { first in first...(numbers.max() ?? first) }
        return .read(
            .auditRecords(
                count: numbers.count, sequences: sequences, jurisdictions: query.jurisdictions,
                isPartial: page.isPartial))
    }
}

extension AuditArchive {
    /// The most records of a page. A read without conditions also looks at no more rows than this.
    private static let maximumRows = 2000
    /// The bytes after which a page ends.
    private static let pageBytes = 512 * 1024
    /// How long a read with conditions looks for records, while other readers wait.
    private static let searchTime = Duration.milliseconds(100)

    fileprivate func page(
        for query: AuditQuery, last: Int64, visible: AuditVisibility?, by index: AuditIndex
    ) throws(AuditError) -> AuditPage {
        let oldest = try oldest()
        let after = max(query.after, oldest.start.sequence)
        let through = query.through == 0 ? last : min(query.through, last)
        var page = AuditPage(
            next: query.newestFirst ? after : max(after, through), log: oldest.log, first: oldest.start.sequence + 1,
            last: last)
        if page.first > 1, let record = (try? row(page.first))?.record { page.firstTime = record.time / 1_000_000 }
        var search = RowSearch(query.filter, after: after, through: through)
        search.newestFirst = query.newestFirst
        let hasConditions = !search.conditions.isEmpty
        if hasConditions { search.deadline = ContinuousClock.now + Self.searchTime }
        let placement = Array(query.placement.utf8)
        let limit = query.limit > 0 ? min(query.limit, Self.maximumRows) : Self.maximumRows
        var rows = 0
        var bytes = 0
        let progress = try index.search(search) { row, fields in
            rows += 1
            // A damaged row goes out only where it is certain whose it is; a verifier misses it.
            if fields.placement.elementsEqual(placement) {
                let stored = StoredRecord(sequence: row.sequence, bytes: Array(row.record), hash: Array(row.hash))
                if let record = stored.record, query.filter.matches(record), visible?.shows(record) ?? true {
                    page.records.append(stored)
                    bytes += stored.bytes.count
                }
            }
            // With conditions, counting hidden rows would let the page's end tell the caller where one of them is.
            let isAtRowLimit = !hasConditions && rows == Self.maximumRows
            return page.records.count < limit && bytes < Self.pageBytes && !isAtRowLimit
        }
        page.missing = progress.missing
        guard let reached = progress.stoppedAt else { return page }
        page.next = query.newestFirst ? reached - 1 : reached
        page.hasMore = query.newestFirst ? page.next > after : page.next < through
        return page
    }
}

/// Where the latest reads ended. A few for each query, since one caller may follow a log more than once.
struct ReadContinuations {
    private var ends: [Int: [Int64]] = [:]

    func contains(_ query: AuditQuery, of principal: String) -> Bool {
        ends[key(query, of: principal)]?.contains(query.newestFirst ? query.through : query.after) ?? false
    }

    mutating func note(_ page: AuditPage, for query: AuditQuery, of principal: String) {
        if ends.count >= 4096 { ends = [:] }
        let key = key(query, of: principal)
        // Zero is where reads begin.
        ends[key] = (ends[key, default: []].filter { $0 != page.next } + [page.next]).filter { $0 != 0 }.suffix(16)
    }

    /// A hash with this process's own seed, so that long conditions are not kept.
    private func key(_ query: AuditQuery, of principal: String) -> Int {
        var query = query
        var hasher = Hasher()
        query.after = 0
        query.through = 0
        query.limit = 0
        hasher.combine(query)
        hasher.combine(principal)
        return hasher.finalize()
    }
}

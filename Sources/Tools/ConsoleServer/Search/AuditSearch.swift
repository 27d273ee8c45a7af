import Administration
import AuditFormats
import ClientAPI

/// One step of a search through several logs, from their ends backwards. Each record is in exactly one step.
struct AuditSearch: Encodable {
    /// What was read of one log.
    private struct Part: Sendable {
        /// The end of the log.
        let end: LogPlace
        /// The newest first.
        var records: [ExportedRecord] = []
        /// The newest record that was not read; nil if all were.
        var unread: Int64?
        /// No unread record is expected to be newer, in nanoseconds since 1970.
        var horizon = Int64.min

        /// A holder that catches up writes old changes behind newer records. Such a record counts as new as those, so
        /// that it does not hold them back.
        var times: [Int64] {
            var newest = Int64.min
            let oldestFirst = records.reversed().map { entry in
                newest = max(newest, entry.record.time)
                return newest
            }
            return oldestFirst.reversed()
        }
    }

    private static let stepTime = Duration.milliseconds(400)

    let rows: [EventLine]
    /// Absent when all logs are read.
    let next: [LogPlace]?
    /// Where following begins.
    let ends: [LogPlace]
    let missing: [MissingLog]
    /// How far back the logs are searched, in milliseconds since 1970. Absent if that is not known, or all are read.
    let reached: Int64?
    /// The times of the conditions in milliseconds since 1970, so that an age means the same in later steps.
    let since: Int64
    let until: Int64

    /// - Parameter places: the `next` of the step before, or none to begin at the ends.
    init(
        of sources: [AuditSource], from places: [LogPlace], for conditions: AuditConditions, limit: Int,
        by client: FailoverClient
    ) async throws {
        let request = conditions.request
        let asked = places.isEmpty ? sources : places.map(\.source)
        let found = try await LogAnswers(of: asked, within: .seconds(10)) { source in
            // A log has up to two records of one event, and some are needed to complete the last events.
            try await Self.read(
                source, request, from: places.first { $0.source == source }, count: 2 * limit + 20, by: client)
        }
        let parts = found.answers
        let oldest = Self.oldestTime(toTakeOf: parts, limit: limit)
        var taken: [ExportedRecord] = []
        var rest: [LogPlace] = []
        for part in parts {
            let count = part.times.count { $0 >= oldest }
            taken += part.records.prefix(count)
            guard let sequence = part.records.dropFirst(count).first?.sequence ?? part.unread else { continue }
            var place = part.end
            place.sequence = sequence
            rest.append(place)
        }
        rows = EventLine.lines(of: taken.filter(conditions.isEvent))
        next = rest.isEmpty ? nil : rest
        ends = parts.map(\.end)
        missing = found.missing
        reached = rest.isEmpty || oldest == .max ? nil : oldest / 1_000_000
        since = request.conditions.since
        until = request.conditions.until
    }

    /// Where this step ends: after `limit` events, but not between the records of one. Holders write the record of a
    /// change a moment late, so it can stand behind a newer record in one log and not in another.
    private static func oldestTime(toTakeOf parts: [Part], limit: Int) -> Int64 {
        let horizon = parts.map(\.horizon).max() ?? .min
        let records = parts.flatMap { zip($0.times, $0.records.map(\.record.time)) }.sorted { $0.0 > $1.0 }
        // All records of one event have the same time.
        let ends = Dictionary(records.map { counted, own in (own, counted) }, uniquingKeysWith: min)
        var events: Set<Int64> = []
        var oldest = Int64.max
        for (counted, own) in records {
            guard events.count < limit || counted >= oldest else { return max(horizon, oldest) }
            events.insert(own)
            oldest = min(oldest, ends[own] ?? counted)
        }
        return horizon
    }

    private static func read(
        _ source: AuditSource, _ wanted: AuditSource.Request, from place: LogPlace?, count: Int,
        by client: FailoverClient
    ) async throws -> Part {
        let deadline = ContinuousClock.now + stepTime
        var request = wanted
        request.newestFirst = true
        request.limit = UInt32(count)
        request.through = place?.sequence ?? 0
        var (page, records) = try await source.page(request, notingGaps: true, by: client)
        var part = Part(end: LogPlace(source, page, sequence: page.last), records: records)
        guard part.end.log == place?.log ?? part.end.log else {
            throw ClientError(.stale, "the node has a new audit log since this search began")
        }
        while page.truncated, part.records.count < count, .now < deadline {
            request.through = page.next
            (page, records) = try await source.page(request, notingGaps: true, by: client)
            part.records += records
        }
        guard page.truncated else { return part }
        part.unread = page.next
        part.horizon = part.records.last?.record.time ?? .max
        guard part.records.isEmpty else { return part }
        // Without a time for this log, nothing of the others could be shown until it is read to its beginning.
        var probe = AuditSource.Request()
        probe.newestFirst = true
        probe.limit = 1
        probe.through = page.next
        probe.conditions.tenant = wanted.conditions.tenant
        probe.conditions.tenants = wanted.conditions.tenants
        part.horizon = (try? await source.page(probe, by: client))?.records.first?.record.time ?? .max
        return part
    }
}

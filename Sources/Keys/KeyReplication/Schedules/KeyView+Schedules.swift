package import KeyModel

/// What holders ask about the schedules of secrets.
extension KeyView {
    /// Whoever encrypts waits for the view while a page is read.
    private static let schedulesReadAtOnce = 256

    /// The resources of all schedules, or of those that the query selects, in the order of their ids.
    package func scheduleRows(_ query: ResourceQuery = .all(.secretSchedule)) -> [Resource] {
        var rows: [Resource] = []
        while true {
            let page = resources(query, after: rows.last?.id, limit: Self.schedulesReadAtOnce)
            rows += page
            guard page.count == Self.schedulesReadAtOnce else { return rows }
        }
    }

    /// Nil if the secret has no schedule.
    package func schedule(ofSecret path: String, of tenant: TenantName) -> SecretSchedule? {
        resource(ResourceID(secretSchedule: path, of: tenant)).flatMap { SecretSchedule(body: $0.body) }
    }

    /// How many schedules should long have made their next version. `now` is in milliseconds since 1970.
    package func overdueScheduleCount(now: Int64) -> Int {
        let elapsed = lifecycle.elapsed
        return scheduleRows().count { SecretSchedule(body: $0.body)?.isOverdue(now: now, elapsed: elapsed) ?? true }
    }
}

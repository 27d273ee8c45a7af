import Bytes
import Sovereignty

/// Gives a secret a new generated version whenever a period has passed since the last one. It is the body of a resource
/// of the kind `secretSchedule`, whose name is the secret's path. Times are milliseconds.
package struct SecretSchedule: Hashable, Sendable {
    /// What the caller has asked for. It has its own copy of the rule, so that nobody weakens a secret by changing a
    /// rule, and no schedule loses its rule.
    package struct Plan: Hashable, Sendable {
        package static let periods: ClosedRange<Int64> = 10_000...(3650 * Milliseconds.day)
        /// The field of a call that names none.
        package static let defaultField = "password"

        package let ruleName: String
        package let rule: SecretRule
        /// The member of the secret's JSON object that gets the value.
        package let field: String
        package let period: Int64

        /// Throws `invalidRequest` that says what is wrong.
        package init(ruleName: String, rule: SecretRule, field: String, period: Int64) throws(KMSError) {
            try SecretRule.validate(name: ruleName)
            try Self.validate(field: field)
            try Self.validate(period: period)
            self.ruleName = ruleName
            self.rule = rule
            self.field = field
            self.period = period
        }

        /// Throws `invalidRequest` unless a value can be generated into this field.
        package static func validate(field: String) throws(KMSError) {
            guard NameRules.isPrintable(field, 1...128) else {
                throw KMSError(.invalidRequest, "the name of a generated field has 1 to 128 printable ASCII characters")
            }
        }

        /// Throws `invalidRequest` unless a schedule can have this period.
        package static func validate(period: Int64) throws(KMSError) {
            guard periods.contains(period) else {
                throw KMSError(.invalidRequest, "the period of a schedule lasts from 10 seconds to 3650 days")
            }
        }

        /// Nil for bytes that no release has written.
        package init?(bytes: [UInt8]) {
            var reader = ByteReader(bytes)
            guard let ruleName = reader.utf8Field(), let ruleBody = reader.field(),
                let rule = SecretRule(body: ruleBody), let field = reader.utf8Field(),
                let period = reader.integer(Int64.self), reader.isAtEnd,
                let plan = try? Plan(ruleName: ruleName, rule: rule, field: field, period: period)
            else { return nil }
            self = plan
        }

        package var bytes: [UInt8] {
            var bytes: [UInt8] = []
            bytes.append(sized: ruleName.utf8)
            bytes.append(sized: rule.body)
            bytes.append(sized: field.utf8)
            bytes.append(bigEndian: period)
            return bytes
        }
    }

    /// After restarts a version waits for the counted time, which can be two ticks late.
    private static let grace = 3 * Deadline.longestTick
    private static let format: UInt8 = 1

    package let plan: Plan
    /// The version with which the present period began. The next one must name its id, so a period ends only once.
    package let lastVersion: UInt64
    package let lastVersionID: SecretID
    /// The date of that version.
    package let lastAt: Int64
    /// The value of `LifecycleRecord.elapsed` at which the period has certainly passed.
    package private(set) var dueElapsed: Int64

    init(_ plan: Plan, after version: SecretVersion, now: Int64, in lifecycle: LifecycleRecord) {
        self.plan = plan
        lastVersion = version.number
        lastVersionID = version.id
        lastAt = now
        dueElapsed = Deadline(after: plan.period, now: now, in: lifecycle).elapsed
    }

    /// The date at which the period ends.
    package var dueAt: Int64 { lastAt + plan.period }

    /// Whether the period has passed by both the counted time and the date. A version that is dated far ahead came from
    /// a wrong clock, and must not put the next one off.
    package func isDue(now: Int64, elapsed: Int64) -> Bool {
        elapsed >= dueElapsed && (now &- lastAt).magnitude >= plan.period.magnitude
    }

    /// Whether either clock says that the next version should long be there.
    package func isOverdue(now: Int64, elapsed: Int64) -> Bool {
        now >= dueAt + Self.grace || elapsed >= dueElapsed + Self.grace
    }

    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format, let planBytes = reader.field(),
            let plan = Plan(bytes: planBytes), let lastVersion = reader.integer(UInt64.self),
            let lastVersionID = reader.secretID(), let lastAt = reader.integer(Int64.self),
            let dueElapsed = reader.integer(Int64.self), reader.isAtEnd, Milliseconds.isDate(lastAt),
            (0...2 * Milliseconds.latest).contains(dueElapsed)
        else { return nil }
        self.plan = plan
        self.lastVersion = lastVersion
        self.lastVersionID = lastVersionID
        self.lastAt = lastAt
        self.dueElapsed = dueElapsed
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(sized: plan.bytes)
        bytes.append(bigEndian: lastVersion)
        bytes.append(id: lastVersionID)
        bytes.append(bigEndian: lastAt)
        bytes.append(bigEndian: dueElapsed)
        return bytes
    }

    /// The backup's placement may have counted years more than this one, so the wait is cut to one period.
    mutating func limitWait(now: Int64, in lifecycle: LifecycleRecord) {
        dueElapsed = min(dueElapsed, Deadline(after: plan.period, now: now, in: lifecycle).elapsed)
    }
}

package import ClientAPI
import TimeFormats

/// A rule by which values are generated.
package struct SecretRuleRow: Encodable, Sendable {
    package let name: String
    package let length: UInt32
    package let alphabet: String
    package let bits: UInt32
    let builtIn: Bool

    package init(_ rule: Claviger_V1_SecretRule) {
        name = rule.name
        length = rule.length
        alphabet = rule.alphabet
        bits = rule.bits
        builtIn = rule.builtIn
    }

    package static let columns: [Column<SecretRuleRow>] = [
        Column("rule") { $0.name }, Column("length") { "\($0.length)" }, Column("bits") { "\($0.bits)" },
        Column("built in") { $0.builtIn ? "yes" : "no" }, Column("alphabet") { $0.alphabet },
    ]
}

/// The schedule on which a secret gets generated versions.
package struct SecretScheduleRow: Encodable, Sendable {
    let name: String
    let field: String
    /// As it was when the schedule began.
    let rule: SecretRuleRow
    let every: String
    let lastVersion: UInt64
    @Nullable var lastGenerated: String?
    @Nullable var due: String?
    let overdue: Bool

    package init(_ schedule: Claviger_V1_SecretSchedule) {
        name = schedule.name
        field = schedule.field
        rule = SecretRuleRow(schedule.rule)
        every = Self.text(ofPeriod: schedule.period)
        lastVersion = schedule.lastVersion
        overdue = schedule.overdue
        lastGenerated = Timestamp.text(schedule.lastGenerated)
        due = Timestamp.text(schedule.due)
    }

    /// Writes a period in milliseconds as `30d`.
    package static func text(ofPeriod period: Int64) -> String {
        DurationFormat.text(milliseconds: period, inFirstOf: [.days, .hours, .minutes, .seconds])
    }

    package static let columns: [Column<SecretScheduleRow>] = [
        Column("secret") { $0.name }, Column("field") { $0.field }, Column("rule") { $0.rule.name },
        Column("bits") { "\($0.rule.bits)" }, Column("every") { $0.every },
        Column("last version") { "\($0.lastVersion)" }, Column("next") { $0.next },
    ]

    /// The lines that follow the settings of a secret.
    package var text: String {
        """
        generated             \(field) every \(every), by the rule \(rule.name) (\(rule.bits) bits)
        next version          \(next)
        """
    }

    private var next: String { (due ?? "-") + (overdue ? " OVERDUE" : "") }
}

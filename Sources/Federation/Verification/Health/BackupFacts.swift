/// What a placement's rows say of its backups. Times are milliseconds since 1970.
package struct BackupFacts: Sendable {
    /// A share of an epoch key that is not confirmed as wiped.
    package struct Share: Sendable {
        let custodian: String
        /// When its custodian last looked for it since it was written; zero for never.
        let checkedAt: Int64
        let isMissing: Bool

        package init(custodian: String, checkedAt: Int64 = 0, isMissing: Bool = false) {
            self.custodian = custodian
            self.checkedAt = checkedAt
            self.isMissing = isMissing
        }
    }

    /// The shares of one epoch key.
    package struct Escrow: Sendable {
        let epoch: UInt32
        package var shares: [Share]
        /// Whether the newest backup needs the key.
        package var opensNewest = true
        /// Whether the custodians have changed since, so that its threshold is no longer known.
        package var hasFormerCustodians = false
        /// When the shares were last written.
        package var issuedAt: Int64 = 0
        /// When the custodians are to wipe; zero for never.
        package var wipeAfter: Int64 = 0

        package init(epoch: UInt32, shares: [Share]) {
            self.epoch = epoch
            self.shares = shares
        }
    }

    package var hasCustodians = false
    /// How many custodians open a backup.
    package var required = 0
    /// Milliseconds between two backups, as a schedule has declared them; zero for none.
    package var interval: Int64 = 0
    /// Zero for none.
    package var lastBackupAt: Int64 = 0
    /// Whether the placement was restored, and no backup was made since.
    package var isRestoredSinceBackup = false
    package var escrows: [Escrow] = []
    /// The backups on record that have writes which the placement lacks.
    package var sources: [String] = []

    package init() {}
}

/// Lengths of time in milliseconds.
enum Span {
    static let minute: Int64 = 60_000
    static let hour = 60 * minute
    static let day = 24 * hour

    /// From one time to another. It saturates, because times come from the clocks of others.
    static func between(_ start: Int64, _ end: Int64) -> Int64 {
        let (span, overflows) = end.subtractingReportingOverflow(start)
        return overflows ? (end > start ? .max : -.max) : max(span, -.max)
    }

    static func text(_ span: Int64) -> String {
        if span >= 2 * day { return "\(span / day) days" }
        if span >= 2 * hour { return "\(span / hour) h" }
        return span >= 2 * minute ? "\(span / minute) min" : "\(span / 1000) s"
    }
}

extension Diagnosis {
    /// How far the clocks of two nodes may differ before a date counts as being in the future.
    private static let clockTolerance = 5 * Span.minute
    /// How long the writing of a share, or its custodian's check, counts as evidence that it is there.
    private static let shareEvidenceLife = 30 * Span.day
    /// Custodians are people, so they have this long for a wipe.
    private static let wipeGrace = Span.day

    mutating func examine(_ backups: BackupFacts, of name: String, now: Int64) {
        examineAge(of: backups, in: name, now: now)
        examine(sources: backups.sources, in: name)
        let needed = backups.escrows.filter(\.opensNewest)
        // A backup during a turnover needs two epochs, and gives the shares of both to the custodians of the later one.
        let hasFormerCustodians = needed.max { $0.epoch < $1.epoch }?.hasFormerCustodians ?? false
        for var escrow in needed {
            escrow.hasFormerCustodians = hasFormerCustodians
            examineShares(of: escrow, required: backups.required, in: name, now: now)
        }
        let overdue = backups.escrows.filter { escrow in
            !escrow.opensNewest && escrow.wipeAfter > 0 && Span.between(escrow.wipeAfter, now) > Self.wipeGrace
        }
        let late = Set(overdue.flatMap(\.shares).map(\.custodian)).sorted().joined(separator: ", ")
        guard !late.isEmpty else { return }
        add(
            .warning, .shares, name, "wipes of old shares are overdue at \(late)",
            advice: "have each of these custodians run 'claviger custodian wipe \(name) --shares LOCATION'",
            placement: name)
    }

    /// A source may have the only copy of a key, and it keeps destroyed keys alive.
    private mutating func examine(sources: [String], in name: String) {
        guard let first = sources.first else { return }
        let subject = sources.count == 1 ? "backup \(first) has" : "backup \(first) and \(sources.count - 1) more have"
        add(
            .failure, .remnant, name, "\(subject) writes that the placement lacks",
            advice: "keep the backups and their shares, and run 'claviger recover \(name) --backups LOCATION'",
            placement: name)
    }

    private static func backUp(_ name: String) -> String {
        "'claviger backup create \(name) --to LOCATION --shares LOCATION'"
    }

    private mutating func examineAge(of backups: BackupFacts, in name: String, now: Int64) {
        let isScheduled = backups.interval > 0
        let schedule = isScheduled ? "a backup is due every \(Span.text(backups.interval))" : "no schedule is declared"
        let age = Span.between(backups.lastBackupAt, now)
        let create = "run \(Self.backUp(name))"
        let mend = "read the log of the backup job; \(Self.backUp(name)) shows why it fails"
        func report(_ severity: Severity, _ text: String, advice: String) {
            add(severity, .backup, name, text, advice: advice, placement: name)
        }
        guard backups.hasCustodians || isScheduled || backups.lastBackupAt > 0 else {
            return report(
                .note, "no backups are configured: if all holders are lost, the placement's keys and secrets are lost",
                advice: "run 'claviger backup init \(name)'; if the placement was created again after a loss, run "
                    + "'claviger restore \(name)' first")
        }
        // A restored placement has the settings from before its backup was complete.
        let isLate = isScheduled && age / 3 > backups.interval / 2
        if backups.isRestoredSinceBackup {
            return report(isLate ? .warning : .note, "no backup was made since the restore", advice: create)
        }
        guard backups.lastBackupAt > 0 else {
            return report(
                isScheduled ? .failure : .warning, "custodians are named, but no backup was made; \(schedule)",
                advice: isScheduled ? mend : create)
        }
        guard age >= -Self.clockTolerance else {
            return report(
                .warning, "the newest backup is dated \(Span.text(-age)) in the future, so its age is not known",
                advice: "synchronize the nodes' clocks with NTP, then \(create)")
        }
        let text = "the newest backup was made \(Span.text(max(0, age))) ago; \(schedule)"
        if isLate {
            report(age / 3 > backups.interval ? .failure : .warning, text, advice: mend)
        } else {
            report(
                isScheduled ? .ok : .note, text,
                advice: "run 'claviger backup schedule \(name)', so that a missing backup is noticed")
        }
    }

    private mutating func examineShares(of escrow: BackupFacts.Escrow, required: Int, in name: String, now: Int64) {
        let left = escrow.shares.filter { !$0.isMissing }
        let missing = escrow.shares.filter(\.isMissing).map(\.custodian).joined(separator: ", ")
        let lost = missing.isEmpty ? "" : "; missing or damaged at \(missing)"
        let renew = "run \(Self.backUp(name)), which writes new shares"
        let check =
            "have each custodian run 'claviger custodian wipe \(name) --shares LOCATION', which checks their shares"
        func report(_ severity: Severity, _ text: String, advice: String) {
            add(severity, .shares, name, "epoch \(escrow.epoch): \(text)", advice: advice, placement: name)
        }
        // No threshold is below two.
        guard left.count >= (escrow.hasFormerCustodians ? 2 : required) else {
            return report(
                .failure,
                "the newest backup cannot be opened with the "
                    + "\(left.count == 1 ? "1 share that is" : "\(left.count) shares that are") left\(lost)",
                advice: renew)
        }
        guard !escrow.hasFormerCustodians else {
            return report(.warning, "only the former custodians can open the newest backup\(lost)", advice: renew)
        }
        guard missing.isEmpty else {
            return report(.warning, "\(left.count) shares are left and \(required) are required\(lost)", advice: renew)
        }
        let checked = left.count { $0.checkedAt > 0 && Span.between($0.checkedAt, now) <= Self.shareEvidenceLife }
        let text = "custodians have recently confirmed \(checked) of \(left.count) shares, and \(required) are required"
        guard checked < required else { return report(.ok, text, advice: "") }
        let isRecent = Span.between(escrow.issuedAt, now) <= Self.shareEvidenceLife
        report(isRecent ? .note : .warning, "\(text); nodes cannot check shares themselves", advice: check)
    }
}

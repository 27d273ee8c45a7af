import KeyModel

/// A placement's state with all checks run on it: what the tables of every report are made from.
struct Assessment: Sendable {
    let source: ReportSource
    let policy: CompliancePolicy
    /// Those that are reported on, by name.
    let keys: ReportedKeys
    /// Those among them that may have come from outside, or may have left. Most placements have few.
    private(set) var keysWithCopies = ReportedKeys()
    private(set) var totals = KeyTotals()
    let secrets: [ReportedSecret]
    let tenants: [TenantName: Tenant]
    /// Nil in a report on all tenants.
    private let onlyTenant: TenantName?
    private(set) var findings: Findings

    var state: PlacementState { source.state }
    var now: Int64 { source.now }

    init(_ source: ReportSource, policy: CompliancePolicy, tenant: TenantName?) {
        self.source = source
        self.policy = policy
        keys = tenant == nil ? source.keys : source.keys.selecting { $0.tenant == tenant }
        secrets = tenant == nil ? source.secrets : source.secrets.filter { $0.tenant == tenant }
        onlyTenant = tenant
        let reported = source.tenants.filter { tenant == nil || $0.name == tenant }
        tenants = Dictionary(reported.map { ($0.name, $0) }) { first, _ in first }
        findings = source.state.findings(at: source.now)
        checkSettings()
        surveyKeys()
    }

    private mutating func checkSettings() {
        if policy.maxBackupAge > 0, state.backup.lastBackupAt <= max(0, now - policy.maxBackupAge) {
            let subject = state.lastBackup
            findings.add(.backupTooOld, subject)
        }
        if source.approvers.required < policy.minApprovals {
            let subject = "\(source.approvers.required) of \(policy.minApprovals)"
            findings.add(.tooFewApprovers, subject)
        }
    }

    /// Does all in one walk, because each walk decodes every key.
    private mutating func surveyKeys() {
        var found = findings
        var counted = KeyTotals()
        let selected = keys.selecting { key in
            check(key, &found)
            counted.add(key, of: self)
            return Self.mayHaveCopies(key)
        }
        findings = found
        totals = counted
        keysWithCopies = selected
    }

    private func check(_ key: Key, _ found: inout Findings) {
        for objection in objections(to: key) { found.add(objection, key.name.description) }
        checkPublications(of: key, &found)
        for grant in grants(on: key) where policy.maxGrantTerm > 0 && grant.expiresAt > now + policy.maxGrantTerm {
            found.add(.grantTooLong, "\(grant.id) on \(key.name)")
        }
    }

    private static func mayHaveCopies(_ key: Key) -> Bool {
        let canLeave = key.isExportable || key.isReleasable || !key.publications.isEmpty
        let hasCome = key.isImported || key.origin != nil
        return canLeave || hasCome || key.versions.contains { $0.exports != nil || key.wasImported($0) }
    }

    func objections(to key: Key) -> [Check] {
        var found = policy.objections(to: key, at: now)
        if key.isOverdue(for: rotation(of: key), usage: source.usage(key.id), at: now) {
            found.append(.rotationOverdue)
        }
        if key.isOverdueForDestruction(at: now) { found.append(.destructionOverdue) }
        return found
    }

    func isReported(_ tenant: TenantName) -> Bool { onlyTenant == nil || tenant == onlyTenant }
    func isReported(principal: String) -> Bool { onlyTenant.map { principal.contains("/tenant/\($0)/") } ?? true }
    func rotation(of key: Key) -> RotationPolicy {
        key.origin == nil ? RotationPolicy(of: key, tenant: tenants[key.tenant]) : RotationPolicy()
    }
    func callers(of key: Key) -> [KeyUsage.Caller] { source.usage(key.id)?.callers ?? [] }

    /// Those that have not ended.
    func grants(on key: Key) -> [Grant] { source.grants[key.id]?.filter { $0.expiresAt > now } ?? [] }

    /// Whole days since a date.
    func days(since date: Int64?) -> Report.Value {
        date.map { .count(Int((now - min(max(0, $0), now)) / Milliseconds.day)) } ?? .absent
    }

    /// The result of the checks in one line.
    func verdict(on checks: [Check]) -> String {
        let failed = checks.filter { findings[$0] > 0 }
        let all = Report.counted(checks.count, "check")
        guard !failed.isEmpty else { return "no findings in \(all)" }
        let count = failed.reduce(0) { $0 + findings[$1] }
        let names = failed.map(\.rawValue).joined(separator: ", ")
        return "\(Report.counted(count, "finding")) in \(failed.count) of \(all): \(names)"
    }

    func findingTable(of checks: [Check]) -> Report.Table {
        Report.Table(
            "findings", ["check", "count", "meaning", "examples"],
            note: "Checked: \(checks.map(\.rawValue).joined(separator: ", ")).", of: checks.filter { findings[$0] > 0 }
        ) { [.text($0.rawValue), .count(findings[$0]), .text($0.meaning), .list(findings.examples(of: $0))] }
    }
}

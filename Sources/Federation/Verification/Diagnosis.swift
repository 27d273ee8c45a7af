package import Files

/// The judgement of `claviger doctor`: a finding for each thing that was looked at. Times are milliseconds since 1970.
package struct Diagnosis: Equatable, Sendable {
    /// How urgent a finding is.
    package enum Severity: String, Encodable, Sendable, CaseIterable {
        case ok
        /// Worth knowing, and perhaps meant to be so.
        case note
        /// Calls work, and will not for ever or not after the next fault.
        case warning
        /// Something does not work now.
        case failure
    }

    /// What was looked at.
    package enum Check: String, Encodable, Sendable, CaseIterable {
        case node, version, clock, disk, certificate, limits, quorum, loss
    }

    /// What was seen of one node, group, region or file.
    package struct Finding: Equatable, Encodable, Sendable {
        package let severity: Severity
        package let check: Check
        package let subject: String
        package let text: String
        /// What to do; nil where all is well.
        package let advice: String?
    }

    package private(set) var findings: [Finding] = []

    package init() {}

    /// How many findings are of this severity.
    package func count(_ severity: Severity) -> Int { findings.count { $0.severity == severity } }

    /// Adds a finding. One that is `ok` drops its advice.
    package mutating func add(_ severity: Severity, _ check: Check, _ subject: String, _ text: String, advice: String) {
        findings.append(
            Finding(
                severity: severity, check: check, subject: subject, text: text, advice: severity == .ok ? nil : advice))
    }

    /// Judges disks and limits.
    package mutating func examine(_ host: HostState, of subject: String) {
        // The floors are where a node begins to refuse: writes by its store, all calls by its audit log.
        examine(
            host.store, named: host.isAuditBesideStore ? "store and audit log" : "the store", of: subject,
            floor: max(128 << 20, (host.store?.total ?? 0) / 200))
        if host.isAuditBesideStore {
            add(
                .note, .disk, subject, "the audit log grows on the disk of the store",
                advice: "mount a disk of its own at 'audit' in the data directory")
        } else {
            examine(host.audit, named: "the audit log", of: subject, floor: 64 << 20)
        }
        if let limit = host.descriptorLimit {
            let isShort = limit < 16_384 || host.openDescriptors ?? 0 > limit / 5 * 4
            add(
                isShort ? .warning : .ok, .limits, subject,
                "\(limit) files may be open" + (host.openDescriptors.map { ", \($0) are" } ?? ""),
                advice: "raise LimitNOFILE, to 16384 at least: callers are refused when descriptors run short")
        }
        if let limit = host.lockLimit {
            add(
                limit < 8 << 20 ? .warning : .ok, .limits, subject,
                "\(limit == .max ? "all" : Self.size(limit)) of memory may be locked",
                advice: "set LimitMEMLOCK=8M, so that keys stay out of swap")
        }
    }

    private mutating func examine(_ disk: HostState.Disk?, named name: String, of subject: String, floor: UInt64) {
        guard let disk else {
            return add(
                .warning, .disk, subject, "the disk under \(name) cannot be looked at",
                advice: "see that the data directory is one, and that this user may enter it")
        }
        let isShort = disk.free < max(2 << 30, disk.total / 10)
        add(
            disk.free < floor ? .failure : isShort ? .warning : .ok, .disk, subject,
            "\(Self.size(disk.free)) of \(Self.size(disk.total)) are free under \(name)",
            advice: "move old audit files away or enlarge the disk: below \(Self.size(floor)) calls are refused")
    }

    /// Judges the end of a certificate. An authority is warned of earlier: all that it issued must be renewed first.
    package mutating func examine(certificateEnd end: Int64, isAuthority: Bool = false, of subject: String, now: Int64)
    {
        let days = (Double(end) - Double(now)) / 86_400_000
        let name = isAuthority ? "an authority" : "the certificate"
        // An authority that has ended may be left over from a rollover. If it is in use, certificates fail by it.
        let severity: Severity = days <= 0 && !isAuthority ? .failure : days < (isAuthority ? 90 : 7) ? .warning : .ok
        add(
            severity, .certificate, subject,
            days <= 0
                ? "\(name) has ended" : "\(name) ends in \(days < 2 ? "\(Int(days * 24)) h" : "\(Int(days)) days")",
            advice: isAuthority
                ? "roll the authority over, then take the old one out of ca.pem"
                : "renew it with 'claviger ca renew'; a node that should renew by itself logs why it cannot")
    }

    private static func size(_ bytes: UInt64) -> String {
        bytes >= 10 << 30 ? "\(bytes >> 30) GiB" : bytes >= 1 << 20 ? "\(bytes >> 20) MiB" : "\(bytes >> 10) KiB"
    }
}

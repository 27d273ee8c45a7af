package import Files

/// The one judgement of health, which `claviger doctor`, `federation status` and the metric `claviger_health` show: a
/// finding for each thing that was looked at. Times are milliseconds since 1970.
package struct Diagnosis: Equatable, Sendable {
    /// How urgent a finding is.
    package enum Severity: String, Encodable, Sendable, CaseIterable, Comparable {
        case ok
        /// Worth knowing, and perhaps meant to be so.
        case note
        /// Calls work, and will not for ever or not after the next fault.
        case warning
        /// Something does not work now.
        case failure

        /// From 0 for `ok` to 3 for `failure`, as in the metric.
        package var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

        package static func < (left: Severity, right: Severity) -> Bool { left.rank < right.rank }
    }

    /// What was looked at.
    package enum Check: String, Encodable, Sendable, CaseIterable {
        case node, membership, version, clock, disk, certificate, limits, seal, audit, export, kmip
        case quorum, history, remnant, serving, restore, backup, shares, destruction, schedule, lease, partner, loss
        case recovery, jurisdiction, epoch, compliance, anomaly, regions

        /// The checks of a placement that have a finding only while something is wrong, and an alert of their own.
        package static let watches: [Check] = [.epoch, .compliance, .anomaly]

        /// Whether it judges a placement, so that one holder's findings stand for all.
        package var isAboutPlacement: Bool {
            [.restore, .backup, .shares, .destruction, .schedule, .lease, .partner].contains(self)
                || Self.watches.contains(self)
        }

        /// Whether it says no more about a placement than how its replicas are. The others judge its contents.
        var isAboutReplicas: Bool {
            [.node, .seal, .quorum, .history, .remnant, .serving, .recovery, .regions].contains(self)
        }
    }

    /// What was seen of one node, group, region or file.
    package struct Finding: Equatable, Encodable, Sendable {
        package let severity: Severity
        package let check: Check
        package let subject: String
        package let text: String
        /// What to do; nil where all is well.
        package internal(set) var advice: String?
        /// The placement that it concerns, if any.
        package let placement: String?
        /// The identity of an exporter from which policies hide records.
        package let exporter: String?

        /// One that is `ok` drops its advice. Texts may come from a node, so control characters are replaced.
        package init(
            _ severity: Severity, _ check: Check, _ subject: String, _ text: String, advice: String,
            placement: String = "", exporter: String = ""
        ) {
            self.severity = severity
            self.check = check
            self.subject = Diagnosis.printable(subject)
            self.text = Diagnosis.printable(text)
            self.advice = severity == .ok ? nil : Diagnosis.printable(advice)
            self.placement = placement.isEmpty ? nil : Diagnosis.printable(placement)
            self.exporter = exporter.isEmpty ? nil : Diagnosis.printable(exporter)
        }
    }

    /// Below so many free bytes on its disk, an audit log takes no records.
    package static let auditReserve: UInt64 = 64 << 20

    static let replaceCertificate =
        "check the clock; a signer does not renew an expired or revoked certificate, so issue a new one with 'claviger "
        + "ca issue', or with 'claviger ca request' and 'claviger ca sign'"

    package private(set) var findings: [Finding] = []

    package init() {}

    /// How many findings are of this severity.
    package func count(_ severity: Severity) -> Int { findings.count { $0.severity == severity } }

    /// The most urgent finding of each check and placement.
    package var worstFindings: [Finding] {
        var places: [[String]: Int] = [:]
        var worst: [Finding] = []
        for finding in findings {
            let key = [finding.check.rawValue, finding.placement ?? ""]
            if let place = places[key] {
                if finding.severity > worst[place].severity { worst[place] = finding }
            } else {
                places[key] = worst.count
                worst.append(finding)
            }
        }
        return worst
    }

    /// Adds a finding.
    package mutating func add(_ finding: Finding) { findings.append(finding) }

    /// Adds a finding. One that is `ok` drops its advice.
    package mutating func add(
        _ severity: Severity, _ check: Check, _ subject: String, _ text: String, advice: String, placement: String = ""
    ) {
        add(Finding(severity, check, subject, text, advice: advice, placement: placement))
    }

    /// The text with `?` for everything that a terminal would not show as a character.
    package static func printable(_ text: String) -> String {
        guard text.utf8.contains(where: { $0 < 0x20 || $0 > 0x7e }) else { return text }
        var result = ""
        for scalar in text.unicodeScalars {
            let isHidden = [.control, .format, .lineSeparator, .paragraphSeparator].contains(
                scalar.properties.generalCategory)
            result.unicodeScalars.append(isHidden ? "?" : scalar)
        }
        return result
    }

    /// Judges disks and limits. `usableDescriptors` is the limit in force, which may be below the host's.
    package mutating func examine(_ host: HostState, of subject: String, usableDescriptors: UInt64? = nil) {
        // The floors are where a node begins to refuse: writes by its store, all calls by its audit log.
        examine(
            host.store, named: host.isAuditBesideStore ? "store and audit log" : "the store", of: subject,
            floor: max(128 << 20, (host.store?.total ?? 0) / 200))
        if host.isAuditBesideStore {
            add(
                .note, .disk, subject, "the audit log is on the same disk as the store",
                advice: "mount a separate disk at 'audit' in the data directory")
        } else {
            examine(host.audit, named: "the audit log", of: subject, floor: Self.auditReserve)
        }
        if let limit = host.descriptorLimit {
            let isShort = limit < 16_384 || host.openDescriptors ?? 0 > (usableDescriptors ?? limit) / 5 * 4
            add(
                isShort ? .warning : .ok, .limits, subject,
                "\(limit) files may be open" + (host.openDescriptors.map { ", \($0) are" } ?? ""),
                advice: "raise LimitNOFILE to at least 16384: callers are refused when file descriptors run short")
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
                .warning, .disk, subject, "the disk under \(name) cannot be examined",
                advice: "check that the data directory is a directory, and that this user may enter it")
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
                ? "\(name) has expired"
                : "\(name) expires in \(days < 2 ? "\(Int(days * 24)) h" : "\(Int(days)) days")",
            advice: isAuthority
                ? "roll over to a new authority, then remove the old one from ca.pem"
                : days <= 0
                    ? Self.replaceCertificate
                    : "renew the certificate with 'claviger ca renew'; if a node should renew automatically, its log "
                        + "shows why it cannot")
    }

    /// Warns of each trusted authority that names another trust domain.
    package mutating func examine(foreignAuthorities: [String], of subject: String) {
        for authority in foreignAuthorities {
            add(
                .warning, .certificate, subject, "trusts the authority \(authority), which can issue any identity here",
                advice: "give its callers identities of this trust domain, then run 'claviger ca trust --remove FILE' "
                    + "at each authority and for each identity without a signer")
        }
    }

    static func size(_ bytes: UInt64) -> String {
        bytes >= 10 << 30 ? "\(bytes >> 30) GiB" : bytes >= 1 << 20 ? "\(bytes >> 20) MiB" : "\(bytes >> 10) KiB"
    }
}

extension Diagnosis.Finding {
    /// Whether it may reach a machine that can open only these placements. Nil stands for all.
    package func isShown(ifOpen placements: Set<String>?) -> Bool {
        guard let placements, let placement else { return true }
        return placements.contains(placement) || check.isAboutReplicas
    }
}

import Sovereignty

/// The judgement across nodes: each node's own findings, and what only a comparison of their answers shows.
extension Diagnosis {
    /// The findings of one node.
    private typealias Report = (node: FederationHealth.Node, findings: [Finding])

    /// Judges every node and group, and the loss of each region and cloud.
    ///
    /// - Parameter regions: those that the federation is to do without, all at once; a failure if it cannot.
    package mutating func examine(_ health: FederationHealth, without regions: [String] = [], now: Int64) {
        let groups = health.groups.map { GroupHealth($0, among: health.nodes) }
        let reports: [Report] = health.nodes.filter(\.hasAnswered).map { ($0, $0.findings(now: now)) }
        var ofPlacements = Diagnosis()
        for group in groups where !group.isDirectory { ofPlacements.examinePlacement(group, by: reports) }
        for node in health.nodes {
            guard let silence = node.silence else { continue }
            // A node in a hard drill answers no call that tells its state, so it looks like one that is down.
            let advice = [
                "first rule out a drill with 'claviger drill end', and a broken network; if the node is running, its "
                    + "/readyz shows whether it is sealed", health.recovery.nodes[node.name],
            ]
            add(
                .failure, .node, node.name, silence, advice: advice.compactMap(\.self).joined(separator: ". Otherwise ")
            )
        }
        for report in reports { examine(report, health.recovery) }
        examineVersions(health)
        examineClocks(health.nodes)
        for note in health.unchecked { add(note) }
        examineKeyVersions(among: health.nodes)
        for group in groups where !group.isDirectory { examineSeals(of: group, among: health.nodes) }
        for group in groups {
            examineQuorum(of: group, health.recovery)
            examineMode(of: group)
            examineNonVoters(of: group)
            examineHistory(of: group, health.recovery)
        }
        for finding in ofPlacements.findings + health.policyFindings + health.recovery.findings { add(finding) }
        examineLosses(among: health.nodes, of: groups, planned: regions)
    }

    // MARK: Nodes

    private mutating func examine(_ report: Report, _ recovery: RecoveryHints) {
        let node = report.node
        for var finding in report.findings where !finding.check.isAboutPlacement && finding.check != .serving {
            // The line of the check `node` says as much.
            if finding.check == .membership, finding.severity == .ok { continue }
            let hasStopped = node.facts.replicas.contains {
                $0.stopped != nil && $0.placement == finding.placement ?? ""
            }
            if finding.check == .membership || finding.check == .node && finding.severity != .ok && hasStopped {
                finding.advice = recovery.nodes[node.name].map(Diagnosis.printable) ?? finding.advice
            }
            add(finding)
        }
        if !node.namesPartialExporters {
            add(
                .note, .version, node.name, "version \(node.version) does not report partial exports",
                advice: "upgrade the node; until then, run 'claviger policy explain PLACEMENT --action readAudit' with "
                    + "--principal for each exporter")
            add(
                .note, .version, node.name,
                "version \(node.version) does not report its audit heads, late exports, signer, authority, memory, "
                    + "epochs, compliance and flagged callers",
                advice: "upgrade the node; until then, rely on the alerts, and run 'claviger audit verify'")
        }
        guard node.report == nil else { return }
        let untold = "seals, audit log, exporters, restores and backups"
        guard node.facts.host == nil else {
            return add(
                .note, .version, node.name, "version \(node.version) does not report its \(untold)",
                advice: "upgrade the node; until then, run 'claviger seal list' on its machine, and 'claviger backup "
                    + "status'")
        }
        add(
            .note, .version, node.name, "version \(node.version) does not report its clock, disks, limits, \(untold)",
            advice: "upgrade the node, or run 'claviger doctor --host' on its machine")
    }

    private mutating func examineVersions(_ health: FederationHealth) {
        let versions = Set(health.nodes.filter(\.hasAnswered).map(\.version)).sorted()
        guard !versions.isEmpty else { return }
        // Such a node looks well until the next command of a group reaches it.
        for node in health.nodes where node.hasAnswered && node.highestLevel < health.featureLevel {
            add(
                .failure, .version, node.name,
                "version \(node.version) does not support feature level \(health.featureLevel), so its replicas stop",
                advice: "start the newer release on this node again")
        }
        let text = "nodes run \(versions.joined(separator: " and ")) at feature level \(health.featureLevel)"
        let isDue = health.nodes.allSatisfy { $0.hasAnswered && $0.highestLevel > health.featureLevel }
        add(
            versions.count > 1 || isDue ? .note : .ok, .version, "federation", text,
            advice: isDue
                ? "run 'claviger federation upgrade' when you are sure that no node must be downgraded"
                : "upgrade the other nodes, one by one")
    }

    /// Consensus needs no wall clock. Audit records of different nodes, certificates and join tokens do.
    private mutating func examineClocks(_ nodes: [FederationHealth.Node]) {
        let tolerance = 1000.0
        let advice = "synchronize the node's clock with NTP: certificates, join tokens and audit records depend on it"
        let readings = nodes.compactMap { node in node.clock.map { (name: node.name, clock: $0) } }
        let offsets = readings.map(\.clock.offset).sorted()
        let words = { (offset: Double) in "\(UInt64(abs(offset) / 1000)) s \(offset > 0 ? "ahead of" : "behind")" }
        // Where most nodes agree with each other and not with the asker, it is the asker whose clock is wrong.
        let median = offsets.count > 1 ? offsets[offsets.count / 2] : 0
        let agreeing = offsets.count { abs($0 - median) <= tolerance }
        let isAskerWrong = abs(median) > tolerance && agreeing > offsets.count / 2
        if isAskerWrong { add(.warning, .clock, "this host", "\(words(-median)) the nodes", advice: advice) }
        let reference = isAskerWrong ? "the other nodes" : "this host"
        for (name, clock) in readings {
            let offset = clock.offset - (isAskerWrong ? median : 0)
            if abs(offset) > tolerance + (isAskerWrong ? clock.roundTrip : 0) {
                add(.warning, .clock, name, "\(words(offset)) \(reference)", advice: advice)
            } else {
                add(.ok, .clock, name, "within \(UInt64(abs(offset) + clock.roundTrip)) ms of \(reference)", advice: "")
            }
        }
    }

    // MARK: Placements

    private mutating func examinePlacement(_ group: GroupHealth, by all: [Report]) {
        let name = group.name
        let reports = all.filter(\.node.takesPart).compactMap { report -> Report? in
            let findings = report.findings.filter { $0.placement == name }
            return findings.isEmpty ? nil : (report.node, findings)
        }
        examineService(of: group, by: reports)
        // All holders judge the same rows, so the one that has applied most speaks for them.
        let applied = { (report: Report) in group.running.first { $0.node == report.node.name }?.replica.applied ?? 0 }
        let informed = reports.filter { $0.node.report != nil }.sorted { applied($0) > applied($1) }
        for finding in informed.first?.findings ?? [] where finding.check == .restore && finding.severity != .ok {
            add(finding)
        }
        // Each holder watches by itself, and one that has just started has seen nothing yet.
        for check in Check.watches {
            let ofHolders = informed.map { report in report.findings.filter { $0.check == check } }
            for finding in ofHolders.first(where: { !$0.isEmpty }) ?? [] { add(finding) }
        }
        guard let confirmed = informed.first(where: { $0.findings.contains { $0.check == .backup } }) else {
            return add(
                .note, .backup, name, "no holder can report the placement's backups and shares now",
                advice: "run 'claviger backup status \(name)'", placement: name)
        }
        let added = Check.watches + [.restore]
        for finding in confirmed.findings where finding.check.isAboutPlacement && !added.contains(finding.check) {
            add(finding)
        }
    }

    private mutating func examineService(of group: GroupHealth, by reports: [Report]) {
        let verdicts = reports.flatMap { report in report.findings.filter { $0.check == .serving } }
        let serving = verdicts.filter { $0.severity == .ok }.map(\.subject)
        let refusing = verdicts.filter { $0.severity >= .warning }
        var reasons: [String] = []
        for verdict in refusing {
            let nodes = refusing.filter { $0.text == verdict.text }.map(\.subject).joined(separator: ", ")
            let reason = "\(nodes): \(verdict.text)"
            if !reasons.contains(reason) { reasons.append(reason) }
        }
        let isCertain = reports.contains { $0.node.report != nil && serving.contains($0.node.name) }
        let head = serving.isEmpty ? "no holder serves the placement" : "served by \(serving.joined(separator: ", "))"
        guard serving.isEmpty || !refusing.isEmpty else {
            return add(
                isCertain ? .ok : .note, .serving, group.name,
                isCertain ? head : "\(head), as far as older nodes report it",
                advice: "test the placement with an Encrypt call", placement: group.name)
        }
        add(
            serving.isEmpty ? .failure : .warning, .serving, group.name, ([head] + reasons).joined(separator: "; "),
            advice: "follow the advice for the placement's quorum, restore and holders", placement: group.name)
    }

    // MARK: Groups

    private mutating func examineQuorum(of group: GroupHealth, _ recovery: RecoveryHints) {
        let absent = group.absent
        let margin = group.margin(without: absent)
        let outlook =
            margin < 0
            ? "there is no majority, so writes fail" : margin == 0 ? "no further voter may fail" : "\(margin) may fail"
        let advice =
            if margin < 0 {
                recovery.groups[group.group.placement] ?? "run 'claviger recover --dry-run'"
            } else if absent.isEmpty, group.electorate().hasTwoRegions {
                "follow the advice for the placement's regions"
            } else if absent.isEmpty {
                "after a recovery, start the group's other nodes; otherwise apply a topology that gives the group "
                    + "three voters"
            } else {
                "get \(absent.joined(separator: ", ")) working before any other node is stopped"
            }
        add(
            margin < 0 ? .failure : margin == 0 || !absent.isEmpty ? .warning : .ok, .quorum, group.name,
            "\(Self.census(of: group)): \(outlook)", advice: advice)
    }

    /// Without a majority every non-voter goes stale, and the group's own finding says what to do.
    private mutating func examineNonVoters(of group: GroupHealth) {
        let all = group.group.nonVoters
        guard !all.isEmpty, group.hasMajority else { return }
        let absent = group.absentNonVoters
        let census = "\(all.count - absent.count) of \(all.count) non-voters work"
        let names = absent.joined(separator: ", ")
        add(
            absent.isEmpty ? .ok : .warning, .quorum, group.name,
            absent.isEmpty
                ? census : "\(census): writes go on, but rotations, wipes and destruction receipts wait for \(names)",
            advice: "get \(names) working; remove a non-voter that is permanently lost with 'claviger node remove NODE "
                + "--abandon NODE'")
    }

    /// A voter that runs without a leader does not work, but must not read as a node that is down.
    private static func census(of group: GroupHealth) -> String {
        let working = group.voters.count - group.absent.count
        let leaderless = group.absent.count { voter in group.running.contains { $0.node == voter } }
        guard leaderless > 0 else { return "\(working) of \(group.voters.count) voters work" }
        return "\(working + leaderless) of \(group.voters.count) voters run, \(leaderless) of them without a confirmed "
            + "leader"
    }

    private mutating func examineHistory(of group: GroupHealth, _ recovery: RecoveryHints) {
        let advice =
            "stop the nodes that the last recovery or restore gave up, and keep their disks and audit logs: they may "
            + "have writes that the other nodes lack"
        if !group.rivals.isEmpty {
            let leaders = group.rivals.map { "\($0.node) in term \($0.replica.term)" }.joined(separator: " and ")
            add(.failure, .history, group.name, "has rival leaders: \(leaders)", advice: advice)
        }
        if let (restored, former) = group.displaced {
            let names = former.joined(separator: ", ")
            add(
                .failure, .history, group.name,
                "\(restored) has the restored history, but an earlier history is still at \(names)",
                advice: recovery.nodes[restored] ?? advice)
        }
        if let node = group.holderOfLaterHistory {
            let names = group.running.map(\.node).joined(separator: ", ")
            add(
                .failure, .history, group.name,
                "\(node) has a later history than the one in service at \(names), which may serve disabled keys",
                advice: recovery.nodes[node] ?? "keep the disk of \(node), and run 'claviger recover'")
        }
        guard let (one, other) = group.diverged else { return }
        add(
            .failure, .history, group.name,
            "\(one.node) and \(other.node) have different histories at entry \(one.replica.applied)", advice: advice)
    }

    private mutating func examineLosses(
        among nodes: [FederationHealth.Node], of groups: [GroupHealth], planned: [String]
    ) {
        for region in Set(nodes.map(\.region)).sorted() {
            examineLoss(of: "region \(region)", nodes.filter { $0.region == region }, in: groups)
        }
        for cloud in Set(nodes.map(\.cloud)).sorted() where !cloud.isEmpty {
            let lost = nodes.filter { $0.cloud == cloud }
            guard !examineGoals(atLossOf: cloud, lost.map(\.name), in: groups) else { continue }
            if Set(lost.map(\.region)).count > 1 { examineLoss(of: "cloud \(cloud)", lost, in: groups) }
        }
        guard !planned.isEmpty else { return }
        let lost = nodes.filter { planned.contains($0.region) }
        examineLoss(of: planned.joined(separator: " + "), lost, in: groups, isPlanned: true)
    }

    /// Warns where the voters, even if all work, contradict `survive: cloud`. Returns whether they do.
    private mutating func examineGoals(atLossOf cloud: String, _ lost: [String], in groups: [GroupHealth]) -> Bool {
        guard groups.contains(where: \.hasCloudGoal) else { return false }
        let broken = groups.filter {
            ($0.hasCloudGoal || $0.isDirectory) && $0.hasMajority && !$0.isMeantToSurvive(lossOf: lost)
        }
        for group in broken where group.isDirectory {
            add(
                .warning, .loss, "cloud \(cloud)",
                "if it failed now, the directory would have no majority: placements with 'survive: cloud' would keep "
                    + "working, but no node could be replaced, no replica moved and no certificate revoked",
                advice: "use 'claviger topology apply' to spread directory.voters over three clouds")
        }
        for group in broken where !group.isDirectory {
            add(
                .warning, .loss, "cloud \(cloud)",
                "if it failed now, no majority would be left in \(group.name), although it has 'survive: cloud'",
                advice: "start the placement's other holders, so that they vote again")
        }
        return !broken.isEmpty
    }

    private mutating func examineLoss(
        of subject: String, _ nodes: [FederationHealth.Node], in all: [GroupHealth], isPlanned: Bool = false
    ) {
        let lost = nodes.map(\.name)
        // A group without a majority has its own finding, and is not every region's fault.
        let groups = all.filter { isPlanned || $0.hasMajority }
        guard !groups.isEmpty else { return }
        // Whoever is about to stop a node needs voters that count now, and not such as may still serve.
        let away = { (group: GroupHealth) in isPlanned ? group.absent + group.unconfirmed : group.absent }
        let broken = groups.filter { $0.margin(without: lost + away($0)) < 0 }
        guard !broken.isEmpty else {
            return add(.ok, .loss, subject, "if it failed now, no group would lose its majority", advice: "")
        }
        // What would break with all nodes well is the topology's choice, as with `survive: node`.
        let weakened = broken.filter { $0.isMeantToSurvive(lossOf: lost) }
        let missed = Set(weakened.flatMap { away($0) + $0.absentWitnesses }).subtracting(lost).sorted()
        let advice =
            if !missed.isEmpty {
                "get \(missed.joined(separator: ", ")) working first"
            } else if let unrecorded = weakened.first(where: { $0.group.witness != nil }) {
                "wait until both regions have every write of \(unrecorded.name)"
            } else {
                "to survive that failure, use 'claviger topology apply' to put most voters of each group elsewhere"
            }
        let isChosen = missed.isEmpty && weakened.allSatisfy { $0.group.witness == nil }
        add(
            isPlanned ? .failure : isChosen ? .note : .warning, .loss, subject,
            "if it failed now, no majority would be left in \(broken.map(\.name).joined(separator: ", "))",
            advice: advice)
    }
}

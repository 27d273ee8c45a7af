/// The judgement of one node. Its advice has to be harmless in every state of the federation, which one node does not
/// know. What depends on majorities comes from `RecoveryHints`.
extension Diagnosis {
    static let askDoctor = "run 'claviger doctor', and keep this node's disk until the doctor names the next command"
    private static let readLog =
        "if this persists, read the node's log: nodes/NODE/log in the directory of a local federation (.local), "
        + "'journalctl -u clavigerd' under systemd, or 'kubectl logs' of its pod"

    /// Judges a node by its own facts. `now` is in milliseconds since 1970.
    package init(of node: NodeFacts, now: Int64) {
        self.init()
        examineStanding(of: node)
        examineReplicas(of: node)
        for remnant in node.remnants { examine(remnant, of: node.name) }
        if let seals = node.seals { examine(seals, of: node.name) }
        if let audit = node.audit { examine(audit, of: node.name) }
        if let heads = node.auditHeads { examine(heads, of: node.name) }
        for export in node.exports ?? [] { examine(export, of: node.name) }
        for placement in node.placements {
            examineService(in: placement, of: node.name)
            examineRestore(of: placement)
            if let backups = placement.backups { examine(backups, of: placement.name, now: now) }
            examine(unsharedWrites: placement.unsharedWrites, of: placement.name)
            if let held = placement.heldDestructions { examine(heldDestructions: held, of: placement.name) }
            if let overdue = placement.overdueSchedules { examine(overdueSchedules: overdue, of: placement.name) }
            if let overdue = placement.overdueLeases { examine(overdueLeases: overdue, of: placement.name) }
            for partner in placement.partners { examine(partner, of: placement.name, now: now) }
            examineWatches(of: placement, at: node.name)
        }
        if let problem = node.certificateProblem {
            add(.failure, .certificate, node.name, problem, advice: Self.replaceCertificate)
        } else if let end = node.certificateEnds {
            examine(certificateEnd: end, of: node.name, now: now)
        }
        examineRenewal(of: node)
        for subject in node.refusedFiles {
            add(
                .failure, .certificate, node.name,
                "refuses the new files of its \(subject), and would not start with them",
                advice: "do not restart the node; mend the files or their Secret, as its log says")
        }
        examine(foreignAuthorities: node.foreignAuthorities, of: node.name)
        if let kmip = node.kmip { examine(kmip, of: node.name, now: now) }
        if let host = node.host { examine(host, of: node.name, usableDescriptors: node.usableDescriptors) }
        if let memory = node.memory { examine(memory, of: node.name) }
    }

    private mutating func examineStanding(of node: NodeFacts) {
        switch node.standing {
        case .member: add(.ok, .membership, node.name, "is a member", advice: "")
        case .unregistered:
            add(.warning, .membership, node.name, "is not registered in the directory yet", advice: Self.readLog)
        case .notJoined:
            add(
                .failure, .membership, node.name, "is running, but has not joined the federation and holds no data",
                advice: "read the node's /readyz, and check that it reaches the peer ports of the other nodes")
        case .unknown:
            add(
                .failure, .membership, node.name, "is running, but its peers know no node of this name",
                advice: "add the node to the topology file, and run 'claviger topology apply FILE'")
        case .turnedAway:
            add(
                .failure, .membership, node.name, "is running, but is turned away: its peers know it with another disk",
                advice: Self.askDoctor)
        case .fenced(let reason):
            add(.failure, .membership, node.name, "is fenced and refuses all calls (\(reason))", advice: Self.askDoctor)
        }
    }

    private mutating func examineReplicas(of node: NodeFacts) {
        // A fenced node has stopped all of them, and its own finding says why.
        if case .fenced = node.standing { return }
        let before = findings.count
        if node.isDraining { add(.warning, .node, node.name, "the node is draining", advice: Self.readLog) }
        if node.isIsolated {
            add(
                .warning, .node, node.name, "the node is out of service for a drill",
                advice: "wait until the drill ends")
        }
        for replica in node.replicas {
            guard let complaint = Self.complaint(about: replica) else { continue }
            let advice = Self.advice(about: replica, at: node.name)
            add(
                replica.hasDiverged ? .failure : .warning, .node, node.name, complaint, advice: advice,
                placement: replica.placement)
        }
        let refusesSome = node.placements.contains { if case .refuses = $0.service { true } else { false } }
        guard findings.count == before, node.standing == .member else { return }
        add(.ok, .node, node.name, refusesSome ? "its replicas are running" : "serves", advice: "")
    }

    private static func advice(about replica: NodeFacts.Replica, at node: String) -> String {
        guard let reason = replica.stopped else {
            let isOnlyCutOff = replica.isCutOff && !replica.isStale && !replica.leader.isEmpty
            return isOnlyCutOff ? "check the network between the peer ports, in both directions" : readLog
        }
        guard !replica.hasDiverged else {
            return "the replica and its leader have different histories: keep this disk, and run 'claviger recover'"
        }
        // A node before 0.4 tells that in words alone, and cannot be fenced by an order.
        let rejoin = "claviger node rejoin \(node)"
        if reason.hasPrefix("this replica is quarantined") {
            return
                "the store may have been rolled back, and may have wiped epoch keys again. If all groups have a "
                + "majority, stop the node, remove 'store' from its data directory, start it, and run '\(rejoin)'. "
                + DiskAdvice.salvageFirst
        }
        guard reason.hasSuffix("acknowledged writes are gone there") else { return readLog }
        guard replica.placement.isEmpty else {
            return
                "the replica has writes that its leader lacks, so keep its disk. If a recovery gave them up and all "
                + "groups have a majority, set the disk aside, start the node with an empty one, and run '\(rejoin)'. "
                + DiskAdvice.salvageFirst
        }
        return
            "the node learns of no more revocations. If the directory was recovered without it, keep its disk: stop "
            + "the node, run '\(rejoin)' and '\(rejoin) --keep-stores', and start it"
    }

    private static func complaint(about replica: NodeFacts.Replica) -> String? {
        if let reason = replica.stopped { return "\(replica.name) stopped here: \(reason)" }
        if replica.leader.isEmpty { return "\(replica.name) has no leader here" }
        guard replica.isStale || replica.isCutOff else { return nil }
        guard let age = replica.age else { return "\(replica.name) was never confirmed by a quorum here" }
        return "\(replica.name) was last confirmed \(age) ms ago here"
    }

    private mutating func examine(_ seals: [NodeFacts.Seal], of node: String) {
        let failed = seals.filter { $0.proof == .failed }.map(\.name).joined(separator: ", ")
        let passed = seals.filter { $0.proof == .passed && !$0.isEscrow }
            .map { $0.keyVersion.isEmpty ? $0.name : "\($0.name) (key version \($0.keyVersion))" }
            .joined(separator: ", ")
        for seal in seals where seal.isRewrapFailing && seal.proof != .failed {
            add(
                .warning, .seal, node, "seal \(seal.name) cannot wrap with its key, so it cannot follow a rotation",
                advice: "destroy no version of the key; run 'claviger seal rewrap' on the node's machine for the cause")
        }
        for seal in seals {
            for flaw in seal.flaws { report(flaw, of: seal.name, at: node) }
        }
        let advice = "do not restart the node; run 'claviger seal list' on its machine to see what is wrong"
        switch (failed.isEmpty, passed.isEmpty) {
        case (true, false): add(.ok, .seal, node, "a restart would unseal with \(passed)", advice: "")
        case (false, false): add(.warning, .seal, node, "seal \(failed) fails; \(passed) still works", advice: advice)
        case (false, true):
            add(.failure, .seal, node, "seal \(failed) fails: after a restart the node stays sealed", advice: advice)
        case (true, true):
            add(
                .note, .seal, node, "no automatic seal has been tested since the node started",
                advice: "run 'claviger seal list' on the node's machine before you restart it")
        }
    }

    private mutating func examine(_ audit: NodeFacts.AuditState, of node: String) {
        switch audit {
        case .good: add(.ok, .audit, node, "the audit log accepts records", advice: "")
        case .slow:
            add(
                .note, .audit, node, "the audit log is slow",
                advice: "if this persists, move the audit log to a faster disk")
        case .failing:
            add(
                .failure, .audit, node, "the audit log accepts no records, so calls fail",
                advice: "free space on the node's audit disk, or repair the disk; the node recovers automatically")
        }
    }

    private mutating func examineService(in placement: NodeFacts.Placement, of node: String) {
        let name = placement.name
        switch placement.service {
        case .serves: add(.ok, .serving, node, "serves \(name)", advice: "", placement: name)
        case .excluded:
            add(
                .note, .serving, node, "its region is not among servePlaintextAt of \(name)",
                advice: "send calls to another holder", placement: name)
        case .refuses(let reason): add(.warning, .serving, node, reason, advice: Self.askDoctor, placement: name)
        }
    }

    private mutating func examine(overdueLeases count: Int, of name: String) {
        let leases = count == 0 ? "no lease" : count == 1 ? "1 lease" : "\(count) leases"
        add(
            count == 0 ? .ok : .warning, .lease, name, "the removal of a database account is overdue for \(leases)",
            advice: "check that claviger-database runs, and see its log, because the passwords may still "
                + "work; 'claviger lease list' shows the accounts", placement: name)
    }

    private mutating func examine(heldDestructions count: Int, of name: String) {
        let keys = count == 0 ? "no key" : count == 1 ? "1 key" : "\(count) keys"
        add(
            count == 0 ? .ok : .warning, .destruction, name,
            "records of Kubernetes clusters hold back the scheduled destruction of \(keys)",
            advice: "run 'claviger kubernetes list', and 'claviger key cancel-destroy' for the versions that it names: "
                + "an API server that restarts cannot read their data", placement: name)
    }

    private mutating func examine(overdueSchedules count: Int, of name: String) {
        let secrets = count == 0 ? "no secret" : count == 1 ? "1 secret" : "\(count) secrets"
        add(
            count == 0 ? .ok : .warning, .schedule, name, "the next generated version is overdue for \(secrets)",
            advice: "run 'claviger secret schedule list \(name)'; 'claviger secret generate' with the listed --rule, "
                + "--field and --every makes the version now, or says why that fails", placement: name)
    }

    private mutating func examineRestore(of placement: NodeFacts.Placement) {
        let name = placement.name
        let text: String
        let advice: String
        switch placement.restore {
        case nil: return add(.ok, .restore, name, "no restore is under way", advice: "", placement: name)
        case .loading:
            text = "a restore has not finished, so the placement serves no requests"
            advice =
                "if no restore is running, run 'claviger recover' or 'claviger restore \(name)' again with the same "
                + "options, or abandon the restore with 'claviger restore \(name) --abandon'"
        case .redoing:
            text = "lost disables and revocations have not been repeated yet, so the placement serves no requests"
            advice = "run 'claviger recover --audit FILE', or 'claviger placement open \(name) --redo --audit FILE'"
        case .held:
            text = "is held after a restore or recovery, so only operators are served"
            advice = "check the placement's keys and policies, then run 'claviger placement open \(name)'"
        case .discarding:
            text = "a restore is being abandoned, so the placement serves no requests"
            advice = "if that was interrupted, run 'claviger restore \(name) --abandon'"
        }
        add(.failure, .restore, name, text, advice: advice, placement: name)
    }
}

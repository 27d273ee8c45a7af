package import Administration
package import ClientAPI
import Files
import HistoryMessages
import KeyModel
package import NIOCore
package import ObjectStorage
import ProgramSupport

/// Continues a placement, or the directory, from its most advanced survivor after the loss of a majority.
package struct PlacementRecovery {
    /// What a recovery keeps and loses.
    package struct Outcome: Encodable {
        struct Survivor: Encodable {
            let node: String
            let lastTerm, lastIndex, commit: UInt64
        }

        let survivors: [Survivor]
        let lost: [String]
        @Nullable var confirmed: String?
        let later: [LostChange]
        let auditReach: [String]
        var warnings: [String] = []
        var placementsInNeed: [String] = []
        var returned: [String] = []
        var newestBackup: BackupVerdict?
        var recovered = false
    }

    private typealias Plan = Claviger_V1_RecoverResponse

    package var approvals: [Claviger_V1_RecoverRequest.Approval] = []
    /// The fenced node from which the directory is recovered, if no other is left.
    package var fromFenced: String?
    /// Where the newest backup is looked for, to compare it with the survivor.
    package var backups: ObjectLocation?
    /// The paths of audit exports.
    package var exports: [String] = []
    /// Whether the disables and revocations in the exports are repeated.
    package var redo = false
    /// Whether the placement serves only operators afterwards.
    package var hold = false
    /// Where the text is written that approvers sign in files.
    package var requestPath: String?
    /// A dry run needs no approvals, and ends after `confirm` has got the consequences.
    package var isDryRun = false

    /// Nil for the directory.
    private let name: String?
    /// For each call of the recovery.
    private let timeout: TimeAmount
    private var directory: Bool { name == nil }

    package init(of name: String?, timeout: TimeAmount) {
        self.name = name
        self.timeout = timeout
    }

    /// Plans the recovery, and carries it out if it has its approvals and `confirm` agrees.
    package func run(in federation: some FederationConnector, confirm: RestoreInputs.Confirm) async throws -> Outcome {
        try await federation.use { client in
            let records = try await federation.evidence(in: exports, placement: name ?? "")
            if redo { try PlacementOpening.check(records) }
            return try await recover(records, by: client, confirm: confirm)
        }
    }

    /// The outcome for people, with what to do next.
    package func text(of result: Outcome) -> String {
        guard result.recovered else { return "nothing was changed" }
        var text = "recovered, with only one copy until the other nodes are back"
        let absent = result.lost.filter { !result.returned.contains($0) }.joined(separator: ", ")
        if !result.placementsInNeed.isEmpty {
            text +=
                ": keep the disks of \(absent) until \(result.placementsInNeed.joined(separator: ", ")) is recovered"
        } else if !absent.isEmpty, fromFenced != nil {
            text += ": keep the disks of \(absent) until every placement is recovered"
        } else if !absent.isEmpty {
            text += ": start \(absent) with their disks or else with empty ones, and run `claviger recover`"
        }
        if hold, let name { text += "\nonly operators are served until `claviger placement open \(name)`" }
        return text
    }

    private func recover(_ records: AuditEvidence, by client: FailoverClient, confirm: RestoreInputs.Confirm)
        async throws -> Outcome
    {
        var call = Claviger_V1_RecoverRequest()
        call.placement = name ?? ""
        call.approvals = approvals
        call.redo = redo && !directory
        call.hold = hold
        call.fencedNode = fromFenced ?? ""
        let plan = try await plan(call, client)
        guard let best = plan.survivors.first else { throw CommandFailure("the node reported no surviving replica") }
        guard plan.knowsOptions || !redo && !hold && fromFenced == nil else {
            throw CommandFailure("node \(best.node) runs an older release, which supports neither --redo nor --hold")
        }
        if redo, directory {
            call.revocations = records.lostRevocations(revoked: plan.revoked).compactMap(\.revokes)
            // The node checks them as it would in the real run.
            _ = try await send(call, to: best.node, client)
        }
        let loss = try await loss(by: records, after: plan, best, client)
        var result = Outcome(
            survivors: plan.survivors.map {
                .init(node: $0.node, lastTerm: $0.lastTerm, lastIndex: $0.lastIndex, commit: $0.commit)
            }, lost: plan.lost, confirmed: Timestamp.text(plan.confirmed),
            later: loss.changes, auditReach: loss.reach)
        result.warnings = plan.warnings
        result.placementsInNeed = plan.placementsInNeed
        result.returned = plan.returned
        if !directory {
            result.newestBackup = try await BackupVerdict(
                of: call.placement, in: client.describeFederation().clusterID, with: survivor(best, of: plan, client),
                at: backups, known: plan.backupLocations)
        }
        if let requestPath, !plan.request.isEmpty {
            try PrivateFile.write(plan.request, to: requestPath, mode: 0o644, replacing: true)
        }
        guard isDryRun || plan.approvedBy.count >= plan.threshold else {
            Console.complain(consequences(result, loss))
            throw CommandFailure(
                "the recovery has \(plan.approvedBy.count) of \(plan.threshold) valid approvals: have approvers run "
                    + "`claviger approval sign` on the file from --request, and pass their files with --approval")
        }
        guard try confirm(consequences(result, loss)), !isDryRun else { return result }
        call.fromIndex = best.lastIndex
        result.recovered = try await send(call, to: best.node, client).done
        if call.redo, result.recovered { try await PlacementOpening(client, call.placement, records).run() }
        return result
    }

    private func survivor(_ best: Plan.Survivor, of plan: Plan, _ client: FailoverClient) async
        -> BackupVerdict.Survivor
    {
        // A caller who may not ask for the status gets a comparison by rank.
        let replica = try? await client.nodeStatus(node: best.node).groups.first { $0.id == plan.group }
        return BackupVerdict.Survivor(
            position: HistoryPosition(generation: plan.generation, term: best.lastTerm, index: best.lastIndex),
            end: replica.flatMap { TrailPlace($0.rows.end) }, isApplied: replica?.applied == best.lastIndex,
            confirmed: plan.confirmed)
    }

    private func loss(
        by records: AuditEvidence, after plan: Plan, _ best: Plan.Survivor, _ client: FailoverClient
    ) async throws -> LossReport {
        guard directory else {
            let position = HistoryPosition(generation: plan.generation, term: best.lastTerm, index: best.lastIndex)
            let origin = Restoration.Origin(backup: "", group: plan.group, position: position, time: plan.confirmed)
            return try await LossReport(
                records, after: origin, beside: KnownHistory(plan.history), redoes: redo, client)
        }
        let changes = records.directoryChanges(
            revoked: plan.revoked, afterTerm: best.lastTerm, index: best.lastIndex, lastCommand: plan.lastCommand,
            trail: Trail(plan.history.trail))
        // A fenced node does not describe the federation.
        let described = records.files.isEmpty || fromFenced != nil ? .init() : try await client.describeFederation()
        let reach = records.reach(after: plan.lastCommand, in: described)
        return LossReport(records, changes: changes, reach: reach, redoes: redo)
    }

    /// The plan of the survivor with the most advanced log. Any one tells who that is.
    private func plan(_ call: Claviger_V1_RecoverRequest, _ client: FailoverClient) async throws -> Plan {
        guard fromFenced == nil else { return try await send(call, to: nil, client) }
        let choice = try SurvivorChoice(for: name, in: await FederationSurvey.take(client))
        let first = choice.first
        let seen = try await send(call, to: first, client)
        var plan =
            seen.survivors.first?.node == first ? seen : try await send(call, to: seen.survivors.first?.node, client)
        try choice.check(plan)
        if !client.asksOthers {
            plan.warnings.append("with --only, the other nodes were not asked whether they run or have later writes")
        }
        return plan
    }

    private func send(_ call: Claviger_V1_RecoverRequest, to node: String?, _ client: FailoverClient) async throws
        -> Plan
    {
        guard fromFenced == nil else { return try await client.recoverAtFencedNode(call, timeout: timeout) }
        return try await client.call(.recover, call, node: node, placement: call.placement, timeout: timeout)
    }

    private func consequences(_ result: Outcome, _ loss: LossReport) -> String {
        let rows = result.survivors.map { [$0.node, "\($0.lastTerm)", "\($0.lastIndex)", "\($0.commit)"] }
        let since = result.confirmed.map { "were acknowledged after \($0)" } ?? "this node never received"
        let lost = result.lost.map { result.returned.contains($0) ? "the former \($0)" : $0 }
        let verb = lost.count == 1 ? "is" : "are"
        let givenUp = lost.isEmpty ? "" : "; \(lost.joined(separator: ", ")) \(verb) given up permanently"
        let fence = fromFenced.map { "WARNING: \($0) was fenced, so all writes since that recovery are lost too" }
        let lines: [String?] = [
            Output.table(["survivor", "last term", "last entry", "known as committed"], rows), "",
            "the whole log of \(rows[0][0]) is kept\(givenUp)",
            "any writes after entry \(rows[0][2]) are lost: those that \(since)", fence,
            result.newestBackup?.text, loss.text,
        ]
        return (lines.compactMap(\.self) + result.warnings.map { "WARNING: \($0)" }).joined(separator: "\n")
    }
}

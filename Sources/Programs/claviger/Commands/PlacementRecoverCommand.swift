import Administration
import ArgumentParser
import BackupJobs
import ClientAPI
import Files
import HistoryMessages
import KeyModel
import NIOCore
import ObjectStorage
import ProgramSupport
import Verification

/// `claviger placement recover`
struct PlacementRecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover", abstract: "Recovers a placement that has permanently lost the majority of its holders.",
        discussion:
            "Voters and non-voters that do not answer are fenced. A fenced node stops serving as soon as it learns of "
            + "the recovery. `claviger recover` takes this step and all others that a disaster requires.")

    private typealias Plan = Claviger_V1_RecoverResponse

    private struct Result: Encodable {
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

    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The name of the placement.", valueName: "placement"))
    var name: RequiredName?

    @Flag(help: "Recovers the directory. If the directory has also lost its majority, recover it first.")
    var directory = false

    @Option(
        help: ArgumentHelp(
            "With --directory: recovers from this fenced node, if no other node is left.", valueName: "node"))
    var fromFenced: String?

    @Option(
        help: .location("The location of the backups, whose newest is compared with the survivor"),
        transform: ObjectLocation.init(argument:))
    var backups: ObjectLocation?

    @OptionGroup var evidence: AuditFiles

    @Flag(help: "Repeats the disables and revocations in the --audit files before the placement serves requests.")
    var redo = false

    @Flag(help: "Serves only operators until you run `placement open`.")
    var hold = false

    @Option(help: ArgumentHelp("The file to which the request for the approvers is written.", valueName: "file"))
    var request: String?

    @Option(
        help: ArgumentHelp("A file written by `approval sign`. Repeat the option for each approver.", valueName: "file")
    )
    var approval: [String] = []

    @OptionGroup var consent: Consent

    func validate() throws {
        guard directory == (name == nil) else { throw ValidationError("specify a placement, or --directory") }
        guard !redo || !evidence.audit.isEmpty else { throw ValidationError("--redo requires --audit") }
        guard !directory || !hold && backups == nil else {
            throw ValidationError("--hold and --backups apply only to a placement, because the directory has no keys")
        }
        guard fromFenced.map({ directory && !$0.isEmpty }) ?? true else {
            throw ValidationError("--from-fenced requires a node, and --directory")
        }
    }

    func run() async throws {
        var call = Claviger_V1_RecoverRequest()
        call.placement = name?.text ?? ""
        call.approvals = try approval.map(SignedApproval.read)
        call.redo = redo && !directory
        call.hold = hold
        call.fencedNode = fromFenced ?? ""
        let result = try await federation.use { try await recover(call, $0) }
        try federation.output.item(result, text: result.recovered ? outcome(result) : "nothing was changed")
    }

    private func recover(_ asked: Claviger_V1_RecoverRequest, _ client: FailoverClient) async throws -> Result {
        var call = asked
        let records = try await evidence.read(placement: call.placement, for: federation)
        if redo { try PlacementOpening.check(records) }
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
        var result = Result(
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
        if let request, !plan.request.isEmpty {
            try PrivateFile.write(plan.request, to: request, mode: 0o644, replacing: true)
        }
        guard consent.dryRun || plan.approvedBy.count >= plan.threshold else {
            Console.complain(consequences(result, loss))
            throw CommandFailure(
                "the recovery has \(plan.approvedBy.count) of \(plan.threshold) valid approvals: have approvers run "
                    + "`claviger approval sign` on the file from --request, and pass their files with --approval")
        }
        guard try consent.isGiven(to: "Recover", after: consequences(result, loss)) else { return result }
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
        let survey = try await FederationSurvey.take(client)
        let group = directory ? 1 : survey.placement(named: call.placement)?.group
        let forgotten = directory ? nil : survey.replicas(named: call.placement).first { $0.status.id != group }
        let adoption = forgotten.map {
            "node \($0.node) has a replica that the directory has forgotten: run `claviger recover`, or "
                + "`claviger placement adopt`"
        }
        guard let group else { throw CommandFailure(adoption ?? "there is no placement '\(call.placement)'") }
        let replicas = survey.federation.nodes.compactMap { Replica(of: group, at: $0.name, in: survey) }
        let holders = replicas.filter { !$0.isNodeFenced }.map(\.node)
        // An older replica of a placement may not know the holder of a later one.
        let latest = replicas.filter { !$0.isNodeFenced }.max { $0.end < $1.end }
        guard let first = directory ? holders.first : latest?.node else {
            try refuse(for: replicas.max { $0.end < $1.end })
            throw CommandFailure(adoption ?? "no node that answers has any of its data left: see `claviger recover`")
        }
        if !directory, let latest { try refuseEarlierHistory(than: latest, among: replicas) }
        let seen = try await send(call, to: first, client)
        var plan =
            seen.survivors.first?.node == first ? seen : try await send(call, to: seen.survivors.first?.node, client)
        // The survivor may be the one that is cut off.
        if let alive = plan.lost.first(where: holders.contains) {
            throw CommandFailure(
                "node \(alive) is not lost: it answers this command, although the survivors cannot reach it")
        }
        if let best = plan.survivors.first, !directory {
            let end = HistoryPosition(generation: 0, term: best.lastTerm, index: best.lastIndex)
            try refuse(for: replicas.filter { $0.isNodeFenced && $0.end > end }.max { $0.end < $1.end })
        }
        if !client.asksOthers {
            plan.warnings.append("with --only, the other nodes were not asked whether they run or have later writes")
        }
        return plan
    }

    /// Throws if holders that missed a recovery are in service. Each history may have keys that the other lacks.
    private func refuseEarlierHistory(than kept: Replica, among replicas: [Replica]) throws {
        let earlier = replicas.filter { $0.isLed && $0.end.term < kept.end.term }.map(\.node).joined(separator: ", ")
        guard kept.isKept, !earlier.isEmpty else { return }
        throw CommandFailure(
            "node \(kept.node) keeps a later history than the one in service at \(earlier), and each may have keys "
                + "that the other lacks. From feature level 6 on, `claviger recover` keeps the keys of both. To "
                + "continue the later one, back up the placement, stop \(earlier), and retry this command. To give it "
                + "up, rejoin \(kept.node) with an empty disk. \(DiskAdvice.salvageFirst)")
    }

    /// Throws if a fenced node has more of the group than any other.
    private func refuse(for fenced: Replica?) throws {
        guard let fenced else { return }
        throw CommandFailure(
            "node \(fenced.node) is fenced, and has the most recent data, up to entry \(fenced.end.index) of term "
                + "\(fenced.end.term): run `claviger recover`, or run `claviger node rejoin \(fenced.node) "
                + "--keep-stores` and retry this command, or stop that node to give up its writes")
    }

    private func send(_ call: Claviger_V1_RecoverRequest, to node: String?, _ client: FailoverClient) async throws
        -> Plan
    {
        let timeout = TimeAmount.seconds(Int64(federation.seconds ?? 60))
        guard fromFenced == nil else { return try await client.recoverAtFencedNode(call, timeout: timeout) }
        return try await client.call(.recover, call, node: node, placement: call.placement, timeout: timeout)
    }

    private func consequences(_ result: Result, _ loss: LossReport) -> String {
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

    private func outcome(_ result: Result) -> String {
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
        if hold, let name { text += "\nonly operators are served until `claviger placement open \(name.text)`" }
        return text
    }
}

/// What one node that answers has of a group.
private struct Replica {
    let node: String
    let end: HistoryPosition
    let isNodeFenced: Bool
    /// Whether it has stopped and waits for a recovery.
    let isKept: Bool
    /// Whether it runs and knows a leader.
    let isLed: Bool

    init?(of group: UInt64, at node: String, in survey: FederationSurvey) {
        guard let status = survey.answer(of: node)?.status,
            let replica = status.groups.first(where: { $0.id == group && $0.applied > 0 }),
            status.fence.isEmpty || NodeFacts.Standing.fenced(status.fence).mayReturnWithStores
        else { return nil }
        self.node = node
        end = HistoryPosition(generation: 0, term: replica.lastTerm, index: replica.lastIndex)
        isNodeFenced = !status.fence.isEmpty
        isKept = replica.isFenced
        isLed = replica.stopped.isEmpty && !replica.leader.isEmpty
    }
}

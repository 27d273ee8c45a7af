import Administration
import ClientAPI
import Files
import HistoryMessages
import KeyModel
import NIOCore
import RecoveryPlanning

/// What came of a step, or of its rehearsal.
struct StepResult {
    /// For a person; empty if the step's own sentence says all.
    var details = ""
    /// The writes that the audit exports have, and that the step's base lacks. Nil for a step that chooses no base.
    var lost: [LostChange]?
    var merge: MergeReport?
}

/// A step cannot be taken without a person.
struct StepWaits: Error { let need: PlanNeed }

/// The directory has forgotten a move of the placement, which only the replica at this node can tell.
struct StepNeedsAdoption: Error { let placement, node: String }

/// The federation has changed since the facts were collected, or has yet to.
struct StepComesTooEarly: Error, CustomStringConvertible { let description: String }

/// Takes the steps of a plan by the calls that the single commands make too. It decides nothing.
struct RecoverySteps {
    let client: FailoverClient
    let inputs: RecoveryInputs
    let collector: RecoveryCollector
    let picture: RecoveryCollector.Picture

    init(
        _ client: FailoverClient, _ inputs: RecoveryInputs, _ collector: RecoveryCollector,
        _ picture: RecoveryCollector.Picture
    ) {
        self.client = client
        self.inputs = inputs
        self.collector = collector
        self.picture = picture
    }

    func take(_ step: PlanStep, isRehearsal: Bool) async throws -> StepResult {
        do {
            switch step {
            case .recoverDirectory(let node, let isFenced, _):
                return try await recover("", at: node, isFenced: isFenced, for: step, isRehearsal: isRehearsal)
            case .recover(let name, let node, _):
                return try await recover(name, at: node, isFenced: false, for: step, isRehearsal: isRehearsal)
            case .restore(let name, let source, let replaces):
                return try await restore(name, from: source, replaces: replaces, isRehearsal: isRehearsal)
            case .merge(let name, let source): return try await merge(source, into: name, isRehearsal: isRehearsal)
            case .discard(let name, let source): return try await discard(source, of: name, isRehearsal: isRehearsal)
            case .replaceNodes(let successors): return try await replace(successors, isRehearsal: isRehearsal)
            case .repeatWrites(let name) where isRehearsal: return try await lostWrites(of: name)
            case _ where isRehearsal: return StepResult()
            case .rejoinEmpty(let node): _ = try await client.rejoinNode(node, keepingStores: false)
            case .rejoinWithStores(let node): _ = try await client.rejoinNode(node, keepingStores: true)
            case .fence(let node): try await client.fenceNode(node)
            case .revoke(let subject): try await revoke(subject)
            case .adopt(let name, let node): try await adopt(name, at: node)
            case .redo(let name):
                let evidence = try collector.evidence(of: name)
                // The plan has no redo while an export is of a stranger.
                let opening = PlacementOpening(client, name, evidence, trustsStrangers: true)
                let outcome = try await opening.run(awaitingSources: true)
                // Other steps of the plan repeat revocations too, so a count of none would mislead.
                let text = outcome.revoked.isEmpty ? outcome.textOfChanges : outcome.text
                return StepResult(details: evidence.files.isEmpty ? "" : text)
            case .repeatWrites(let name):
                let history = KnownHistory(try await client.history(of: name))
                let writes = try collector.evidence(of: name).lostWrites(
                    beside: history, directory: picture.directoryTrail)
                try await client.repeat(writes + picture.facts.directoryWrites(lackedBy: name), in: name)
                _ = try await PlacementOpening(client, name, collector.evidence(of: name)).revokeCertificates()
            case .noteBackup(let name, let backup): try await note(backup, of: name)
            case .forgoRestore(let name): try await client.forgoRestore(of: name)
            case .startEmpty(let name): try await startEmpty(name)
            case .conclude(let name):
                try await client.history(of: name, .conclude, attempt: client.history(of: name).attempt)
            }
            return StepResult()
        } catch let error as ClientError where error.code == .approvalRequired {
            throw StepWaits(need: .approvals(step.placement ?? "the federation", detail: "\(error)"))
        }
    }

    private func lostWrites(of placement: String) async throws -> StepResult {
        let evidence = try collector.evidence(of: placement)
        var changes = evidence.lostRevocations(revoked: try await client.revocations().entries.map(\.subject))
        changes +=
            picture.histories[placement].map { evidence.lostChanges(beside: $0, directory: picture.directoryTrail) }
            ?? []
        let warnings = picture.facts.directoryWrites(lackedBy: placement).map { "warning: lost write: \($0.warning)" }
        let lines = (changes.isEmpty ? [] : [LostChange.briefTable(changes)]) + warnings
        var result = StepResult(details: lines.joined(separator: "\n"))
        result.lost = changes
        return result
    }

    private func revoke(_ subject: String) async throws {
        _ = try await client.setRevoked(true, subject: subject, reason: "repeated after a loss")
        // A node answers once it has the list. One that does not answer here learns of it from the directory.
        for node in picture.facts.nodes where node.state == .member {
            _ = try? await client.revocations(node: node.name, timeout: .seconds(3))
        }
    }

    // MARK: Groups

    /// An empty `placement` stands for the directory.
    private func recover(_ placement: String, at node: String, isFenced: Bool, for step: PlanStep, isRehearsal: Bool)
        async throws -> StepResult
    {
        let hasStages = picture.facts.featureLevel >= FeatureLevel.safeRestores
        let evidence = try collector.evidence(of: placement)
        var call = Claviger_V1_RecoverRequest()
        call.placement = placement
        call.approvals = inputs.approvals
        call.redo = hasStages && !placement.isEmpty
        call.fencedNode = isFenced ? node : ""
        var plan = try await planOfRecovery(call, at: node)
        if let best = plan.survivors.first, best.node != node { plan = try await send(call, to: best.node) }
        guard let best = plan.survivors.first else { throw StepComesTooEarly(description: "no replica has survived") }
        let group = picture.facts.placements.first { $0.name == placement }?.group ?? picture.facts.directory
        // The survivor may be the one that is cut off.
        let running = group.replicas.filter { $0.condition == .running }.map(\.node)
        let members = picture.facts.nodes.filter { $0.state == .member }.map(\.name)
        if let alive = plan.unheard(among: running.filter(members.contains)) {
            throw StepComesTooEarly(description: "\(alive) answers this command, and \(best.node) cannot reach it")
        }
        if plan.approvedBy.count < plan.threshold {
            let counted = "it has \(plan.approvedBy.count) of \(plan.threshold) approvals"
            throw try waiting(forApproversOf: placement, toSign: plan.request, detail: counted)
        }
        if placement.isEmpty, hasStages {
            call.revocations = evidence.lostRevocations(revoked: plan.revoked).compactMap(\.revokes)
        }
        guard isRehearsal else {
            call.fromIndex = best.lastIndex
            guard try await send(call, to: best.node).done else {
                throw StepComesTooEarly(description: "\(best.node) has not recovered the group")
            }
            return StepResult()
        }
        var result = StepResult(details: plan.warnings.map { "WARNING: \($0)" }.joined(separator: "\n"))
        guard !placement.isEmpty, !evidence.files.isEmpty else { return result }
        let position = HistoryPosition(generation: plan.generation, term: best.lastTerm, index: best.lastIndex)
        let origin = Restoration.Origin(backup: "", group: plan.group, position: position, time: plan.confirmed)
        result.add(
            try await LossReport(evidence, after: origin, beside: KnownHistory(plan.history), redoes: true, client))
        return result
    }

    private func planOfRecovery(_ call: Claviger_V1_RecoverRequest, at node: String) async throws
        -> Claviger_V1_RecoverResponse
    {
        do {
            return try await send(call, to: node)
        } catch let error as ClientError where error.reason == ReasonName.placementForgotten {
            throw StepNeedsAdoption(placement: call.placement, node: node)
        }
    }

    private func adopt(_ placement: String, at node: String) async throws {
        var call = Claviger_V1_RecoverRequest()
        call.placement = placement
        call.adopt = true
        call.fromIndex = 0
        _ = try await send(call, to: node)
    }

    private func send(_ call: Claviger_V1_RecoverRequest, to node: String) async throws -> Claviger_V1_RecoverResponse {
        let timeout = min(inputs.timeout, .seconds(15))
        guard call.fencedNode.isEmpty else { return try await client.recoverAtFencedNode(call, timeout: timeout) }
        return try await client.call(.recover, call, node: node, placement: call.placement, timeout: timeout)
    }

    /// Writes the text that the approvers sign, if the operator has named a file for it.
    func waiting(forApproversOf placement: String, toSign request: String, detail: String) throws -> StepWaits {
        var advice = "run the command again with --request FILE"
        if let path = inputs.requestPath {
            try PrivateFile.write(request, to: path, mode: 0o644, replacing: true)
            advice = "each runs 'claviger approval sign \(path)'. Pass their files with --approval"
        }
        return StepWaits(need: .approvals(placement, detail: "\(detail): \(advice)"))
    }

    // MARK: Nodes

    /// Each call takes the steps that need no wait. The replacements take turns, because each waits for the other lost
    /// nodes until those are replaced and abandoned too.
    private func replace(_ successors: [String: String], isRehearsal: Bool) async throws -> StepResult {
        let lost = successors.keys.sorted()
        var lines: [String] = []
        for node in lost {
            let answer = try await client.removeNode(
                node, successor: successors[node] ?? "", dryRun: isRehearsal, abandoning: [node])
            if let obstacle = answer.obstacles.first { throw CommandFailure(obstacle) }
            lines += answer.diff
        }
        let reminder = "remove \(lost.joined(separator: ", ")) from the topology file"
        return StepResult(details: isRehearsal ? lines.joined(separator: "\n") : reminder)
    }
}

extension StepResult {
    /// Adds what the audit exports say of the writes after a state.
    mutating func add(_ loss: LossReport) {
        lost = loss.changes
        let table = "these writes are lost, unless a merge or the redo brings them back:\n"
        let lines = [
            details, loss.changes.isEmpty ? "" : table + LostChange.briefTable(loss.changes),
            AuditEvidence.coverageText(loss.reach),
        ]
        details = lines.filter { !$0.isEmpty }.joined(separator: "\n")
    }
}

import Administration
package import ClientAPI
import KeyModel
import ProgramSupport
import RecoveryPlanning

/// Collects, plans and applies until the plan is empty, or waits for a person. All that must outlast a kill is in the
/// federation. This type remembers only what the operator has confirmed, and which steps do not work.
package final class RecoveryRun {
    /// Runs its argument with a new client. A client remembers incarnations, which a recovery can take back.
    package typealias Connect = ((FailoverClient) async throws -> Void) async throws -> Void

    /// A step that was tried, and is still in the plan.
    private struct Attempt {
        let firstEnded: ContinuousClock.Instant
        var lastEnded: ContinuousClock.Instant
        /// Nil if the node has accepted it.
        var failure: String?
    }

    private static let pause = Duration.milliseconds(300)
    /// How long a step may take to show, before it is taken again.
    private static let settlingTime = Duration.seconds(2)
    /// A wait is named after this time, so that a person can tell it from a hang.
    private static let quietTime = Duration.seconds(5)
    /// Replicas are copied meanwhile.
    private static let patienceWithMoves = Duration.seconds(600)

    private let inputs: RecoveryInputs
    private let collector: RecoveryCollector
    /// Nil for a dry run. It throws if the operator does not confirm.
    private let confirm: (() throws -> Void)?
    private var orders: DisasterOrders
    private var obstacles: [PlanStep: PlanNeed] = [:]
    /// By placement: the node that has told of it.
    private var forgottenMoves: [String: String] = [:]
    private var attempts: [PlanStep: Attempt] = [:]
    private var waitingSince: [PlanWait: ContinuousClock.Instant] = [:]
    private var said: Set<String> = []
    private var hasCheckedOrders = false
    private var heardNodes: Set<String> = []
    private var rehearsed: [PlanStep: StepResult] = [:]
    private var confirmed: Set<PlanStep> = []
    private var previewed: Set<PlanStep> = []
    private var done: [PlanStep] = []
    private var merges: [MergeReport] = []
    private var report: RecoveryReport?

    package init(_ inputs: RecoveryInputs, confirm: (() throws -> Void)?) {
        self.inputs = inputs
        self.confirm = confirm
        collector = RecoveryCollector(inputs)
        orders = inputs.orders
    }

    package func run(connect: Connect) async throws -> RecoveryReport {
        // A wrong file is refused before anything changes.
        for file in try collector.evidence(of: "").files where file.placements.isEmpty {
            Console.complain("warning: \(file.path) has no record")
        }
        var lastAnswer: ContinuousClock.Instant?
        let began = ContinuousClock.now
        while true {
            do {
                try await connect { try await round($0) }
                lastAnswer = .now
            } catch let error as ClientError where error.mayPass {
                // A federation that has never answered is most likely named wrongly.
                let isUnheard = lastAnswer == nil && error.code == .unreachable
                guard !isUnheard, .now < (lastAnswer ?? began) + inputs.patience else { throw error }
            }
            if let report { return report }
            try await Task.sleep(for: Self.pause)
        }
    }

    private func round(_ client: FailoverClient) async throws {
        var picture = try await collector.picture(client, orders: orders)
        picture.facts.obstacles = obstacles
        heardNodes.formUnion(picture.facts.nodes.filter { $0.state != .silent }.map(\.name))
        picture.facts.heardNodes = heardNodes
        for (place, placement) in picture.facts.placements.enumerated() where placement.forgottenAt == nil {
            picture.facts.placements[place].forgottenAt = forgottenMoves[placement.name]
        }
        picture.facts.overdueWaits = Set(waitingSince.filter { .now - $0.value > inputs.patience }.keys)
        let plan = DisasterPlan(picture.facts)
        for wait in plan.waits where waitingSince[wait] == nil { waitingSince[wait] = .now }
        waitingSince = waitingSince.filter { plan.waits.contains($0.key) || plan.needs.contains(.stalled($0.key)) }
        explain(picture)
        attempts = attempts.filter { step, _ in plan.entries.contains { $0.step == step } }
        let steps = RecoverySteps(client, inputs, collector, picture)

        let unrehearsed = plan.readySteps.filter { rehearsed[$0] == nil }
        for step in unrehearsed where isDue(step) {
            rehearsed[step] = await attempt(step, with: steps, isRehearsal: true)
        }
        guard obstacles == picture.facts.obstacles else { return }
        let ready = plan.readySteps.filter { rehearsed[$0] != nil }
        let isAtRest = plan.readySteps.isEmpty && plan.waits.isEmpty
        guard let confirm, !isAtRest else {
            guard ready == plan.readySteps else { return }
            for step in ready { tell(rehearsed[step]?.details) }
            report = try report(on: plan, picture)
            return
        }
        if ready.contains(where: needsConsent) {
            Console.complain(plan.stepsText)
            for step in ready { tell(rehearsed[step]?.details) }
            try confirm()
            confirmed.formUnion(ready)
            previewed.formUnion(plan.entries.map(\.step))
        }
        for step in ready where isDue(step) { await take(step, with: steps) }
    }

    /// Says once what keeps the run waiting, and what it cannot use.
    private func explain(_ picture: RecoveryCollector.Picture) {
        var lines = waitingSince.filter { .now - $0.value > Self.quietTime }.map { "waiting: \($0.key.text)" }
        for (step, attempt) in attempts where attempt.lastEnded - attempt.firstEnded > Self.quietTime {
            lines.append("waiting to \(step.text)" + (attempt.failure.map { ": \($0)" } ?? ""))
        }
        for case (let node, .failure(let error)) in picture.survey?.answers ?? [:] where !error.mayPass {
            lines.append("warning: \(node) runs, but refuses this caller, and so counts as lost: \(error)")
        }
        // Later on, an order that has been carried out names nothing either.
        if !hasCheckedOrders, picture.facts.directory.hasMajority {
            hasCheckedOrders = true
            lines += picture.facts.idleOrders.map { "warning: \($0)" }
        }
        for line in lines.sorted() where said.insert(line).inserted { Console.complain(line) }
    }

    /// A step that a confirmed plan has listed is asked about again only if its rehearsal has more to say.
    private func needsConsent(_ step: PlanStep) -> Bool {
        guard step.needsConsent, !confirmed.contains(step) else { return false }
        return rehearsed[step]?.details.isEmpty != true || !previewed.contains(where: step.isCovered(by:))
    }

    private func tell(_ details: String?) { if let details, !details.isEmpty { Console.complain(details) } }

    private func isDue(_ step: PlanStep) -> Bool {
        attempts[step].map { .now - $0.lastEnded > Self.settlingTime } ?? true
    }

    private func take(_ step: PlanStep, with steps: RecoverySteps) async {
        guard let result = await attempt(step, with: steps, isRehearsal: false) else { return }
        if !done.contains(step) {
            done.append(step)
            Console.complain("done: \(step.text)")
            tell(result.details)
        }
        if let merge = result.merge { merges.append(merge) }
        // An order is carried out once, also where no mark shows that afterwards.
        if case .merge(_, let source) = step { orders.merged.removeAll { $0 == source } }
        if case .adopt(let placement, _) = step { forgottenMoves[placement] = nil }
        if case .restore = step, orders.base != nil { orders.base = .serving }
    }

    /// Nil if the step has failed. One that goes on failing, or has no effect, becomes an obstacle.
    private func attempt(_ step: PlanStep, with steps: RecoverySteps, isRehearsal: Bool) async -> StepResult? {
        let patience = if case .replaceNodes = step { Self.patienceWithMoves } else { inputs.patience }
        if let former = attempts[step], former.lastEnded - former.firstEnded > patience {
            obstacles[step] = .refusal(step, detail: former.failure ?? "it has no effect: see the logs of the nodes")
            return nil
        }
        var result: StepResult?
        var failure: String?
        do {
            result = try await steps.take(step, isRehearsal: isRehearsal)
        } catch let waiting as StepWaits {
            obstacles[step] = waiting.need
        } catch let forgotten as StepNeedsAdoption {
            forgottenMoves[forgotten.placement] = forgotten.node
        } catch {
            failure = "\(error)"
            if !(error is StepComesTooEarly), (error as? ClientError)?.mayPass != true {
                obstacles[step] = .refusal(step, detail: "\(error)")
            }
        }
        guard result == nil || !isRehearsal else {
            attempts[step] = nil
            return result
        }
        attempts[step] = Attempt(firstEnded: attempts[step]?.firstEnded ?? .now, lastEnded: .now, failure: failure)
        return result
    }

    private func awaitsBase(_ placement: String, in plan: DisasterPlan) -> Bool {
        let steps = plan.entries.map(\.step) + obstacles.keys
        let isRestored = steps.contains { if case .restore(placement, _, _) = $0 { !done.contains($0) } else { false } }
        return isRestored || plan.needs.contains { if case .base(placement, _) = $0 { true } else { false } }
    }

    private func report(on plan: DisasterPlan, _ picture: RecoveryCollector.Picture) throws -> RecoveryReport {
        var lost: [RecoveryReport.Loss] = []
        var caveats: [String] = []
        for placement in picture.facts.placements.map(\.name) where placement == orders.placement ?? placement {
            let evidence = try collector.evidence(of: placement)
            // Beside rows that a source is going to replace, every write would look lost.
            guard !awaitsBase(placement, in: plan), picture.facts.exportsOfStrangers.isEmpty else { continue }
            // Without marks only the rehearsals could tell what is lost.
            let foreseen = done.filter { $0.placement == placement }.compactMap { rehearsed[$0]?.lost }.last ?? []
            var changes = foreseen
            if let history = picture.histories[placement] {
                changes = evidence.lostChanges(beside: history, directory: picture.directoryTrail)
                // A write that narrows counts as repeated once the placement has warned of it, and is still lost.
                let listed = Set(changes.map(\.warning))
                changes += foreseen.filter { $0.narrows && !listed.contains($0.warning) }
            }
            lost += changes.map { RecoveryReport.Loss(placement: placement, change: $0) }
            if done.contains(.redo(placement)), !evidence.hasRecords {
                caveats.append(
                    "no audit export has records of \(placement), so what only lost disks had disabled or revoked "
                        + "works again: if you find exports, run the command again with --audit")
            }
        }
        return RecoveryReport(plan, done: done, lost: lost, merges: merges, caveats: caveats)
    }
}

extension ClientError {
    /// Whether the call may succeed later, without a person. Another operator or an election can be in its way.
    fileprivate var mayPass: Bool {
        ![.invalidRequest, .unauthenticated, .permissionDenied, .sovereigntyViolation, .unsupported, .corruption]
            .contains(code)
    }
}

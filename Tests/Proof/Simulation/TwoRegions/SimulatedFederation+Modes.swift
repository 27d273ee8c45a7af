import Cluster
import KeyModel
import KeyReplication
import Raft

/// The loop of `ModeController` around the production `ModeStep`. Its commands to the witness may come late, and twice.
extension SimulatedFederation {
    private var random: RandomStream { streams[.modes] }

    private static let patienceOfStep: UInt64 = 2_000_000_000

    func controlModes(at node: SimulatedNode) {
        for holder in node.holders where holder.exists && holder.modeStepEnds <= now && node.condition == .running {
            let state = node.directory.state
            guard let status = node.core?.status(of: holder.group), status.stopped == nil,
                let row = state.group(holder.group.rawValue), let record = holder.view.placement,
                let step = ModeStep(
                    for: row, in: state, record: record, epochs: holder.view.openEpochs, status: status,
                    replica: node.replica)
            else { continue }
            holder.modeStepEnds = now + Self.patienceOfStep
            take(step, at: holder)
        }
    }

    private func take(_ step: ModeStep, at holder: SimulatedHolder) {
        let (node, group) = (holder.node, holder.group)
        record(.management, node, about: group, "\(step)")
        switch step {
        case .goAlone(let request, let command, let term):
            tellWitness(command, at: holder) { [unowned self] in
                checker.groups[group]?.grants[.init(term: term, candidate: node.replica)] = request.region
                let grant = AloneGrant(request, term: term) {
                    SimulatedManager.payload(request.opening(of: term, after: $0))
                }
                turn(node, [.goAlone(group, grant) { _ in }])
            }
        case .report(let command): tellWitness(command, at: holder) {}
        case .begin(let change):
            let purpose = Purpose.maintenance { _ in holder.modeStepEnds = 0 }
            submit(SimulatedManager.payload(.beginMode(change)), to: group, at: node, for: purpose)
        case .standAgain(let term):
            events.note(.stoodAgainForWitness)
            holder.modeStepEnds = 0
            turn(node, [.standAgain(group, term) { _ in }])
        }
    }

    /// Goes on if the directory accepts the command.
    private func tellWitness(_ command: WitnessCommand, at holder: SimulatedHolder, then next: @escaping () -> Void) {
        let purpose = Purpose.recovery { [unowned self] applied in
            holder.modeStepEnds = 0
            guard let outcome = applied?.outcome as? DirectoryOutcome else { return }
            if case .rejected(let refusal) = outcome { return count(refusal) }
            after(strikes(.twoRegions, oneIn: 8) ? random.milliseconds(0..<4000) : 0, at: holder, next)
        }
        let send = { [unowned self] in
            submit(
                SimulatedManager.payload(.witness(command)), to: SimulationPlan.directory, at: holder.node, for: purpose
            )
        }
        let isLate = !plan.isCalmBesideRegions && strikes(.twoRegions, oneIn: 2)
        if isLate { after(random.milliseconds(0..<15_000), at: holder, send) }
        if !isLate || random.draw(below: 2) == 0 { send() }
    }

    private func count(_ refusal: Refusal) {
        switch refusal.reason {
        case .otherRegionAlone: events.note(.secondRegionRefused)
        case .witnessTermOutdated: events.note(.lateWitnessCommandRefused)
        case .anotherWitness: events.note(.otherLineageRefused)
        default: break
        }
    }

    /// Goes on in the same process, unless that dies first.
    private func after(_ time: UInt64, at holder: SimulatedHolder, _ body: @escaping () -> Void) {
        schedule(at: now + time) { [self] in
            guard holder.exists else { return }
            if holder.node.condition == .running { body() } else { after(100_000_000, at: holder, body) }
        }
    }
}

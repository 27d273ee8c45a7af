import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore
import Sovereignty

/// Takes the steps between this node's replicas in two regions and their witness. It has a loop of its own, because the
/// other loops wait for commits, and none comes until a region goes alone.
package final class ModeController: Sendable {
    private let core: NodeCore
    private let observe: @Sendable (KMSError) -> Void
    private let statuses: SharedStatuses

    /// A step that hangs delays the request to go alone, which may be the next one.
    private static let patience = Duration.seconds(2)

    package init(core: NodeCore, observe: @escaping @Sendable (KMSError) -> Void) {
        self.core = core
        self.observe = observe
        statuses = SharedStatuses(of: core.cluster)
    }

    /// Works until cancelled.
    package func run() async {
        await core.controlEach(pause: .milliseconds(200), followsDirectory: true) { [self] runtime, _ in
            { [self] in await attemptPass(observe: observe) { () throws(KMSError) in try await pass(at: runtime) } }
        }
    }

    private func pass(at runtime: PlacementRuntime) async throws(KMSError) -> NextPass {
        guard mayHaveStep(runtime), let status = await statuses.status(of: runtime.group) else { return .settled }
        let state = core.directory.state
        guard let group = state.group(runtime.group.rawValue), let record = runtime.view.placement,
            let step = ModeStep(
                for: group, in: state, record: record, epochs: runtime.view.openEpochs, status: status,
                replica: core.cluster.replica)
        else { return .settled }
        switch step {
        case .goAlone(let request, let command, let term):
            try await tellWitness(command)
            let header = header(noting: .alone(region: request.region), at: runtime)
            let grant = AloneGrant(request, term: term) { uncommitted in
                KeyCommandCodec.encode(KeyCommand(request.opening(of: term, after: uncommitted), header: header))
            }
            _ = await core.cluster.goAlone(in: runtime.group, by: grant)
        case .begin(let change):
            let header = header(noting: record.isAlone ? .noLongerAlone : nil, at: runtime)
            let payload = KeyCommandCodec.encode(KeyCommand(.beginMode(change), header: header))
            do {
                _ = try await core.cluster.propose(payload, to: runtime.group, timeout: Self.patience)
            } catch {
                throw KMSError(error, wasProposed: false)
            }
        case .report(let command): try await tellWitness(command)
        case .standAgain(let term): _ = await core.cluster.standAgain(in: runtime.group, term: term)
        }
        return .soon
    }

    /// Every write fires this loop, so it asks the shard only where rows or directory show that something is open.
    private func mayHaveStep(_ runtime: PlacementRuntime) -> Bool {
        let status = runtime.status
        guard !status.isStopped, status.isLeader || status.wantsToGoAlone else { return false }
        guard !status.wantsToGoAlone, runtime.view.placement?.isAlone == false else { return true }
        guard status.hasRegions else { return false }
        let state = core.directory.state
        guard let group = state.group(runtime.group.rawValue) else { return false }
        return group.witness.mode != .both
            || runtime.view.placement?.mode.lineage != state.cluster?.witnessLineage(of: group)
    }

    /// Throws unless the directory has accepted the command.
    private func tellWitness(_ command: WitnessCommand) async throws(KMSError) {
        var context = core.ownContext
        context.deadline = .now + Self.patience
        try await core.proposer.proposeToDirectory(.witness(command), in: context)
    }

    /// The entry carries the audit record, so that the other region writes it too when it is back.
    private func header(noting effect: FederationEffect?, at runtime: PlacementRuntime) -> CommandHeader {
        var header = CommandHeader(proposedAt: core.wallClock(), principal: "node/\(core.node)")
        if let effect, core.changes != nil {
            var call = core.begin(.manageNodes, in: core.ownContext)
            call.record.decision = .allow
            call.record.placement = runtime.name.rawValue
            call.record.effect = .federation(effect)
            header.auditRecord = call.record.carried
        }
        return header
    }
}

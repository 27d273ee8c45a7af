import Verification

/// Decides the steps that bring the pods of a release up to date. It reads no clock and calls nothing.
///
/// Each step follows from what the pods and the federation show now. The memory only limits waiting and repetition, so
/// a new run goes on wherever another has ended, and a first install needs no case of its own.
package struct Rollout {
    /// What the operator has chosen.
    package struct Rules: Sendable {
        /// How long each thing may take, such as the start of one pod.
        package var patience: Duration
        /// Whether a node restarts although a group depends on it.
        package var allowsOutage = false
        package var ignoresBudget = false

        package init(patience: Duration) { self.patience = patience }
    }

    /// What to do next.
    package enum Step: Equatable, Sendable {
        case wait(String)
        /// Stop the node's pod if its disruption budget agrees.
        case evict(String)
        case delete(String)
        /// All pods are up to date and run. These nodes still wait for a topology that includes them.
        case finish(unapplied: [String])
        case fail(String)
    }

    private typealias Spared = (node: String, since: Duration)

    private enum Matter: Hashable {
        case start(String)
        case leave(String)
        case turn(String)
    }

    /// How long the federation must have been able to spare a node. Clients find the previous one again meanwhile.
    private static let settling = Duration.seconds(5)
    /// A second restart is for a release that has changed again during the run.
    private static let maximumRestarts = 2

    private let rules: Rules
    private var now = Duration.zero
    private var sinceLastLook = Duration.zero
    private var waited: [Matter: Duration] = [:]
    /// The first pod that this run has seen of each node.
    private var firstPods: [String: NodePod] = [:]
    private var stoppedPods: [String: Set<String>] = [:]
    /// The nodes that the directory has listed. They stay members while it does not answer.
    private var members: Set<String> = []
    private var spared: Spared?

    package init(_ rules: Rules) { self.rules = rules }

    /// Whether the next step can depend on the federation. An upgrade that changes no pod never asks it.
    package static func needsFederation(_ pods: [NodePod]) -> Bool {
        pods.allSatisfy { $0.state == .running } && pods.contains(where: \.needsJudgement)
    }

    /// The step for what was seen at `time`, which counts from the start of the run.
    package mutating func step(
        pods: [NodePod], federation: Result<FederationView, NoFederation>, at time: Duration
    ) -> Step {
        sinceLastLook = time - now
        now = time
        for pod in pods where firstPods[pod.node] == nil && !pod.uid.isEmpty { firstPods[pod.node] = pod }
        if case .success(let view) = federation { members = Set(view.verdicts.keys) }
        // Only an unbroken row of looks counts as settled.
        let former = spared
        spared = nil

        if let step = mendPodsThatAreDown(pods) ?? awaitRestartedNodes(pods) { return step }
        let outdated = pods.filter { !$0.isCurrent }
        guard let first = outdated.first else { return .finish(unapplied: pods.filter(isUnapplied).map(\.node)) }
        if let unapplied = outdated.first(where: isUnapplied) { return stop(unapplied, heedingBudget: false) }
        switch federation {
        case .success(let view):
            return restartOne(of: outdated, among: pods, in: view, spared: former)
        case .failure(let failure):
            let text = "\(first.node) is not restarted while the doctor cannot ask the federation: \(failure.reason)"
            return wait(for: .leave(first.node), text)
        }
    }

    /// The step after the API server has refused to stop a node's pod.
    package mutating func step(afterRefusalOf node: String, reason: String) -> Step {
        wait(for: .leave(node), "\(node) cannot be stopped: \(reason)")
    }

    // MARK: Pods

    /// A node that does not run counts for no quorum, so its pod is replaced without asking anybody.
    private mutating func mendPodsThatAreDown(_ pods: [NodePod]) -> Step? {
        for pod in pods where pod.isCurrent && !wasFoundBroken(pod) {
            if case .failed(let cause) = pod.state { return .fail("\(pod.node) does not start: \(cause)") }
        }
        for pod in pods {
            switch pod.state {
            case .absent(let cause): return wait(for: .start(pod.node), "\(pod.node) does not run: \(cause)")
            case .starting(let cause) where pod.isCurrent:
                return wait(for: .start(pod.node), "\(pod.node) does not run: \(cause)")
            case .starting, .failed, .running: continue
            }
        }
        let down = pods.first { $0.state != .running || !$0.isCurrent && $0.report.standing == .sealed }
        return down.map { stop($0, heedingBudget: false) }
    }

    /// The cause of an earlier failure may be mended, and the kubelet would try again only after minutes.
    private func wasFoundBroken(_ pod: NodePod) -> Bool {
        guard let first = firstPods[pod.node], first.uid == pod.uid, case .failed = first.state else { return false }
        return true
    }

    private mutating func awaitRestartedNodes(_ pods: [NodePod]) -> Step? {
        guard let pod = pods.first(where: { $0.isCurrent && !$0.isReady && !isUnapplied($0) }) else { return nil }
        let cause = pod.report.complaint.isEmpty ? "its readiness probe has not passed" : pod.report.complaint
        return wait(for: .start(pod.node), "\(pod.node) runs, but is not ready: \(cause)")
    }

    /// Such a node serves nothing, and cannot become ready before an operator has applied the topology.
    private func isUnapplied(_ pod: NodePod) -> Bool { pod.report.standing == .empty && !members.contains(pod.node) }

    // MARK: The federation

    private mutating func restartOne(
        of outdated: [NodePod], among pods: [NodePod], in view: FederationView, spared former: Spared?
    ) -> Step {
        var stranger = RestartVerdict()
        stranger.isOut = true
        let judged = outdated.map { (pod: $0, verdict: view.verdicts[$0.node] ?? stranger) }
        // The federation or the budget would keep every other node for the sake of these.
        let (pod, verdict) = judged.first(where: \.verdict.isOut) ?? judged.first { !$0.pod.isReady } ?? judged[0]
        let node = pod.node
        guard verdict.obstacles.isEmpty else {
            let obstacles = verdict.obstacles.joined(separator: "; ")
            return wait(for: .leave(node), "the federation cannot spare \(node): \(obstacles)")
        }
        guard verdict.dependents.isEmpty || rules.allowsOutage else {
            return .fail(
                "without \(node), no majority is left in \(verdict.dependents.joined(separator: ", ")): give each "
                    + "group three voters, or accept the outage with upgrade.allowOutage")
        }
        let since = former?.node == node ? former?.since ?? now : now
        spared = (node, since)
        guard now - since >= Self.settling else {
            return wait(for: .leave(node), "the federation must be able to spare \(node) for a few seconds")
        }
        // A node that is ready may be out of reach only for this hook, so others may be counting on it.
        let turns = Turns(of: pods.map(\.node), among: view.verdicts.keys)
        guard verdict.isOut && !pod.isReady || turns.admit(view.period) else {
            let text = "\(node) waits for its turn among the clusters, in which the doctor must answer within 10 s"
            return wait(for: .turn(node), text, longerBy: turns.round * 2)
        }
        // The budget takes a new node for one that is down. It then refuses drains too, so none can get in between.
        let isBudgetOfUse = !rules.ignoresBudget && !pods.contains(where: isUnapplied)
        return stop(pod, heedingBudget: pod.isReady && isBudgetOfUse)
    }

    // MARK: Limits

    private mutating func stop(_ pod: NodePod, heedingBudget: Bool) -> Step {
        stoppedPods[pod.node, default: []].insert(pod.uid)
        guard stoppedPods[pod.node, default: []].count <= Self.maximumRestarts else {
            return .fail("\(pod.node) is still out of date after two restarts: look for what changes its StatefulSet")
        }
        waited[.start(pod.node)] = nil
        return heedingBudget ? .evict(pod.node) : .delete(pod.node)
    }

    /// The times add up for each matter, so that troubles which take turns do not go on for ever.
    private mutating func wait(for matter: Matter, _ text: String, longerBy extra: Duration = .zero) -> Step {
        let total = waited[matter].map { $0 + sinceLastLook } ?? .zero
        waited[matter] = total
        guard total >= rules.patience + extra else { return .wait(text) }
        return .fail("after \(total.components.seconds) s, \(text)")
    }
}

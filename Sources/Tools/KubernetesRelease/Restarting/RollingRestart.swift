import Administration
package import KubernetesAPI

/// Looks at a release and its federation again and again, and performs the steps that `Rollout` decides.
package struct RollingRestart {
    private static let pause = Duration.seconds(2)

    private let cluster: ReleasePods
    private var doctor: ReleaseDoctor
    private var rollout: Rollout

    /// - Parameter followsConfigMap: whether a pod is out of date if it is older than the ConfigMap with the topology.
    package init(
        of release: HelmRelease, rules: Rollout.Rules, followsConfigMap: Bool, access: ClusterAccess,
        doctor: ReleaseDoctor
    ) throws {
        cluster = try ReleasePods(of: release, followsConfigMap: followsConfigMap, access: access)
        self.doctor = doctor
        rollout = Rollout(rules)
    }

    /// Returns when all pods are up to date and run. It tells of each restart, and of each new reason to wait.
    package mutating func run(tell: (String) throws -> Void) async throws {
        let start = ContinuousClock.now
        var lastWait = ""
        while true {
            let pods = try await cluster.look()
            var federation = Result<FederationView, NoFederation>.failure(NoFederation("it was not asked"))
            if Rollout.needsFederation(pods) { federation = await doctor.view() }
            try Task.checkCancellation()
            let decided = rollout.step(pods: pods, federation: federation, at: .now - start)
            switch try await perform(decided, on: pods) {
            case .evict(let node), .delete(let node):
                try tell("restarting \(node)")
            case .wait(let reason):
                if reason != lastWait { try tell("waiting: \(reason)") }
                lastWait = reason
            case .finish(let unapplied):
                try tell("every pod of the release is up to date, and runs")
                guard !unapplied.isEmpty else { return }
                return try tell("run 'claviger topology apply' to admit \(unapplied.joined(separator: ", "))")
            case .fail(let cause):
                throw CommandFailure("\(cause)\nNo further pod is restarted. Upgrade again, or roll back, to go on.")
            }
            try await Task.sleep(for: Self.pause)
        }
    }

    /// Returns the step, or what follows from its refusal.
    private mutating func perform(_ step: Rollout.Step, on pods: [NodePod]) async throws -> Rollout.Step {
        for pod in pods where [.evict(pod.node), .delete(pod.node)].contains(step) {
            guard let refusal = try await cluster.stop(pod, byEviction: step == .evict(pod.node)) else { break }
            return rollout.step(afterRefusalOf: pod.node, reason: refusal)
        }
        return step
    }
}

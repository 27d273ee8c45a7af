import HTTPClient
import KubernetesAPI
import StrictJSON

/// Reads and stops the pods of a release. It asks only for objects by their names, so its Role can list them.
struct ReleasePods {
    private let release: HelmRelease
    private let followsConfigMap: Bool
    private let client: APIClient
    /// It repeats no request, because the permission to stop a node is good only for the moment.
    private let connection: APIConnection

    init(of release: HelmRelease, followsConfigMap: Bool, access: ClusterAccess) throws {
        let session = try APISession(access)
        self.release = release
        self.followsConfigMap = followsConfigMap
        client = APIClient(session: session, requestsPerSecond: 50)
        connection = APIConnection(to: access.server, session: session)
    }

    /// In the order of the release's nodes.
    func look() async throws -> [NodePod] {
        var topology: JSON?
        if followsConfigMap {
            let answer = try await client.send(.metadata(of: release.path("configmaps", release.topologyName)))
            topology = try answer.fields(as: "the ConfigMap \(release.topologyName)")
        }
        var pods: [NodePod] = []
        for node in release.nodes {
            let name = release.objectName(of: node)
            let podName = release.podName(of: node)
            let set = try await client.send(APIRequest(target: release.path("statefulsets", name, in: "/apis/apps/v1")))
            let found = try await client.send(APIRequest(target: release.path("pods", podName)))
            var pod = NodePod(
                node, statefulSet: try set.fields(as: "the StatefulSet \(name)"),
                pod: found.code == 404 ? nil : try found.fields(as: "the pod \(podName)"), topology: topology)
            if pod.needsJudgement, var report = await pod.metricsAddress?.report() {
                report.complaint = [report.complaint, pod.report.complaint].filter { !$0.isEmpty }
                    .joined(separator: "; ")
                pod.report = report
            }
            pods.append(pod)
        }
        return pods
    }

    /// Stops this very pod, and never a successor. Returns why it may still run, or nil.
    func stop(_ pod: NodePod, byEviction: Bool) async throws -> String? {
        let name = release.podName(of: pod.node)
        let options = JSON(["preconditions": JSON(["uid": .string(pod.uid)])])
        let eviction = JSON([
            "apiVersion": .string("policy/v1"), "kind": .string("Eviction"),
            "metadata": JSON(["name": .string(name), "namespace": .string(release.namespace)]),
            "deleteOptions": options,
        ])
        let request: APIRequest =
            byEviction
            ? .creation(of: eviction, at: release.path("pods", name, "eviction"))
            : .deletion(of: release.path("pods", name), options: options)
        do {
            let answer = try await connection.send(request)
            guard answer.code != 403 else { throw KubernetesFailure("\(name) cannot be stopped: \(answer.refusal)") }
            return (200...202).contains(answer.code) ? nil : answer.refusal
        } catch let failure as NoAnswer {
            return failure.description
        }
    }
}

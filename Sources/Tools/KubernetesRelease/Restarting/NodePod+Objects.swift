import KubernetesAPI
package import StrictJSON
import YAMLGuard

/// Reads a pod's state from the objects of the API server.
extension NodePod {
    /// The name that the chart gives the container of `clavigerd`.
    private static let nodeContainer = "node"
    /// A node may end once in order to begin anew, so only its third end is a failure.
    private static let toleratedRestarts = 2
    private static let hopelessReasons = [
        "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "CreateContainerConfigError",
    ]

    /// - Parameters:
    ///   - pod: nil if it does not exist.
    ///   - topology: the ConfigMap with the topology, if the pod's template has no digest of it.
    package init(_ node: String, statefulSet: JSON, pod: JSON?, topology: JSON? = nil) {
        let name = statefulSet["metadata"]?["name"]?.text ?? node
        let seen = statefulSet["status"]?["observedGeneration"]?.whole ?? 0
        // Until the controller has seen the new template, the revision is that of the former one.
        guard seen >= statefulSet["metadata"]?["generation"]?.whole ?? 0,
            let revision = statefulSet["status"]?["updateRevision"]?.text
        else {
            self.init(node, .absent("Kubernetes has not taken up the StatefulSet \(name) yet"))
            return
        }
        guard let pod, let metadata = pod["metadata"] else {
            self.init(node, .absent("it has no pod; 'kubectl describe statefulset \(name)' says why"))
            return
        }
        guard metadata["deletionTimestamp"] == nil else {
            self.init(node, .absent("its former pod is stopping"))
            return
        }
        self.init(node, Self.state(of: pod))
        uid = metadata["uid"]?.text ?? ""
        // The API server writes both times by its own clock, and in one form that sorts as text.
        let isAfterTopology = metadata["creationTimestamp"]?.text ?? "" > topology.flatMap(Self.lastChange) ?? ""
        let hasRevision = metadata["labels"]?["controller-revision-hash"]?.text == revision
        isCurrent = hasRevision && (topology == nil || isAfterTopology)
        isReady = Self.condition("Ready", of: pod)?["status"]?.text == "True"
        metricsAddress = Self.metricsAddress(of: pod)
        report.complaint = Self.containers(of: pod).compactMap(Self.trouble).joined(separator: "; ")
    }

    private static func state(of pod: JSON) -> State {
        let containers = containers(of: pod)
        // A node serves on while a container beside it fails.
        let own = containers.first { $0["name"]?.text == nodeContainer }
        if own?["state"]?["running"] != nil { return .running }
        if let cause = containers.first(where: isHopeless).flatMap(trouble) { return .failed(cause) }
        // An autoscaler may still bring a machine.
        if let scheduling = condition("PodScheduled", of: pod), scheduling["status"]?.text == "False" {
            let words = scheduling["message"]?.text ?? scheduling["reason"]?.text ?? ""
            return .starting("its pod cannot be scheduled: \(Excerpt.of(words, atMost: 600))")
        }
        let name = pod["metadata"]?["name"]?.text ?? ""
        let cause = containers.lazy.compactMap(trouble).first ?? own.flatMap(cleanEnd)
        return .starting(cause ?? "its pod is starting; 'kubectl describe pod \(name)' says what it waits for")
    }

    private static func isHopeless(_ container: JSON) -> Bool {
        if hopelessReasons.contains(container["state"]?["waiting"]?["reason"]?.text ?? "") { return true }
        let isDown = container["state"]?["running"] == nil && failedRun(of: container) != nil
        return isDown && container["restartCount"]?.whole ?? 0 >= toleratedRestarts
    }

    /// Why a container does not work, in the words of the kubelet or its own. Nil if nothing is known against it.
    private static func trouble(of container: JSON) -> String? {
        guard !container.isSet("ready") else { return nil }
        let name = container["name"]?.text ?? ""
        let waiting = container["state"]?["waiting"]
        if let reason = waiting?["reason"]?.text, reason != "CrashLoopBackOff", let words = waiting?["message"]?.text {
            return "container \(name): \(reason): \(Excerpt.of(words, atMost: 600))"
        }
        guard let run = failedRun(of: container) else { return nil }
        let end = "container \(name) ended with \(run["exitCode"]?.whole ?? 0) (\(run["reason"]?.text ?? "Error"))"
        let lastLines = (run["message"]?.text ?? "").split(separator: "\n").suffix(3)
        return ([end] + lastLines.map { Excerpt.of(String($0), atMost: 600) }).joined(separator: ": ")
    }

    /// A node that was removed ends without an error at each start, so the kubelet keeps none of its words.
    private static func cleanEnd(of container: JSON) -> String? {
        guard container["state"]?["waiting"]?["reason"]?.text == "CrashLoopBackOff" else { return nil }
        return "it ends at each start, as a removed node does: read its log, and take such a node out of `nodes`"
    }

    /// The last run of a container, unless that has succeeded.
    private static func failedRun(of container: JSON) -> JSON? {
        let run = container["state"]?["terminated"] ?? container["lastState"]?["terminated"]
        return run?["exitCode"]?.whole == 0 ? nil : run
    }

    /// The statuses of all containers, in the order in which they start.
    private static func containers(of pod: JSON) -> [JSON] {
        ["initContainerStatuses", "containerStatuses"].flatMap { pod["status"]?[$0]?.elements ?? [] }
    }

    private static func condition(_ type: String, of pod: JSON) -> JSON? {
        pod["status"]?["conditions"]?.elements.first { $0["type"]?.text == type }
    }

    private static func metricsAddress(of pod: JSON) -> MetricsAddress? {
        let own = pod["spec"]?["containers"]?.elements.first { $0["name"]?.text == nodeContainer }
        let port = own?["ports"]?.elements.first { $0["name"]?.text == "metrics" }?["containerPort"]?.whole
        guard let host = pod["status"]?["podIP"]?.text, let port, (1...65_535).contains(port) else { return nil }
        return MetricsAddress(host: host, port: port)
    }

    /// When somebody last wrote the data of a ConfigMap.
    private static func lastChange(of configMap: JSON) -> String? {
        let metadata = configMap["metadata"]
        let writes = (metadata?["managedFields"]?.elements ?? []).filter { $0["fieldsV1"]?["f:data"] != nil }
        return writes.compactMap { $0["time"]?.text }.max() ?? metadata?["creationTimestamp"]?.text
    }
}

extension JSON {
    fileprivate var whole: Int? {
        if case .number(let text) = self { Int(text) } else { nil }
    }
}

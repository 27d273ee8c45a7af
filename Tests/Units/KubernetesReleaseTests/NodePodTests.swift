import KubernetesRelease
import StrictJSON
import Testing

@Suite("What the objects say of a node's pod")
struct NodePodTests {
    private static let crashed =
        #""lastState": {"terminated": {"exitCode": 2, "reason": "Error", "message": "a\nb\n"}}"#
    private static let backingOff = #""state": {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off"}}"#
    private static let waiting = #"{"name": "node", "state": {"waiting": {"reason": "PodInitializing"}}}"#

    private static let states: [(status: String, state: NodePod.State)] = [
        (#""containerStatuses": [{"name": "node", "state": {"running": {}}}]"#, .running),
        (
            #""containerStatuses": [{"name": "node", "restartCount": 1, \#(backingOff), \#(crashed)}]"#,
            .starting("container node ended with 2 (Error): a: b")
        ),
        (
            #""containerStatuses": [{"name": "node", "restartCount": 2, \#(backingOff), \#(crashed)}]"#,
            .failed("container node ended with 2 (Error): a: b")
        ),
        (
            #"""
            "initContainerStatuses": [{"name": "enroll", "restartCount": 2, \#(backingOff), \#(crashed)}],
            "containerStatuses": [\#(waiting)]
            """#, .failed("container enroll ended with 2 (Error): a: b")
        ),
        (
            #"""
            "initContainerStatuses": [
                {"name": "enroll", "restartCount": 5, "state": {"terminated": {"exitCode": 0}}, \#(crashed)}],
            "containerStatuses": [\#(waiting)]
            """#, .starting("its pod is starting; 'kubectl describe pod r-a-0' says what it waits for")
        ),
        (
            #"""
            "containerStatuses": [
                {"name": "agent", "restartCount": 9, \#(backingOff), \#(crashed)},
                {"name": "node", "state": {"running": {}}}]
            """#, .running
        ),
        (
            #"""
            "containerStatuses": [
                {"name": "node", "state": {"waiting": {"reason": "ImagePullBackOff", "message": "x"}}}]
            """#, .failed("container node: ImagePullBackOff: x")
        ),
        (
            #"""
            "containerStatuses": [
                {"name": "node", "restartCount": 2, \#(backingOff), "lastState": {"terminated": {"exitCode": 0}}}]
            """#,
            .starting(
                "it ends at each start, as a removed node does: read its log, and take such a node out of `nodes`")
        ),
        (
            #""conditions": [{"type": "PodScheduled", "status": "False", "message": "0/3 nodes"}]"#,
            .starting("its pod cannot be scheduled: 0/3 nodes")
        ),
    ]

    private func json(_ text: String) throws -> JSON { try JSON(parsing: Array(text.utf8), maximumDepth: 16) }

    private func read(
        status: String = "", revision: String = "2", seen: Int = 7, more: String = "", topology: String? = nil
    ) throws -> NodePod {
        let set = #"""
            {"metadata": {"name": "r-a", "generation": 7},
                "status": {"observedGeneration": \#(seen), "updateRevision": "2"}}
            """#
        let pod = #"""
            {"metadata": {\#(more) "name": "r-a-0", "uid": "u", "creationTimestamp": "2027-01-02T00:00:00Z",
                "labels": {"controller-revision-hash": "\#(revision)"}}, "status": {\#(status)}}
            """#
        return NodePod("a", statefulSet: try json(set), pod: try json(pod), topology: try topology.map(json))
    }

    @Test(arguments: states.indices) func state(_ index: Int) throws {
        #expect(try read(status: Self.states[index].status).state == Self.states[index].state)
    }

    @Test("It is current by its revision, once the controller has seen the template") func revision() throws {
        #expect(try read().isCurrent)
        #expect(try !read(revision: "1").isCurrent)
        #expect(try read(seen: 6).state == .absent("Kubernetes has not taken up the StatefulSet r-a yet"))
        #expect(try read(more: #""deletionTimestamp": "x","#).state == .absent("its former pod is stopping"))
    }

    @Test(arguments: [
        ("01", "f:data", true), ("02", "f:data", false), ("03", "f:data", false), ("03", "f:metadata", true),
    ])
    func changeOfConfigMap(day: String, field: String, isCurrent: Bool) throws {
        let topology = #"""
            {"metadata": {"creationTimestamp": "2026-01-01T00:00:00Z",
                "managedFields": [{"time": "2027-01-\#(day)T00:00:00Z", "fieldsV1": {"\#(field)": {}}}]}}
            """#
        #expect(try read(topology: topology).isCurrent == isCurrent)
    }

    private static let directory = "claviger_sealed 0\nclaviger_group_term{group=\"1\"} 2\n"
    private static let reports: [(metrics: String, isReady: Bool, standing: NodeReport.Standing)] = [
        ("# TYPE claviger_sealed gauge\nclaviger_sealed 1\n", false, .sealed),
        ("# TYPE claviger_group_term gauge\nclaviger_sealed 0\n", false, .empty),
        (directory, false, .empty),
        (directory, true, .holding),
        (directory + "claviger_group_term{group=\"12\"} 2\n", false, .holding),
    ]

    @Test(arguments: reports.indices) func report(_ index: Int) {
        let row = Self.reports[index]
        let report = NodeReport(metrics: row.metrics, isReady: row.isReady, reasons: "a\nb\n")
        #expect(report == NodeReport(row.standing, complaint: row.isReady ? "" : "a; b"))
    }
}

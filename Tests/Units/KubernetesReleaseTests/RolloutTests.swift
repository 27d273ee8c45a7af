import KubernetesRelease
import Testing
import Verification

@Suite("The steps of a rollout")
struct RolloutTests {
    typealias Federation = Result<FederationView, NoFederation>

    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let pods: [NodePod]
        let federation: Federation
        /// The step after the same sight for ten seconds.
        let step: Rollout.Step

        init(_ name: String, _ pods: [NodePod], _ federation: Federation, _ step: Rollout.Step) {
            testDescription = name
            self.pods = pods
            self.federation = federation
            self.step = step
        }
    }

    static let away = Federation.failure(NoFederation("no answer"))
    static let crash = NodePod.State.failed("no such flag")

    static func new(_ node: String, _ state: NodePod.State = .running, unready: NodeReport.Standing? = nil) -> NodePod {
        var pod = old(node, state, unready: unready)
        pod.uid = "new"
        pod.isCurrent = true
        return pod
    }

    static func old(_ node: String, _ state: NodePod.State = .running, unready: NodeReport.Standing? = nil) -> NodePod {
        var pod = NodePod(node, state)
        pod.uid = "old"
        pod.isReady = state == .running && unready == nil
        if state == .running { pod.report = NodeReport(unready ?? .holding, complaint: unready == nil ? "" : "why") }
        return pod
    }

    /// The nodes a, b and c, as seen at this second of the common clock.
    static func view(at second: Int = 0, _ change: (inout RestartVerdict, String) -> Void = { _, _ in }) -> Federation {
        var verdicts = ["a": RestartVerdict(), "b": RestartVerdict(), "c": RestartVerdict()]
        for node in verdicts.keys { change(&verdicts[node, default: RestartVerdict()], node) }
        return .success(FederationView(verdicts: verdicts, period: .seconds(second) ... .seconds(second + 1)))
    }

    static func lacking(_ absent: String, at second: Int = 0) -> Federation {
        view(at: second) { verdict, node in
            verdict.isOut = node == absent
            verdict.obstacles = node == absent ? [] : ["eu lacks \(absent)"]
        }
    }

    static let installs = [
        Row(
            "waits for a pod", [new("a", .starting("no machine"))], away, .wait("a does not run: no machine")),
        Row(
            "ends when the pods run", [new("a", unready: .empty), new("b", unready: .empty)], away,
            .finish(unapplied: ["a", "b"])),
        Row("waits for a seal", [new("a", unready: .sealed)], away, .wait("a runs, but is not ready: why")),
        Row("trusts no silent node", [new("a", unready: .silent)], away, .wait("a runs, but is not ready: why")),
        Row(
            "waits for a member that has lost its data", [new("a", unready: .empty)], lacking("a"),
            .wait("a runs, but is not ready: why")),
        Row("leaves current pods alone", [new("a"), new("b"), new("c")], away, .finish(unapplied: [])),
        Row(
            "restarts before the topology is applied", [new("a", unready: .empty), old("b", unready: .empty)], away,
            .delete("b")),
    ]

    static let upgrades = [
        Row("evicts the first", [old("a"), old("b"), old("c")], view(), .evict("a")),
        Row("goes on after a killed run", [new("a"), old("b"), old("c")], view(), .evict("b")),
        Row(
            "waits for a pod that stops", [NodePod("a", .absent("stopping")), old("b"), old("c")], view(),
            .wait("a does not run: stopping")),
        Row(
            "waits until the last one is ready", [new("a", unready: .holding), old("b"), old("c")], view(),
            .wait("a runs, but is not ready: why")),
        Row(
            "waits for a node elsewhere", [old("a")], lacking("c"), .wait("the federation cannot spare a: eu lacks c")),
        Row(
            "stops nothing that may serve without the doctor", [old("a", unready: .holding)], away,
            .wait("a is not restarted while the doctor cannot ask the federation: no answer")),
        Row("takes its turn", [old("b")], view(at: 30), .evict("b")),
        Row(
            "leaves others their turn", [old("b")], view(at: 0),
            .wait("b waits for its turn among the clusters, in which the doctor must answer within 10 s")),
        Row("needs no turn for a node that is out", [old("b", unready: .holding)], lacking("b"), .delete("b")),
        Row(
            "needs a turn for a ready node that only seems out", [old("b")], lacking("b"),
            .wait("b waits for its turn among the clusters, in which the doctor must answer within 10 s")),
        Row(
            "begins with the node that is out", [old("a"), old("b"), old("c", unready: .holding)], lacking("c"),
            .delete("c")),
        Row(
            "begins with the node that exhausts the budget", [old("a"), old("b", unready: .holding), old("c")], view(),
            .delete("b")),
        Row(
            "is not held up by a node that it adds", [old("a"), old("b"), old("c"), new("d", unready: .empty)], view(),
            .delete("a")),
        Row("replaces a broken pod after a rollback", [new("a"), old("b", crash), new("c")], away, .delete("b")),
        Row("replaces a broken pod when run again", [old("a"), new("b", crash), old("c")], away, .delete("b")),
        Row("replaces a pod that found no machine", [old("a", .starting("no machine"))], away, .delete("a")),
        Row("replaces a sealed node", [old("a"), old("b", unready: .sealed)], away, .delete("b")),
        Row(
            "replaces broken pods one at a time", [new("a", .starting("pulling")), old("b", crash)], away,
            .wait("a does not run: pulling")),
        Row(
            "refuses an outage", [old("a")], view { verdict, _ in verdict.dependents = ["eu"] },
            .fail(
                "without a, no majority is left in eu: give each group three voters, or accept the outage with "
                    + "upgrade.allowOutage")),
    ]

    private var rules = Rollout.Rules(patience: .seconds(60))

    /// The step after each sight, with ten seconds between them.
    private func steps(_ sights: [([NodePod], Federation)], rules: Rollout.Rules? = nil) -> [Rollout.Step] {
        var rollout = Rollout(rules ?? self.rules)
        return sights.enumerated().map { index, sight in
            rollout.step(pods: sight.0, federation: sight.1, at: .seconds(10 * index))
        }
    }

    @Test(arguments: installs + upgrades) func step(_ row: Row) {
        #expect(steps([(row.pods, row.federation), (row.pods, row.federation)]).last == row.step)
    }

    @Test("fail with the cause of a pod that they have replaced") func failure() {
        let others = [Self.old("b"), Self.old("c")]
        let taken = steps([
            ([Self.old("a", Self.crash)] + others, Self.away), ([Self.new("a", Self.crash)] + others, Self.away),
        ])
        #expect(taken == [.delete("a"), .fail("a does not start: no such flag")])
    }

    @Test("do not replace a pod that has failed before their eyes") func firstInstall() {
        let taken = steps([
            ([Self.new("a", .starting("pulling"))], Self.away), ([Self.new("a", Self.crash)], Self.away),
        ])
        #expect(taken.last == .fail("a does not start: no such flag"))
    }

    @Test("want the doctor to pass without a break") func settling() {
        let pods = [Self.old("a")]
        let taken = steps([Self.view(), Self.lacking("c"), Self.view(), Self.view()].map { (pods, $0) })
        #expect(taken.firstIndex(of: .evict("a")) == 3)
    }

    @Test("remember a member while the federation is away") func members() {
        let taken = steps([([Self.old("a")], Self.view()), ([Self.new("a", unready: .empty)], Self.away)])
        #expect(taken.last == .wait("a runs, but is not ready: why"))
    }

    @Test("end when troubles take turns") func patience() {
        let sights = [([Self.new("a", .starting("no machine"))], Self.away), ([Self.old("a")], Self.lacking("c"))]
        let taken = steps(Array(repeatElement(sights, count: 7).joined()))
        #expect(taken[10] == .wait("a does not run: no machine"))
        #expect(taken[12] == .fail("after 60 s, a does not run: no machine"))
    }

    @Test("end when the budget never agrees") func refusals() {
        var rollout = Rollout(rules)
        var last = Rollout.Step.wait("")
        for second in stride(from: 0, through: 60, by: 10) {
            last = rollout.step(pods: [Self.old("a")], federation: Self.view(), at: .seconds(second))
            if last == .evict("a") { last = rollout.step(afterRefusalOf: "a", reason: "status 429") }
        }
        #expect(last == .fail("after 60 s, a cannot be stopped: status 429"))
    }

    @Test("end when restarts do not help") func endlessRestarts() {
        let sights = ["1", "2", "3"].map { uid in
            var pod = Self.old("a", unready: .empty)
            pod.uid = uid
            return ([pod], Self.away)
        }
        let last = Rollout.Step.fail("a is still out of date after two restarts: look for what changes its StatefulSet")
        #expect(steps(sights) == [.delete("a"), .delete("a"), last])
    }

    @Test("follow the operator's choices") func choices() {
        var rules = rules
        rules.allowsOutage = true
        rules.ignoresBudget = true
        let sight = ([Self.old("a")], Self.view { verdict, _ in verdict.dependents = ["eu"] })
        #expect(steps([sight, sight], rules: rules).last == .delete("a"))
    }

    @Test("ask the federation only where it matters") func questions() {
        #expect(!Rollout.needsFederation([Self.new("a"), Self.new("b")]))
        #expect(!Rollout.needsFederation([Self.old("a"), Self.old("b", Self.crash)]))
        #expect(Rollout.needsFederation([Self.new("a"), Self.old("b")]))
        #expect(Rollout.needsFederation([Self.new("a", unready: .empty)]))
    }
}

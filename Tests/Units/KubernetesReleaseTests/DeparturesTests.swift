import KubernetesRelease
import StrictJSON
import Testing
import Verification

@Suite("Nodes that a release drops")
struct DeparturesTests {
    private let release = HelmRelease(namespace: "keys", name: "main", nodes: ["a"])

    private func objection(to leaving: [String], members: [String: RestartVerdict]) -> String? {
        let view = FederationView(verdicts: members, period: .zero ... .zero)
        return Departures.objection(to: leaving, leaving: release, federation: .success(view))
    }

    @Test(arguments: [(["a", "b", "c"], []), (["a", "d"], ["b"]), ([], ["a", "b"])] as [([String], [String])])
    func `a node leaves if it has a StatefulSet and is not to stay`(staying: [String], leaving: [String]) throws {
        let sets = try ["b", "a"].map {
            try JSON(parsing: Array(#"{"metadata":{"labels":{"claviger/node":"\#($0)"}}}"#.utf8))
        }
        #expect(Departures.nodes(in: sets, beyond: staying) == leaving)
    }

    @Test(arguments: [false, true]) func `a member must stay, whether it works or not`(isOut: Bool) {
        var verdict = RestartVerdict()
        verdict.isOut = isOut
        let text = objection(to: ["b", "c"], members: ["a": RestartVerdict(), "b": verdict])
        #expect(text?.hasPrefix("`nodes` lacks b, which the federation still has") == true)
    }

    @Test func `a node that the directory does not list may leave`() {
        #expect(objection(to: ["b"], members: ["a": RestartVerdict()]) == nil)
    }

    @Test func `no node leaves while the federation cannot be asked`() throws {
        let silent: Result<FederationView, NoFederation> = .failure(NoFederation("no node answers"))
        let text = try #require(Departures.objection(to: ["b", "c"], leaving: release, federation: silent))
        #expect(text.contains("no node answers") && text.hasSuffix("'kubectl delete statefulset main-b main-c'"))
    }
}

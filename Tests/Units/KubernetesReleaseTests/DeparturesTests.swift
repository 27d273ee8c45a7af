import KubernetesRelease
import StrictJSON
import Testing

@Suite("Nodes that a release drops")
struct DeparturesTests {
    private static func pod(of node: String, isReady: Bool) throws -> JSON {
        let status = #"{"conditions":[{"type":"Ready","status":"\#(isReady ? "True" : "False")"}]}"#
        return try JSON(
            parsing: Array(#"{"metadata":{"labels":{"claviger/node":"\#(node)"}},"status":\#(status)}"#.utf8))
    }

    @Test(
        arguments: [(["a", "b", "c"], []), (["a", "b", "d"], []), (["a"], ["b"]), ([], ["a", "b"])]
            as [([String], [String])])
    func `only those with a ready pod must stay`(staying: [String], working: [String]) throws {
        let pods = try [
            Self.pod(of: "b", isReady: true), Self.pod(of: "a", isReady: true), Self.pod(of: "c", isReady: false),
        ]
        #expect(Departures.workingNodes(in: pods, beyond: staying) == working)
    }
}

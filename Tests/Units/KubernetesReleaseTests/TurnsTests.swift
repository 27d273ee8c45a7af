import KubernetesRelease
import Testing

@Suite("The turns of clusters")
struct TurnsTests {
    private static let all = ["c", "a", "d", "b"]

    @Test(arguments: [
        (30, 31, true), (38, 40, true), (29, 31, false), (38, 41, false), (60, 61, false), (150, 152, true),
    ])
    func beginning(asked: Int, answered: Int, isAdmitted: Bool) {
        #expect(Turns(of: ["b"], among: Self.all).admit(.seconds(asked) ... .seconds(answered)) == isAdmitted)
    }

    @Test("are not needed by a release with all nodes") func alone() {
        #expect(Turns(of: Self.all, among: Self.all).admit(.seconds(17) ... .seconds(99)))
    }

    @Test("leave a node 20 s to stop before another cluster looks") func distance() {
        let moments = [["a", "c"], ["b"], ["d"]].enumerated().flatMap { cluster, own in
            let turns = Turns(of: own, among: Self.all)
            return (0..<300).filter { turns.admit(.seconds($0) ... .seconds($0)) }.map {
                (cluster: cluster, second: $0)
            }
        }
        #expect(Set(moments.map(\.cluster)).count == 3)
        for first in moments {
            let distances = moments.filter { $0.cluster != first.cluster }.map { abs($0.second - first.second) }
            #expect(distances.min() ?? 0 >= 20)
        }
    }
}

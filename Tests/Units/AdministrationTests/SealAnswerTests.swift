import Administration
import SealControl
import Testing

@Suite("A node's answer about its seals")
struct SealAnswerTests {
    private func answer(_ change: (inout Claviger_V1_NodeSeal) -> Void) -> Claviger_V1_SealResponse {
        var good = Claviger_V1_NodeSeal()
        good.name = "good"
        var other = Claviger_V1_NodeSeal()
        other.name = "other"
        change(&other)
        var answer = Claviger_V1_SealResponse()
        answer.seals = [good, other]
        return answer
    }

    @Test(arguments: [([], false), (["other"], false), (["good"], true)] as [([String], Bool)])
    func `a problem fails the proof only of the seals that were asked for`(names: [String], isProved: Bool) {
        let failing = answer { $0.problem = "no answer" }
        let proof: Void? = try? failing.requireProof(of: names)

        #expect((proof != nil) == isProved)
    }

    @Test func `a sealed node has proved nothing`() {
        var sealed = answer { _ in }
        sealed.sealed = true

        #expect(throws: CommandFailure.self) { try sealed.requireProof(of: []) }
    }

    @Test(arguments: [("", "", 5, true), ("down", "", 0, true), ("down", "", 5, false), ("", "denied", 0, false)])
    func `only a key service can fail a rewrap`(problem: String, rewrapProblem: String, time: Int, isDone: Bool) {
        let found = answer { seal in
            seal.problem = problem
            seal.rewrapProblem = rewrapProblem
            seal.rewrappedAt = Int64(time)
        }
        let rewrap: Void? = try? found.requireRewrap(of: [])

        #expect((rewrap != nil) == isDone)
    }
}

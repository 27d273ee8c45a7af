import Chaos
import FederationHarness
import Testing

@Suite("Calls through a proxy") struct ProxyCheckTests {
    private func history(call: RecordedCall.Outcome?, count: RecordedCall.Outcome?) -> HistoryBuilder {
        var history = HistoryBuilder([.proxy])
        history.call(.proxy, .other, 1, 1.1, call, subject: "CreateKey")
        if let count { history.call(.proxy, .list, 2, 2.1, count, subject: "ListKeys") }
        return history
    }

    @Test func answeredCallsPass() {
        #expect(history(call: .done(.nothing), count: .done(.listed(1))).kinds.isEmpty)
    }

    @Test(arguments: [RecordedCall.Outcome.refused(code: "HTTP status 503"), nil])
    func aFailedCallIsAViolation(outcome: RecordedCall.Outcome?) {
        let failed = history(call: outcome, count: .done(.listed(0)))
        #expect(failed.kinds == [.proxyCall])
        #expect(failed.figure(.violations) == 1)
    }

    @Test func aWrongNumberOfKeysIsAViolation() {
        let doubled = history(call: .done(.nothing), count: .refused(code: "there are 2 keys"))
        #expect(doubled.kinds == [.writeCount])
        #expect(doubled.figure(.violations) == 1)
    }

    @Test func keysThatWereNotCountedMayBeLost() {
        #expect(history(call: .done(.nothing), count: nil).figure(.lostWrites) == nil)
    }

    @Test func theLoadNamesItsAPI() throws {
        func text(_ api: String) -> String {
            ScenarioText.with(schedule: ["at: 1s, kill: eu-west"]).replacing("crypto: {", with: "proxy: {api: \(api), ")
        }
        #expect(try ScenarioText.parse(text("vault")).loads.map(\.api).contains(.vault))
        #expect(ScenarioText.complaint(about: text("grpc")).contains("aws, vault"))
    }

    @Test func theLoadExcludesChanges() throws {
        func text(_ step: String) -> String { ScenarioText.with(schedule: [step]).replacing("crypto", with: "proxy") }
        #expect(try ScenarioText.parse(text("at: 1s, kill: eu-west")).needsProxy)
        let complaint = ScenarioText.complaint(about: text("at: 1s, readdress: eu-west, new: ports"))
        #expect(complaint.contains("excludes changes"))
    }
}

import ConsoleServer
import Testing

@Suite("Logins of the console")
struct LoginsTests {
    private let start = ContinuousClock.now

    @Test("a code is good once, and is no token") func once() throws {
        var logins = Logins()
        let code = logins.newCode(at: start)
        let first = logins.redeem(code, at: start)
        let second = logins.redeem(code, at: start)

        #expect(logins.accepts(try #require(first)))
        #expect(second == nil)
        #expect(!logins.accepts(code))
        #expect(!logins.accepts(""))
    }

    @Test("a code is good for a minute", arguments: [(59_999, true), (60_000, false)])
    func minute(milliseconds: Int, isGood: Bool) {
        var logins = Logins()
        let code = logins.newCode(at: start)
        let token = logins.redeem(code, at: start + .milliseconds(milliseconds))

        #expect((token != nil) == isGood)
    }

    @Test("a logout ends one token, and one token too many ends the oldest") func endings() {
        var logins = Logins()
        var tokens: [String] = []
        for _ in 0...Logins.capacity {
            let code = logins.newCode(at: start)
            tokens.append(logins.redeem(code, at: start) ?? "")
        }
        logins.revoke(tokens[2])
        let refused = tokens.indices.filter { !logins.accepts(tokens[$0]) }

        #expect(refused == [0, 2])
    }
}

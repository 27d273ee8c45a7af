import ClientAPI
import KeyJobs
import Testing

@Suite("The warnings about the key of an alias")
struct AliasAdviceTests {
    private func key(_ state: Claviger_V1_KeyState, isEnabled: Bool = true) -> Claviger_V1_Key {
        var key = Claviger_V1_Key()
        key.name = "k"
        key.state = state
        key.enabled = isEnabled
        key.algorithm = "aes-256"
        return key
    }

    @Test func `a key that cannot serve is named with its strongest cause`() {
        let table: [(key: Claviger_V1_Key, cause: String?)] = [
            (key(.active), nil), (key(.active, isEnabled: false), "disabled"),
            (key(.pendingDestruction, isEnabled: false), "pending destruction"), (key(.destroyed), "destroyed"),
        ]
        for (key, cause) in table {
            let expected = cause.map { ["k is \($0), so it cannot be used through the alias"] } ?? []
            #expect(AliasAdvice.warnings(about: key, after: nil) == expected)
        }
    }

    @Test func `a change of the algorithm is named`() {
        var earlier = key(.active)
        #expect(AliasAdvice.warnings(about: key(.active), after: earlier) == [])

        earlier.algorithm = "hmac-sha256"
        #expect(AliasAdvice.warnings(about: key(.active), after: earlier).count == 1)
    }
}

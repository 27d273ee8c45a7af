import DatabaseServing
import Testing

@Suite struct SessionOwnersTests {
    private typealias Remains = SessionOwners.Remains

    private func plain(_ session: UInt64, _ user: String) -> SessionOwners.Sighting {
        SessionOwners.Sighting(session: session, user: user, evidence: .login)
    }

    private func hidden(_ session: UInt64, by definer: String = "root") -> SessionOwners.Sighting {
        SessionOwners.Sighting(session: session, user: definer, evidence: .perhapsDefiner, statement: 100 + session)
    }

    @Test func aSessionKeepsItsLoginInsideARoutine() {
        var owners = SessionOwners()
        owners.note([plain(1, "leased"), plain(2, "app")])
        owners.note([hidden(1), plain(2, "app")])
        owners.note([hidden(1), hidden(2), hidden(3)])
        #expect(owners.remains(of: "leased") == Remains(sessions: [1], suspects: [3]))
        owners.note([hidden(2)])
        #expect(owners.remains(of: "leased") == Remains())
    }

    @Test func oneSightingClearsNoSession() {
        var owners = SessionOwners()
        owners.note([plain(1, "root")])
        #expect(owners.remains(of: "leased") == Remains(suspects: [1]))
        owners.note([plain(1, "leased")])
        #expect(owners.remains(of: "leased") == Remains(sessions: [1]))
    }

    @Test func aLoginUnderWayHoldsNothingUpAndProvesNothing() {
        var owners = SessionOwners()
        let connecting = SessionOwners.Sighting(session: 1, user: "unauthenticated user", evidence: .passing)
        owners.note([connecting])
        owners.note([connecting])
        owners.noteCreation(of: "leased")
        #expect(owners.remains(of: "leased") == Remains())
        owners.note([hidden(1)])
        #expect(owners.remains(of: "leased") == Remains(suspects: [1]))
    }

    @Test func onlySessionsFromTheTimeOfTheAccountAreSuspects() {
        var owners = SessionOwners()
        owners.note([hidden(1)])
        owners.noteCreation(of: "leased")
        owners.note([hidden(1), hidden(2)])
        owners.noteDrop(of: "leased")
        owners.note([hidden(1), hidden(2), hidden(3)])
        owners.noteDrop(of: "leased")
        #expect(owners.remains(of: "leased") == Remains(suspects: [2]))
        #expect(owners.remains(of: "other") == Remains(suspects: [1, 2, 3]))
    }

    @Test func aRoutineOfTheAccountCostsItsCallerOnlyTheStatement() {
        var owners = SessionOwners()
        owners.note([hidden(1, by: "leased")])
        #expect(owners.remains(of: "leased") == Remains(statements: [101], suspects: [1]))
    }
}

import DatabaseServing
import Glibc

/// Repeats `signal`, which tells sessions to end and returns whether there were any, until there are none.
func waitForEndOfSessions(_ signal: () throws(DatabaseError) -> Bool) throws(DatabaseError) {
    let deadline = ContinuousClock.now + .seconds(SessionLimits.lockWaitSeconds)
    while try signal() {
        guard ContinuousClock.now < deadline else { throw DatabaseError(.busy, "its sessions have not ended yet") }
        usleep(5000)
    }
}

/// Takes the steps of a removal. Each takes some access away by itself, so none depends on the success of another.
struct RemovalSteps {
    private var firstFailure: DatabaseError?

    /// Tries all steps that `body` attempts, and then throws the first failure.
    static func tryAll(_ body: (inout RemovalSteps) throws(DatabaseError) -> Void) throws(DatabaseError) {
        var steps = RemovalSteps()
        try body(&steps)
        if let failure = steps.firstFailure { throw failure }
    }

    /// Throws only if the session is lost, because no further step could succeed.
    mutating func attempt(_ step: @autoclosure () throws(DatabaseError) -> some Any) throws(DatabaseError) {
        do {
            _ = try step()
        } catch {
            guard error.kind != .disconnected else { throw error }
            firstFailure = firstFailure ?? error
        }
    }
}

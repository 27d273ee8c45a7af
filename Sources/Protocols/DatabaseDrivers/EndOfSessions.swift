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

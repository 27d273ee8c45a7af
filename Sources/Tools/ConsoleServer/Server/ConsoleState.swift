import Synchronization

/// All that the console remembers between requests. It contains nothing about tenants, keys or secrets.
final class ConsoleState: Sendable {
    let settings: ConsoleSettings
    let logins = Mutex(Logins())
    let map: MapWatch
    let drills: DrillRunner

    init(_ settings: ConsoleSettings) {
        self.settings = settings
        map = MapWatch(settings)
        drills = DrillRunner(settings)
    }
}

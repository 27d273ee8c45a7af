import Bytes

/// A transit command needs approval where the commands that it resembles do. These lines are stored and signed.
extension ApprovalGate {
    func describe<Table: KeyTable>(_ transit: TransitCommand, in table: inout Table) throws(Refusal) -> [String]? {
        guard let before = table.key(transit.key) else { return nil }
        let date = KeyStateMachine.date(of: command.header, clock: now, in: &table)
        let after = try KeyStateMachine.key(after: transit, now: date, in: &table)
        let shortestWait = Destruction.waitingDays.lowerBound * Milliseconds.day
        switch transit.step {
        case .create, .rotate: return nil
        case .addVersions(let versions, _):
            return ["import versions \(before.versions.count + 1) to \(after.versions.count) of \(before.name)"]
                + versions.map {
                    "version \($0.number): material with fingerprint \(Hexadecimal.encode($0.fingerprint))"
                }
        case .configure:
            let parts: [LifecycleCommand] = [
                .setFloor(before.name, after.floor), .setRotation(before.name, after.rotation),
            ]
            var lines: [String] = []
            for part in parts where part.lowersProtection(in: &table) { lines += try Self.describe(part, in: &table) }
            return lines.isEmpty ? nil : lines
        case .trim(let number, let wait):
            guard wait < shortestWait else { return nil }
            return ["destroy the versions of \(before.name) below \(number) after \(Self.duration(wait)), even if used"]
        case .delete(let wait):
            guard wait < shortestWait else { return nil }
            return ["delete \(before.name), and destroy it after \(Self.duration(wait)), even if used"]
        }
    }
}

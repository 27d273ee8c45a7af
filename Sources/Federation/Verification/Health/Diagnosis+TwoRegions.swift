package import Sovereignty
import TimeFormats

/// What the directory has on record for a placement in two regions.
package struct WitnessFacts: Hashable, Sendable {
    package var mode: RegionMode
    /// When the mode began, in milliseconds since 1970; zero if the placement has never had another one.
    package var since: Int64

    package init(_ mode: RegionMode, since: Int64 = 0) {
        self.mode = mode
        self.since = since
    }

    /// The words that all commands and the console use.
    package var text: String {
        switch mode {
        case .both: "both regions have every write"
        case .noFailover: "no region may go on alone"
        case .alone(let region):
            "alone in \(region)" + (since > 0 ? " since \(TimestampFormat.text(seconds: since / 1000))" : "")
        }
    }
}

extension Diagnosis {
    mutating func examineMode(of group: GroupHealth) {
        guard let witness = group.group.witness else { return }
        switch witness.mode {
        case .both where group.hasWitness: add(.ok, .regions, group.name, witness.text, advice: "")
        case .both:
            add(
                .warning, .regions, group.name, "the directory has no majority, so no region could go on alone",
                advice: "get the directory's voters working before any holder is stopped")
        case .noFailover:
            add(
                .warning, .regions, group.name, "\(witness.text): the loss of either region stops writes",
                advice: "get a majority of the voters working in each region; the directory then records that by itself"
            )
        case .alone(let region):
            let advice =
                group.hasMajority
                ? "bring the other region or the link to it back, or replace it with 'claviger topology apply'; "
                    + "until then, keep \(region) running, and make backups"
                : "bring \(region) back, because the other region lacks its writes. Only if \(region) is permanently "
                    + "lost, run 'claviger recover'"
            add(.warning, .regions, group.name, witness.text, advice: advice)
        }
    }

    /// The count tells how busy a placement is, so it needs the right to see backups.
    mutating func examine(unsharedWrites count: UInt64, of placement: String) {
        guard count > 0 else { return }
        let writes = count == 1 ? "1 write of a key or a secret is" : "\(count) writes of keys and secrets are"
        add(
            .warning, .backup, placement, "\(writes) in one region only, and in no backup",
            advice: "run 'claviger backup create \(placement)', and keep the backup outside that region",
            placement: placement)
    }
}

import Administration
import ClientAPI

/// What became of the versions that a backup has of one key.
struct RestoredKeyRow: Encodable {
    let name: String
    let added: [UInt32]
    let returned: [UInt32]
    let goneForGood: [UInt32]
    let differing: [UInt32]
    let present: [UInt32]
    let grants: UInt32
    let omittedGrants: UInt32

    var isChanged: Bool { !added.isEmpty || !returned.isEmpty }

    static func sorted(_ keys: [Claviger_V1_RestoredKeys.Key]) -> [RestoredKeyRow] {
        keys.sorted { $0.name < $1.name }.map {
            RestoredKeyRow(
                name: $0.name, added: $0.added, returned: $0.returned, goneForGood: $0.goneForGood,
                differing: $0.differing, present: $0.present, grants: $0.grants, omittedGrants: $0.omittedGrants)
        }
    }

    /// Leaves out the keys that the placement has whole.
    static func text(_ keys: [RestoredKeyRow]) -> String {
        let shown = keys.filter { $0.isChanged || !$0.goneForGood.isEmpty || !$0.differing.isEmpty }
        let rows = shown.map { key in
            let omitted = key.omittedGrants == 0 ? "" : ", and \(key.omittedGrants) to create again"
            return [key.name] + [key.added, key.returned, key.goneForGood, key.differing, key.present].map(ranges)
                + ["\(key.grants)\(omitted)"]
        }
        let titles = ["key", "added", "brought back", "gone for good", "differs", "present", "grants added"]
        let rest = keys.count - shown.count
        return Output.table(titles, rows)
            + (rest == 0 ? "" : "\n\(rest.counted("other key is", "other keys are")) already complete")
    }

    /// As `1-3,7`.
    private static func ranges(_ numbers: [UInt32]) -> String {
        var runs: [ClosedRange<UInt32>] = []
        for number in numbers {
            if let last = runs.last, number > last.upperBound, number - last.upperBound == 1 {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
        let texts = runs.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        return texts.isEmpty ? "-" : texts.joined(separator: ",")
    }
}

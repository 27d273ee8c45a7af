package import KeyModel

/// The items of a backup in runs, in the order of a restore. A run of keys is decoded when it is asked for, so that a
/// backup does not hold all keys a second time.
package struct BackupRuns: RandomAccessCollection, Sendable {
    private enum Run {
        case items([BackupItem])
        /// By their slots in the image.
        case keys([Int])
        case usage([Int])
    }

    /// Keys stand by age in runs of this many: new keys change the last run only, and a changed key its own.
    private static let keysInRun = 512

    private let image: KeyImage
    private let runs: [Run]

    /// The image's keys, between the runs `before` and `after`.
    init(of image: KeyImage, before: [[BackupItem]], after: [BackupItem]) {
        var ages = image.keyRows.enumerated().compactMap { slot, row in
            (image.view.decode(row) as Key?).map { (createdAt: $0.createdAt, id: $0.id, slot: slot) }
        }
        ages.sort { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }
        var usage = [KeyID: Int](minimumCapacity: image.usageRows.count)
        for slot in image.usageRows.indices { usage[image.usageRows.id(at: slot)] = slot }
        var runs = before.filter { !$0.isEmpty }.map(Run.items)
        for start in stride(from: 0, to: ages.count, by: Self.keysInRun) {
            let keys = ages[start...].prefix(Self.keysInRun)
            runs.append(.keys(keys.map(\.slot)))
            // Uses change hourly, so they stand apart.
            let used = keys.compactMap { usage[$0.id] }
            if !used.isEmpty { runs.append(.usage(used)) }
        }
        self.image = image
        self.runs = after.isEmpty ? runs : runs + [.items(after)]
    }

    package var startIndex: Int { 0 }
    package var endIndex: Int { runs.count }

    package subscript(run: Int) -> [BackupItem] {
        switch runs[run] {
        case .items(let items): return items
        case .keys(let slots):
            let keys: [Key] = slots.compactMap { image.view.decode(image.keyRows[$0]) }
            return keys.flatMap { key in
                BackupChunks.items(of: key) + (image.grants[key.id] ?? []).map { .grant(key.id, $0) }
            }
        case .usage(let slots):
            let usage: [KeyUsage] = slots.compactMap { image.view.decode(image.usageRows[$0]) }
            return usage.flatMap(BackupChunks.items)
        }
    }
}

/// Counts, without any key, whether the shares at a location are enough to open a backup.
package struct ShareCensus: Hashable, Sendable {
    /// How many custodians have shares that fit together, for the epoch key that has the fewest.
    package let found: Int
    /// How many it takes to open that epoch key.
    package let required: Int
    /// The number of that epoch.
    package let epoch: UInt32
    /// The manifest's custodians who lack a share of some epoch key.
    package let lacking: [String]

    package init(of manifest: BackupManifest, among shares: [EpochShare]) {
        let labels = shares.map(\.label).filter { $0.cluster == manifest.cluster && $0.placement == manifest.placement }
        var counts: [(epoch: UInt32, found: Int, required: Int)] = []
        var lacking = Set<String>()
        for epoch in manifest.epochs {
            let own = labels.filter { $0.epoch == epoch }
            // After a change of custodians an epoch key can have two splits, of which one must be enough by itself.
            let splits = Dictionary(grouping: own, by: \.split).values.map { split in
                (
                    found: Set(split.map(\.number)).count,
                    required: split.map { min(max($0.required, 2), 255) }.max() ?? 2
                )
            }
            let best = splits.max { $0.found - $0.required < $1.found - $1.required }
            counts.append((epoch.number, best?.found ?? 0, best?.required ?? manifest.required))
            lacking.formUnion(Set(manifest.custodians).subtracting(own.map(\.custodian)))
        }
        let worst = counts.min { $0.found - $0.required < $1.found - $1.required }
        found = worst?.found ?? 0
        required = worst?.required ?? manifest.required
        epoch = worst?.epoch ?? 0
        self.lacking = lacking.sorted()
    }

    /// Whether the custodians can open the backup, provided that they still have their keys.
    package var isEnough: Bool { found >= required }
}

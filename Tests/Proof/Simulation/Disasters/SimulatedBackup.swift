import KeyModel
import KeyReplication
import Raft
import Storage

/// The rows of a backup, whose shares are always at hand, or of a remnant.
struct SimulatedBackup {
    let source: SourceName
    let origin: Restoration.Origin
    let items: [BackupItem]
    let image: KeyImage
    /// Those of the image, decoded once.
    let keys: [Key]
    /// As its manifest has it.
    let trail: Trail
    /// The last write before those that its items repeat. Nil for a backup.
    var logStart: TrailPlace?
    /// Its manifest's `latestDate`.
    var date: Int64 = 0

    init(of view: KeyView, group: GroupID, in store: any NodeStore) throws {
        let image = view.image()
        let bodies = image.hasStoredBodies ? try SnapshotBodySource(store.snapshot(of: group)) : nil
        let (generation, position) = (image.placement?.generation ?? 0, image.position)
        self.init(
            SourceName(backup: "b\(generation)t\(position.term.rawValue)i\(position.index.rawValue)"), of: group, image,
            items: try BackupRuns(of: image, issued: image, bodies: bodies).allItems(), trail: image.history.trail)
    }

    init(_ source: SourceName, of group: GroupID, _ image: KeyImage, items: [BackupItem], trail: Trail) {
        self.source = source
        self.image = image
        keys = image.keys
        self.items = items
        self.trail = trail
        let position = HistoryPosition(
            generation: image.placement?.generation ?? 0, term: image.position.term.rawValue,
            index: image.position.index.rawValue)
        origin = Restoration.Origin(backup: source.description, group: group.rawValue, position: position, time: 0)
    }

    var name: String { origin.backup }

    /// What a placement records of it. Its name stands for its digest.
    var record: MergeSource {
        var record = MergeSource(source, digest: Self.padded(Array(name.utf8), to: 32), end: trail.end)
        record.generation = origin.position.generation
        guard !source.isRemnant else { return record }
        record.epochKeys = Set(image.tenants.flatMap(\.keys).map(\.wrapped)).compactMap { wrapped in
            guard case .epoch(let number) = wrapped.wrapping else { return nil }
            return MergeSource.EpochKey(number: number, checkValue: Self.padded(Array(wrapped.bytes[8...]), to: 16))
        }.sorted { $0.number < $1.number }
        return record
    }

    private static func padded(_ bytes: [UInt8], to count: Int) -> [UInt8] {
        Array((bytes + [UInt8](repeating: 0, count: count)).prefix(count))
    }
}

package import KeyModel

/// The items of a backup in runs, in the order of a restore. A run is decoded or read when it is asked for, so that a
/// backup does not hold all keys a second time, and never holds all stored bodies.
package struct BackupRuns: Sendable {
    enum Run {
        case items([BackupItem])
        /// By their slots in the image. Each key is followed by its grants.
        case keys([Int])
        case usage([Int])
        /// Each resource is preceded by the parts of its stored body.
        case resources([ResourceIndex.Entry])
    }

    private let image: KeyImage
    private let bodies: (any StoredBodySource & Sendable)?
    private let runs: [Run]

    /// `issued` is a later image, which has the shares of this backup. `bodies` must show the rows as of `image`; it
    /// may be nil unless `image.hasStoredBodies`.
    package init(of image: KeyImage, issued: KeyImage, bodies: (any StoredBodySource & Sendable)? = nil) {
        self.image = image
        self.bodies = bodies
        runs = BackupLayout(image: image, issued: issued).runs
    }

    package var count: Int { runs.count }

    /// Throws if a stored body cannot be read, so that no backup is made without it.
    package func items(ofRun number: Int) throws(CodecError) -> [BackupItem] {
        switch runs[number] {
        case .items(let items): return items
        case .keys(let slots):
            let keys: [Key] = slots.compactMap { image.view.decode(image.keyRows[$0]) }
            return keys.flatMap { key in
                BackupChunks.items(of: key) + (image.grants[key.id] ?? []).map { .grant(key.id, $0) }
            }
        case .usage(let slots):
            let usage: [KeyUsage] = slots.compactMap { image.view.decode(image.usageRows[$0]) }
            return usage.flatMap(BackupChunks.items)
        case .resources(let entries):
            var items: [BackupItem] = []
            for entry in entries { items += try parts(of: entry.resource) + [.resource(entry.resource)] }
            return items
        }
    }

    /// The items of all runs at once, for placements that are known to be small.
    package func allItems() throws(CodecError) -> [BackupItem] {
        var all: [BackupItem] = []
        for number in runs.indices { all += try items(ofRun: number) }
        return all
    }

    private func parts(of resource: Resource) throws(CodecError) -> [BackupItem] {
        guard let body = resource.storedBody else { return [] }
        let bytes = try body.read(for: resource.id, from: try required(bodies, "the source of stored bodies"))
        return body.parts(of: bytes, for: resource.id).map { .resourcePart($0) }
    }
}

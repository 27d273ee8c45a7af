import FoundationEssentials
package import KeyModel

/// What a remnant consists of. It names no key and no tenant. Layout: `docs/reference/formats.md`.
package struct RemnantManifest: Codable, Hashable, Sendable {
    private static let newestFormat = 1

    package private(set) var format = Self.newestFormat
    package var placement: String
    /// Those that the placement allowed in these rows.
    package var jurisdictions: [String] = []
    /// When the node wrote it, in milliseconds since 1970.
    package var time: Int64
    package var group: UInt64 = 0
    /// Counts the restores in the replica's history.
    package var generation: UInt64 = 0
    /// The last entry of the replica's log.
    package var term: UInt64 = 0
    package var index: UInt64 = 0
    /// SHA-256 of the plaintexts of its rows, by which a node finds that it has written these rows before.
    package var contents = ""
    /// SHA-256 of each chunk as it is stored, in the order of their items.
    package internal(set) var chunks: [String] = []
    private var marks: TrailText?
    private var writesAfter: String?

    /// Where the rows come from. Nil below feature level `markedHistories`, and for rows without a key or a secret.
    package var trail: Trail? {
        get { marks?.trail }
        set { marks = newValue.flatMap(TrailText.init) }
    }

    /// The last write before those that its items of writes cover. Nil if they cover all, or it has no marks.
    package var logStart: TrailPlace? {
        get { writesAfter.flatMap(TrailPlace.init(text:)) }
        set { writesAfter = newValue?.text }
    }

    package init(placement: String, time: Int64) {
        self.placement = placement
        self.time = time
    }

    init(file: [UInt8], authenticatedBy cipher: BackupCipher) throws(BackupError) {
        let body = try ManifestFile.body(of: file, authenticatedBy: cipher)
        guard let manifest = try? JSONDecoder().decode(Self.self, from: Data(body)),
            manifest.format == Self.newestFormat, (manifest.marks == nil) == (manifest.trail == nil)
        else { throw BackupError("the manifest is of a format that this version does not know") }
        self = manifest
    }
}

/// Names a remnant within its node.
package struct RemnantName: Hashable, Sendable, CustomStringConvertible {
    package let placement: String
    /// When it was written, in the form of a backup's ID.
    package let id: String

    package init(placement: String, id: String) {
        self.placement = placement
        self.id = id
    }

    /// Its folder within the node's folder of remnants.
    package var description: String { "\(placement)/\(id)" }
}

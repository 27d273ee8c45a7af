import Bytes
import FoundationEssentials
package import KeyModel

/// What a remnant consists of. It names no key and no tenant. Layout: `docs/reference/formats.md`.
package struct RemnantManifest: Codable, Hashable, Sendable {
    /// An `ApproverSet` with its bytes in hexadecimal.
    private struct ApproversText: Codable, Hashable {
        struct Member: Codable, Hashable { let principal, publicKey: String }

        let members: [Member]
        let required: UInt32
        let cluster: String
        let group, version: UInt64

        init(_ set: ApproverSet) {
            members = set.members.map { Member(principal: $0.principal, publicKey: Hexadecimal.encode($0.publicKey)) }
            required = set.required
            cluster = Hexadecimal.encode(set.cluster)
            group = set.group
            version = set.version
        }

        var set: ApproverSet {
            var set = ApproverSet(required: required, cluster: Hexadecimal.decode(cluster) ?? [], group: group)
            set.members = members.map {
                Approver(principal: $0.principal, publicKey: Hexadecimal.decode($0.publicKey) ?? [])
            }
            set.version = version
            return set
        }
    }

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
    private var guardedBy: ApproversText?

    /// Those of its rows. They stand here too, so that they are known without its keys and chunks.
    package var approvers: ApproverSet {
        get { guardedBy?.set ?? ApproverSet() }
        set { guardedBy = newValue.isEmpty ? nil : ApproversText(newValue) }
    }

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

    /// Without a cipher only the checksum is checked.
    package init(file: [UInt8], authenticatedBy cipher: BackupCipher?) throws(BackupError) {
        let body = try ManifestFile.body(of: file, authenticatedBy: cipher)
        guard let manifest = try? JSONDecoder().decode(Self.self, from: Data(body)),
            manifest.format == Self.newestFormat, (manifest.marks == nil) == (manifest.trail == nil),
            manifest.approvers.isWithinLimits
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

import Files
import FoundationEssentials
import Glibc

/// How far a rewrite has come without a failure. If it has a file, a later run continues there.
struct Checkpoint {
    struct Position: Codable {
        var counts: RewriteReport.Counts
        /// The API server's token for the next page. Nil before the first page and after the last.
        var next: String?
        var isFinished = false
        /// The object that was written last. A restore of etcd that undoes any of the progress also changes this one.
        var lastWritten: ObjectMetadata?
    }

    private struct Content: Codable {
        let cluster: String
        let keys: [String]
        /// Seconds since 1970.
        var savedAt: Int
        var positions: [String: Position] = [:]
    }

    /// The older a checkpoint is, the more likely it is that the API servers had other providers since.
    private static let lifetime = 24 * 3600

    private let path: String?
    private var content: Content

    /// Forgets a stored position if it is old, or if it belongs to other key versions.
    init(path: String?, cluster: String, keys: [TargetKey]) throws {
        self.path = path
        let hashes = keys.flatMap { key in key.versions.filter { $0.value == key.version }.keys }
        content = Content(cluster: cluster, keys: hashes.sorted(), savedAt: time(nil))
        if let stored = try Self.read(path, cluster: cluster), stored.keys == content.keys,
            (content.savedAt - Self.lifetime...content.savedAt).contains(stored.savedAt)
        {
            content = stored
        }
        try save()
    }

    var isResumed: Bool { !content.positions.isEmpty }

    /// Refuses a file that this run must not overwrite.
    static func check(_ path: String?, cluster: String) throws { _ = try read(path, cluster: cluster) }

    func position(in resource: APIResource) -> Position? { content.positions[resource.name] }

    mutating func advance(to position: Position) throws {
        content.positions[position.counts.resource] = position
        try save()
    }

    func remove() throws {
        guard let path, unlink(path) != 0, errno != ENOENT else { return }
        throw LocatedError(path, "cannot be removed: \(SystemError.phrase)")
    }

    private mutating func save() throws {
        guard let path else { return }
        content.savedAt = time(nil)
        try PrivateFile.write(String(decoding: JSONEncoder().encode(content), as: UTF8.self), to: path, replacing: true)
    }

    private static func read(_ path: String?, cluster: String) throws -> Content? {
        guard let path, TextFile.exists(path) else { return nil }
        let text = try TextFile.read(path, limit: 16 << 20)
        // `mktemp` makes an empty file.
        if text.isEmpty { return nil }
        guard let stored = try? JSONDecoder().decode(Content.self, from: Data(text.utf8)),
            stored.positions.allSatisfy({ $0.value.counts.resource == $0.key && $0.value.counts.isPlausible })
        else { throw LocatedError(path, "is not the state of a rewrite, and is not overwritten; name another file") }
        guard stored.cluster == cluster else {
            throw LocatedError(path, "is the state of a rewrite in another cluster; name another file, or remove it")
        }
        return stored
    }
}

extension RewriteReport.Counts {
    fileprivate var isPlausible: Bool {
        failed == 0 && [rewritten, alreadyCurrent, deleted].allSatisfy { UInt32(exactly: $0) != nil }
    }
}

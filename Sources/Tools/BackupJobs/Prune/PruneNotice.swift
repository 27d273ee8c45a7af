import Backup
import ObjectStorage
import ProgramSupport

/// A file in which a prune names what it is about to remove. Buckets have no locks, so the two sides keep an order:
///
/// - A prune writes its notice, then reads the manifests that are new, and spares their chunks.
/// - A backup writes its manifest, then waits for the notices that name its chunks, and writes again what is gone.
///
/// So at least one of them sees the other. A notice that a killed prune has left also tells the next one which
/// manifests are half removed, rather than damaged.
package struct PruneNotice: Sendable {
    /// The most manifests or chunks in one notice.
    static let maximumNames = 256
    /// A prune starts no removal later than this after it began to write the notice.
    static let validity = Duration.seconds(30)
    /// How long a backup waits for a notice to end. The rest is for a removal that is on its way.
    static let patience = Duration.seconds(120)
    /// The age in milliseconds from which a notice is certainly that of a prune that has ended.
    private static let abandonedAfter: Int64 = 3_600_000
    private static let sizeLimit = maximumNames * 65

    let path: String
    /// Milliseconds since 1970.
    private let writtenAt: Int64
    /// Of manifests and chunks. Empty for a notice that has ended and could not be removed.
    let names: Set<String>

    package init(path: String, writtenAt: Int64, names: Set<String>) {
        self.path = path
        self.writtenAt = writtenAt
        self.names = names
    }

    /// Whether a backup with these chunks has to wait for the notice to end.
    package func threatens(_ chunks: Set<String>, at now: Int64) -> Bool {
        !isAbandoned(at: now) && !names.isDisjoint(with: chunks)
    }

    /// Whether a prune that has finished may remove the notice. While files are locked, a half-removed manifest may be
    /// among them, and only the notice tells it from a damaged one.
    package func isSpent(at now: Int64, areFilesLocked: Bool) -> Bool {
        names.isEmpty || (isAbandoned(at: now) && !areFilesLocked)
    }

    private func isAbandoned(at now: Int64) -> Bool { writtenAt < now - Self.abandonedAfter }

    static func write(_ names: some Collection<String>, in archive: BackupArchive) async throws -> PruneNotice {
        let now = BackupArchive.now
        let path = "\(folder(of: archive))\(now)-\(UInt64.random(in: .min ... .max))"
        try await archive.store.put(Array(names.map { $0 + "\n" }.joined().utf8), as: path)
        return PruneNotice(path: path, writtenAt: now, names: Set(names))
    }

    static func all(in archive: BackupArchive) async throws -> [PruneNotice] {
        let folder = folder(of: archive)
        var notices: [PruneNotice] = []
        for (path, size) in try await archive.store.list(prefix: folder) {
            guard let time = Int64(path.dropFirst(folder.count).prefix { $0 != "-" }), size <= sizeLimit,
                let file = size == 0 ? [] : try await archive.store.get(path, limit: sizeLimit)
            else { continue }
            let names = file.split(separator: 0x0a).map { String(decoding: $0, as: UTF8.self) }
            notices.append(PruneNotice(path: path, writtenAt: time, names: Set(names)))
        }
        return notices
    }

    /// Removes the notice, or empties it where the bucket refuses that.
    func end(in archive: BackupArchive) async throws {
        do throws(ObjectStoreError) {
            try await archive.store.remove(path)
        } catch {
            if !names.isEmpty { try await archive.store.put([], as: path) }
        }
    }

    private static func folder(of archive: BackupArchive) -> String { "\(archive.placement)/pruning/" }
}

/// A backup's side of `PruneNotice`.
struct PruneWatch {
    private let archive: BackupArchive
    private let chunks: Set<String>
    /// When each notice that names one of the chunks was first seen, by its path.
    private var seenAt: [String: ContinuousClock.Instant] = [:]

    init(_ archive: BackupArchive, chunks: [String]) {
        self.archive = archive
        self.chunks = Set(chunks)
    }

    /// Waits until the notices that exist now threaten none of the chunks. Returns the chunks that they named.
    mutating func wait() async throws -> [String] {
        var pending = try await PruneNotice.all(in: archive)
            .filter { $0.threatens(chunks, at: BackupArchive.now) }
        let contested = chunks.filter { chunk in pending.contains { $0.names.contains(chunk) } }
        for notice in pending where seenAt[notice.path] == nil {
            seenAt[notice.path] = .now
            Console.complain("waiting up to two minutes for a prune that is removing chunks of this backup")
        }
        while true {
            pending.removeAll { .now - (seenAt[$0.path] ?? .now) > PruneNotice.patience }
            guard !pending.isEmpty else { return contested.sorted() }
            try await Task.sleep(for: .milliseconds(500))
            let open = try await PruneNotice.all(in: archive).filter { !$0.names.isEmpty }.map(\.path)
            pending.removeAll { !open.contains($0.path) }
        }
    }
}

import Administration
package import Backup

extension BackupArchive {
    /// Throws if a chunk of the backup is missing or damaged.
    package func checkChunks(of manifest: BackupManifest) async throws {
        let bad = try await lacking(manifest.chunks)
        guard let first = manifest.chunks.first(where: Set(bad).contains) else { return }
        throw CommandFailure(
            "backup \(manifest.id): \(bad.count) of \(manifest.chunks.count) chunks are missing or damaged, the "
                + "first is \(first)")
    }
}

extension BackupManifest {
    /// What a command says after it has checked every chunk.
    package var intactChunks: String {
        chunks.count == 1 ? "the only chunk is intact" : "all \(chunks.count) chunks are intact"
    }
}

extension BackupCatalog {
    /// The backups that lie beside the history of their federation's newest one.
    package var idsOfOtherBranches: Set<String> {
        let newest = clusters.compactMap { of(cluster: $0).backups.last }
        return Set(newest.flatMap { branches(beside: $0).backups }.map(\.id))
    }
}

package import Backup

/// Which backup of a location is wanted.
package enum BackupSelection: Hashable, Sendable {
    /// The one that is furthest in history. Where that cannot be told, only a name chooses.
    case newest
    /// The newest of those that are dated up to a time, in milliseconds since 1970.
    case newestUpTo(Int64)
    case named(String)
}

extension BackupArchive {
    /// Reads the manifest of the selected backup.
    ///
    /// - Parameter reader: the federation whose backups count. Without it, backups of two are an error.
    /// - Returns: also the backups that are later, or may be.
    package func choose(
        _ selection: BackupSelection, for reader: BackupOwner? = nil
    ) async throws -> (manifest: BackupManifest, file: [UInt8], later: [String]) {
        switch selection {
        case .newest: try await chooseNewest(upTo: nil, for: reader)
        case .newestUpTo(let time): try await chooseNewest(upTo: max(0, time), for: reader)
        case .named(let name): try await choose(id: name.uppercased())
        }
    }

    private func choose(id: String) async throws -> (manifest: BackupManifest, file: [UInt8], later: [String]) {
        let (manifest, file) = try await self.manifest(id)
        let others = try await catalog(latest: Self.maximumManifests)
        let all = others.backups.filter { $0.id != id } + [BackupSummary(manifest)]
        return (manifest, file, BackupCatalog(all, damaged: others.damaged).ids(after: id))
    }

    private func chooseNewest(
        upTo bound: Int64?, for reader: BackupOwner?
    ) async throws -> (manifest: BackupManifest, file: [UInt8], later: [String]) {
        let all = try await catalog()
        guard let chosen = try newest(in: all, for: reader, upTo: bound) else {
            let wanted = bound == nil ? "backup" : "such backup"
            throw location.lacks("\(wanted) of placement \(placement)")
        }
        let (manifest, file) = try await self.manifest(chosen.id)
        return (manifest, file, bound == nil ? [] : all.ids(after: chosen.id))
    }
}

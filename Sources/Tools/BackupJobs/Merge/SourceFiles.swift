package import Backup
package import KeyModel

/// What a caller has of a source.
package enum SourceFiles {
    /// The shares may include those of other backups.
    case backup(BackupArchive, manifest: [UInt8], shares: [EpochShare])
    /// The node reads a remnant itself.
    case remnant(SourceName)
}

/// What a person must bring before a source can be merged, discarded or restored.
package enum SourceObstacle: Error, Hashable, Sendable, CustomStringConvertible {
    /// The node can open the backup neither by the shares nor by its own epoch keys.
    case shares(required: Int)
    /// `request` is the text that a remnant's own approvers sign. It is nil if the placement's approvers are awaited.
    case approvals(detail: String, request: String?)

    package var description: String {
        switch self {
        case .shares(let required): "the backup needs the shares of \(required) custodians"
        case .approvals(let detail, _): detail
        }
    }
}

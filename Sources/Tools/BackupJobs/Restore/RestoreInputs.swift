import Administration
import Backup
import Files
package import NIOCore
package import ObjectStorage

/// What every kind of restore takes: a backup, the shares that open it, and what is known of later changes.
package struct RestoreInputs {
    /// Gets the consequences in words, and returns whether to go on. It returns false for a dry run.
    package typealias Confirm = (_ consequences: String) throws -> Bool

    /// The files that custodians have released.
    package var sharePaths: [String] = []
    /// The node that the shares were released to.
    package var node: String?
    /// The paths of audit exports.
    package var exports: [String] = []
    /// Whether the disables and revocations in the exports are repeated.
    package var redo = false

    let placement: String
    let selection: BackupSelection
    /// For one call of a transfer.
    let timeout: TimeAmount
    private let location: ObjectLocation

    package init(placement: String, location: ObjectLocation, selection: BackupSelection, timeout: TimeAmount) {
        self.placement = placement
        self.location = location
        self.selection = selection
        self.timeout = timeout
    }

    /// Reads the files, so that a wrong one is refused before anything changes.
    func read(for federation: some FederationConnector) async throws -> (shares: [EpochShare], records: AuditEvidence) {
        let shares = try EpochShare.read(released: sharePaths)
        let records = try await federation.evidence(in: exports, placement: placement)
        if redo { try PlacementOpening.check(records) }
        return (shares, records)
    }

    func withArchive<Result>(_ body: (BackupArchive) async throws -> Result) async throws -> Result {
        try await BackupArchive.using(location, placement: placement, body)
    }

    static func text(ofMissingApprovals count: UInt32) -> String? {
        count == 0
            ? nil
            : "the restore requires \(count.counted("more approval")): running it "
                + "opens the approval request and names it"
    }
}

extension EpochShare {
    /// Reads the files that `custodian release` has written.
    static func read(released paths: [String]) throws -> [EpochShare] {
        try paths.flatMap { path in
            let lines = try TextFile.read(path, limit: 16 << 20, droppingMark: true).split(whereSeparator: \.isNewline)
                .filter { !$0.allSatisfy(\.isWhitespace) }
            guard !lines.isEmpty, let shares = try? lines.map({ try EpochShare(file: Array($0.utf8)) }) else {
                throw CommandFailure("\(path) was not written by `claviger custodian release`")
            }
            return shares
        }
    }
}

extension ReleasedFile {
    package init(reading path: String) throws { self.init(path: path, shares: try EpochShare.read(released: [path])) }
}

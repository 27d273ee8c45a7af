import Administration
package import Backup
package import ObjectStorage
import ProgramSupport

/// Checks that enough custodians' shares of a backup are at their location. Without them a backup cannot be opened.
package struct ShareCheck: Sendable {
    /// What is known of the shares.
    package struct Outcome: Sendable {
        /// How many custodians have their shares; nil if that was not checked.
        package var found: Int?
        package let text: String
    }

    private let shares: ObjectLocation?
    private let isSkipped: Bool

    /// Without a location, the check looks in the directory on this host that a backup names.
    package init(at shares: ObjectLocation?, isSkipped: Bool) {
        self.shares = shares
        self.isSkipped = isSkipped
    }

    /// Throws if too few shares are there.
    package func run(for manifest: BackupManifest) async throws -> Outcome {
        if let shares { return try await Self.count(at: shares, for: manifest) }
        guard !isSkipped else { return Outcome(text: "the custodians' shares were NOT checked") }
        let unchecked = Outcome(text: "the custodians' shares were NOT checked: specify their location with --shares")
        // A manifest is not authenticated here, so it must not lead the caller's credentials to a server.
        guard let text = manifest.sharesLocation, text.hasPrefix("file://"),
            let recorded = try? ObjectLocation(parsing: text)
        else { return unchecked }
        do {
            return try await Self.count(at: recorded, for: manifest)
        } catch let error as ObjectStoreError where error.isDenial {
            return Outcome(text: "the custodians' shares were NOT checked: \(error)")
        } catch is LastingFailure {
            // The directory is another host's.
            return unchecked
        }
    }

    /// Throws if too few shares are there.
    package static func count(at location: ObjectLocation, for manifest: BackupManifest) async throws -> Outcome {
        let found = try await BackupArchive.usingShares(location, placement: manifest.placement) { archive in
            try await shares(of: manifest, in: archive.store)
        }
        let census = ShareCensus(of: manifest, among: found)
        guard census.isEnough else {
            throw CommandFailure(
                "backup \(manifest.id) cannot be opened: epoch \(census.epoch) requires the shares of "
                    + "\(census.required) custodians, and \(location) has \(census.found). If the shares were moved, "
                    + "specify their location with --shares; if they are lost, run `claviger backup create` now")
        }
        if !census.lacking.isEmpty {
            Console.complain("warning: \(location) lacks shares of \(census.lacking.joined(separator: ", "))")
        }
        return Outcome(
            found: census.found,
            text: "the shares of \(census.found) custodians are present, and \(census.required) are required")
    }

    /// A file counts only under its own name, where its custodian would look for it.
    private static func shares(of manifest: BackupManifest, in store: any ObjectStore) async throws -> [EpochShare] {
        let marks = manifest.epochs.map { "/\($0.number)-\($0.checkValue)-" }
        var shares: [EpochShare] = []
        for (name, size) in try await store.list(prefix: manifest.placement + "/") {
            guard size <= EpochShare.sizeLimit, marks.contains(where: { name.contains($0) }),
                let file = try await store.get(name, limit: EpochShare.sizeLimit),
                let share = try? EpochShare(file: file), share.name == name, share.isWhole
            else { continue }
            shares.append(share)
        }
        return shares
    }
}

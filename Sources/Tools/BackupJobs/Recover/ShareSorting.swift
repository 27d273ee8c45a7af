package import Backup

/// A file that `custodian release` has written.
package struct ReleasedFile: Sendable {
    package let path: String
    package let shares: [EpochShare]

    package init(path: String, shares: [EpochShare]) {
        self.path = path
        self.shares = shares
    }
}

/// Sorts the operator's files by the voter at which they open one backup.
struct ShareSorting {
    private let files: [ReleasedFile]
    private let manifest: BackupManifest
    /// The voters by the names of their release keys.
    private let voters: [String: String]

    init(_ files: [ReleasedFile], for manifest: BackupManifest, voters: [String: String]) {
        self.files = files
        self.manifest = manifest
        self.voters = voters
    }

    func shares(at node: String) -> [EpochShare] { files.flatMap(fitting).filter { voters[$0.recipient] == node } }

    /// The first of the nodes with the most custodians.
    func best(of nodes: [String]) -> String? {
        let count = { Set(shares(at: $0).map(\.label.custodian)).count }
        return nodes.first { node in nodes.allSatisfy { count($0) <= count(node) } }
    }

    /// A sentence for each file that does not count at the node.
    func faults(at node: String) -> [String] {
        var counted: [String: String] = [:]
        return files.compactMap { file in
            guard let first = file.shares.first else { return nil }
            let own = fitting(file)
            guard let share = own.first(where: { voters[$0.recipient] == node }) ?? own.first else {
                let placement = first.label.placement
                return "\(file.path) is for "
                    + (placement == manifest.placement ? "another backup" : "placement \(placement)")
            }
            guard voters[share.recipient] == node else {
                let other = voters[share.recipient] ?? "no voter that answers, or to a former disk of one"
                return "\(file.path) was released to \(other)"
            }
            if let epoch = manifest.epochs.first(where: { epoch in !own.contains { $0.label.epoch == epoch } }) {
                return "\(file.path) lacks the share of epoch \(epoch.number)"
            }
            let earlier = counted[share.label.custodian]
            counted[share.label.custodian] = earlier ?? file.path
            return earlier.map { "\(file.path) is of the same custodian as \($0)" }
        }
    }

    private func fitting(_ file: ReleasedFile) -> [EpochShare] {
        file.shares.filter { manifest.epochs.contains($0.label.epoch) }
    }
}

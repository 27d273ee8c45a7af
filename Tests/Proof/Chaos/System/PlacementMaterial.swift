import Files
import FoundationEssentials
import KeyCrypto
package import Verification

/// A node that gave a placement up, and copies of its data.
struct FormerHolder: Sendable {
    let node: String
    let replica: UInt64
    let placement: String
    /// From before the change: here a search must find something.
    let before: String
    /// From the moment at which the change was reported as complete.
    let after: String
}

/// Finds what a node's data has of a placement. The audit log does not count: it stays with the node.
package struct PlacementMaterial: Sendable {
    private let placement: String
    private let search: CanarySearch
    private let cluster: [UInt8]

    /// - Parameter search: for what stands in the placement's rows and log entries.
    package init(placement: String, search: CanarySearch, cluster: [UInt8]) {
        self.placement = placement
        self.search = search
        self.cluster = cluster
    }

    /// Paths below the folder. The store's reserve is large, and space that nothing is written to.
    private static func files(in data: String) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: data).sorted().filter { path in
            var isDirectory = false
            return !path.hasPrefix("audit/") && !["store/reserve", "control.sock"].contains(path)
                && FileManager.default.fileExists(atPath: "\(data)/\(path)", isDirectory: &isDirectory) && !isDirectory
        }
    }

    /// Copies what `find` looks at. Blocks, and throws when a running node removes a file meanwhile.
    static func copy(_ data: String, to folder: String) throws {
        if TextFile.exists(folder) { try FileManager.default.removeItem(atPath: folder) }
        for part in try files(in: data) {
            try PrivateFile.makeDirectory(URL(filePath: "\(folder)/\(part)").deletingLastPathComponent().path)
            try FileManager.default.copyItem(atPath: "\(data)/\(part)", toPath: "\(folder)/\(part)")
        }
    }

    /// One line for each file with rows, and for each epoch key. Blocks.
    package func find(
        in data: String, of replica: UInt64, passphrasePath: String
    ) throws -> (rows: [String], epochs: [String]) {
        var findings = CanaryFindings()
        for part in try Self.files(in: data) { try search.search("\(data)/\(part)", into: &findings) }
        let rows = Dictionary(grouping: findings.hits, by: \.path).map { "\($0.value[0].label) in \($0.key)" }
        // Epoch keys are sealed, so no search of bytes would show them. Either copy is opened by itself.
        var passphrase = Array(try TextFile.read(passphrasePath, limit: 4096).utf8)
        let seal = try PassphraseSeal(passphrase: SecretBytes(wiping: &passphrase))
        var epochs: [String] = []
        for path in EpochStore.fileNames.map({ "\(data)/secrets/\($0)" }) where TextFile.exists(path) {
            let stored = try EpochStoreFile.decode(
                Array(try Data(contentsOf: URL(filePath: path))), cluster: cluster,
                replica: replica, path: path, seal: seal)
            epochs += stored.entries.keys.filter { $0.placement == placement }.map {
                "epoch key \($0.epoch) in \(path)"
            }
        }
        return (rows.sorted(), epochs.sorted())
    }
}

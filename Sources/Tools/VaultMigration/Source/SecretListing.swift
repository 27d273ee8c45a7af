/// The secrets of all folders of a KV mount, with paths relative to the mount.
struct SecretListing {
    /// No secret in a longer folder could move, and the limit also ends a source that invents folders for ever.
    private static let longestFolder = 512

    private(set) var names: [String] = []
    /// What could not be listed or named. A folder ends with a slash, and the mount itself is empty.
    private(set) var unlisted: [(path: String, problem: Problem)] = []

    init(of mount: SourceMount, from source: SourceConnection) async throws {
        let root = mount.engine == .versionedSecrets ? "\(mount.path)/metadata" : mount.path
        var folders = [""]
        while let folder = folders.popLast() {
            do {
                let entries = try await source.list(SourcePath.folder("\(root)/\(folder)") ?? root)
                folders += add(entries, in: folder)
            } catch {
                unlisted.append((folder, try Problem(from: error)))
            }
        }
        names.sort { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    /// Returns the folders among the entries.
    private mutating func add(_ entries: [String], in folder: String) -> [String] {
        var folders: [String] = []
        for entry in entries {
            let path = folder + entry
            let subfolder = SourcePath.folder(entry)
            if !SourcePath.isPlainName(subfolder ?? entry) {
                unlisted.append((path, Problem(.beyondLimits, "no URL can name it")))
            } else if subfolder == nil {
                names.append(path)
            } else if path.utf8.count < Self.longestFolder {
                folders.append(path)
            } else {
                unlisted.append((path, Problem(.beyondLimits, "a path has at most \(Self.longestFolder) bytes")))
            }
        }
        return folders
    }

    /// Those of the paths that the source certainly lacks.
    func absent(among paths: [String]) -> [String] {
        let listed = Set(names.map { Array($0.utf8) })
        let unknown = unlisted.map { Array($0.path.utf8) }.filter { $0.isEmpty || $0.last == UInt8(ascii: "/") }
        return paths.filter { path in
            !listed.contains(Array(path.utf8)) && !unknown.contains { path.utf8.starts(with: $0) }
        }
    }
}

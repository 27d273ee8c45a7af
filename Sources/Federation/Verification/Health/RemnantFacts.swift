/// The rows of a replica that a node has given up, and keeps in its data directory.
package struct RemnantFacts: Sendable {
    /// How the remnant stands to its placement.
    package enum Standing: Sendable {
        case notCompared
        /// It must be merged or discarded, and has so many versions that the placement does not know.
        case source(keyVersions: Int, secretVersions: Int)
        case awaitsFullStrength
        case unreadable
        /// The replica stays stopped in its place.
        case unwritten
    }

    let placement: String
    /// Within the node's data directory.
    let folder: String
    let standing: Standing

    package init(of placement: String, in folder: String, standing: Standing) {
        self.placement = placement
        self.folder = folder
        self.standing = standing
    }
}

extension Diagnosis {
    /// A remnant is a failure unless the placement is known to need nothing of it.
    mutating func examine(_ remnant: RemnantFacts, of node: String) {
        let name = remnant.placement
        let (severity, text, advice): (Severity, String, String) =
            switch remnant.standing {
            case .source(let keyVersions, let secretVersions):
                (
                    .failure, "with \(Self.count(keyVersions, secretVersions)) that the placement lacks",
                    "keep this disk, and run 'claviger recover', which merges it or says what that needs"
                )
            case .notCompared:
                (
                    .failure, "that no holder has compared with the placement yet",
                    "keep this disk, and run 'claviger recover'. The comparison needs a quorum of \(name), and a "
                        + "holder of this version"
                )
            case .unreadable:
                (
                    .failure, "that cannot be read",
                    "keep this disk, and see the node's log for what is wrong with \(remnant.folder) in its data "
                        + "directory. Then run 'claviger recover'"
                )
            case .unwritten:
                (
                    .failure, "in its stopped replica, because the files cannot be written",
                    "keep this disk, and check that '\(remnant.folder)' in the node's data directory has free space "
                        + "and can be written. The node's log has the cause"
                )
            case .awaitsFullStrength:
                (
                    .warning, "that the placement no longer needs",
                    "the node erases it once \(name) is open and has all its voters"
                )
            }
        let subject = name.isEmpty ? "a folder of remnants" : "a remnant of \(name)"
        add(severity, .remnant, node, "keeps \(subject) \(text)", advice: advice, placement: name)
    }

    private static func count(_ keyVersions: Int, _ secretVersions: Int) -> String {
        let counts = [(keyVersions, "key version"), (secretVersions, "secret version")].filter { $0.0 > 0 }
        guard !counts.isEmpty else { return "writes" }
        return counts.map { count, noun in "\(count) \(noun)\(count == 1 ? "" : "s")" }.joined(separator: " and ")
    }
}

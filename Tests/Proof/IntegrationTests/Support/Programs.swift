import FederationHarness
import TestSupport
import Testing

/// The programs of the release build, found beside this source tree.
enum Programs {
    static let root = SourceTree.root
    static let built = FederationPrograms(folder: "\(root)/.build/release")
    static var daemon: String { built.daemon }
    static var plugin: String { built.plugin }
    /// All that are shipped, those of developers included.
    static let all = [
        "claviger", "clavigerd", "claviger-kms-plugin", "claviger-bench", "claviger-chaos", "claviger-demo",
        "claviger-fuzz", "claviger-sim",
    ]
    static var areBuilt: Bool { built.areComplete }
    static let absence: Comment = "SKIPPED: the programs are not in .build/release; run 'swift build -c release' first"
}

extension Release {
    static let absence: Comment = "SKIPPED: there are no released programs and files in \(folder)"
}

import FederationHarness
import TestSupport
import Testing

/// The programs of the build that these tests belong to.
enum Programs {
    static let root = SourceTree.root
    static let built = FederationPrograms(folder: BuildFolder.path)
    static var daemon: String { built.daemon }
    static var plugin: String { built.plugin }
    /// The programs that only the optimized build has.
    static let proofTools = ["claviger-bench", "claviger-chaos", "claviger-fuzz"]
    /// All programs of this build, those for developers included.
    static let all =
        ["claviger", "clavigerd", "claviger-kms-plugin", "claviger-database", "claviger-demo", "claviger-sim"]
        + (BuildFolder.isOptimized ? proofTools : [])
    static var areBuilt: Bool { built.areComplete }
    static let absence: Comment = "SKIPPED: the programs are not beside the tests; run 'make test'"
}

extension Release {
    static var arePresent: Bool { all.allSatisfy(\.hasPrograms) }

    static var absence: Comment {
        let missing = all.filter { !$0.hasPrograms }.map(\.version).joined(separator: " and ")
        return "SKIPPED: the programs of \(missing) are missing; run 'make released'"
    }
}

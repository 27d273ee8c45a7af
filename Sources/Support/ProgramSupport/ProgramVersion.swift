/// Which release a program belongs to, and how it was compiled.
package enum ProgramVersion {
    /// The changelog says what is in it.
    package static let number = "0.4.0"

    /// False in the quick build, whose programs are many times slower than those that are shipped.
    package static var isOptimized: Bool {
        #if DEBUG
        false
        #else
        true
        #endif
    }

    /// The version in logs, metrics and a node's status. The quick build is marked as semantic versioning allows.
    package static var reported: String { isOptimized ? number : number + unoptimizedSuffix }

    /// Whether a node that reports this version runs the quick build.
    package static func isUnoptimized(reported version: String) -> Bool { version.hasSuffix(unoptimizedSuffix) }

    private static let unoptimizedSuffix = "+unoptimized"

    /// What `--version` prints.
    package static func line(of program: String) -> String {
        isOptimized ? "\(program) \(number)" : "\(program) \(number) (unoptimized build)"
    }
}

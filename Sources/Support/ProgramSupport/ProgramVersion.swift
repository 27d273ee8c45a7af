/// Which release a program belongs to, and how it was compiled.
package enum ProgramVersion {
    /// As nodes report it; the changelog says what is in it.
    package static let number = "0.3.0"

    /// False in the quick build, whose programs are many times slower than those that are shipped.
    package static var isOptimized: Bool {
        #if DEBUG
        false
        #else
        true
        #endif
    }

    /// The build as logs and reports name it.
    package static var build: String { isOptimized ? "optimized" : "unoptimized" }

    /// What `--version` prints.
    package static func line(of program: String) -> String {
        isOptimized ? "\(program) \(number)" : "\(program) \(number) (unoptimized build)"
    }
}

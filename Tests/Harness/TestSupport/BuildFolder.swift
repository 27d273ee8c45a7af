import Glibc

/// The build that this process belongs to. Tests start the programs beside them, so each build tests itself.
package enum BuildFolder {
    /// The folder of the running executable, without a slash at its end.
    package static let path: String = {
        guard let resolved = realpath("/proc/self/exe", nil) else { return "\(SourceTree.root)/.build/debug" }
        defer { free(resolved) }
        let executable = String(cString: resolved)
        return String(executable[..<(executable.lastIndex(of: "/") ?? executable.startIndex)])
    }()

    /// False in the quick build, which leaves out the proof tools.
    package static var isOptimized: Bool {
        #if DEBUG
        false
        #else
        true
        #endif
    }
}

import Glibc

/// Finds a Python with gRPC's own client: that of `GRPC_PYTHON`, that of `make deps-interop`, or the system's.
package enum GRPCPython {
    /// The first one that runs the statements without an error.
    package static func find(passing statements: String) -> String? {
        let named = getenv("GRPC_PYTHON").map { [String(cString: $0)] } ?? []
        let candidates = named + ["\(SourceTree.root)/.build/python/bin/python", "/usr/bin/python3"]
        return candidates.first { (try? runProgram($0, ["-c", statements]))?.code == 0 }
    }
}

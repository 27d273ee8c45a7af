import Files
import Glibc
import ProgramSupport
import Telemetry
import Verification

extension MetricName {
    /// The memory that the process may have.
    static let memoryLimit = "claviger_memory_limit_bytes"
}

/// What the alert and the doctor know of the node's memory.
enum NodeMemory {
    /// Nil if the kernel does not say what the process uses.
    static var facts: NodeFacts.Memory? {
        ProcessMetrics.residentBytes().map { NodeFacts.Memory(resident: $0, limit: limit) }
    }

    static func register(in metrics: MetricsRegistry) {
        metrics.observe(MetricName.memoryLimit, help: "Memory that the process may have.") {
            [MetricSample(Double(limit))]
        }
    }

    /// It is read each time, because an operator can raise it while the node runs.
    private static var limit: UInt64 {
        let pages = sysconf(Int32(_SC_PHYS_PAGES))
        let installed = pages > 0 ? UInt64(pages) * UInt64(sysconf(Int32(_SC_PAGESIZE))) : .max
        return UsableMemory.bytes(installed: installed) { try? TextFile.read($0, limit: 1 << 16) }
    }
}

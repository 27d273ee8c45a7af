import ArgumentParser
import Files
import Glibc
import ProgramSupport
import Telemetry

/// How many threads a node runs.
struct ThreadOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The number of threads that run Raft groups. auto uses one for every four usable cores, at most 8. "
                + "(default: auto)",
            valueName: "n|auto"), transform: { try ThreadCount(parsing: $0) })
    var shardThreads: ThreadCount?

    @Option(
        help: ArgumentHelp(
            "The number of threads that serve callers. auto uses one for each usable core, at most 16, but only 1 on "
                + "two cores. The HTTP port and the KMIP ports have threads of their own, also on two cores one for "
                + "each. (default: auto)",
            valueName: "n|auto"), transform: { try ThreadCount(parsing: $0) })
    var eventLoops: ThreadCount?

    /// For this process, as it is confined now.
    var plan: ThreadPlan {
        let online = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        let cores = UsableCores.count(online: online) { try? TextFile.read($0, limit: 1 << 16) }
        return ThreadPlan(cores: cores, shardThreads: shardThreads ?? .auto, eventLoops: eventLoops ?? .auto)
    }
}

extension MetricName {
    /// Cores that the process could use at its start.
    static let usableCores = "claviger_usable_cores"
    /// Threads that run Raft groups.
    static let shardThreads = "claviger_shard_threads"
    /// Threads that serve callers.
    static let eventLoops = "claviger_event_loops"
}

extension ThreadPlan {
    func register(in metrics: MetricsRegistry) {
        for (name, help, value) in [
            (MetricName.usableCores, "Cores that the process could use at its start.", cores),
            (MetricName.shardThreads, "Threads that run Raft groups.", shardThreads),
            (MetricName.eventLoops, "Threads that serve callers.", eventLoops),
        ] {
            metrics.observe(name, help: help) { [MetricSample(Double(value))] }
        }
    }
}

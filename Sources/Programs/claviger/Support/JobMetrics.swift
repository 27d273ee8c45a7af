import ArgumentParser
import BackupJobs

/// Where a recurring job writes its outcome.
struct JobMetrics: ParsableArguments {
    @Option(help: ArgumentHelp("A file to which the outcome is written as Prometheus text.", valueName: "file"))
    var metrics: String?

    /// `placement` must be a checked name.
    func recording<Result>(
        _ task: JobMetricsFile.Kind, of placement: String, _ work: () async throws -> Result
    ) async throws -> Result {
        try await JobMetricsFile(path: metrics).recording(task, of: placement, work)
    }
}

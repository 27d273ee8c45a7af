import ArgumentParser
import Files
import FoundationEssentials
import ProgramSupport

/// The outcome of a recurring job as Prometheus text, for the textfile collector of a node exporter.
struct JobMetrics: ParsableArguments {
    /// The value of the label `task`.
    enum Kind: String { case backup, prune, wipe }

    @Option(help: ArgumentHelp("A file to which the outcome is written as Prometheus text.", valueName: "file"))
    var metrics: String?

    /// Runs the work and writes its outcome, whether it succeeds or throws. `placement` must be a checked name.
    func recording<Result>(
        _ task: Kind, of placement: String, _ work: () async throws -> Result
    ) async throws -> Result {
        let started = Int64(Date().timeIntervalSince1970)
        let result: Result
        do {
            result = try await work()
        } catch {
            do {
                try write(task, of: placement, started: started, hasSucceeded: false)
            } catch {
                // The job's own error is the one that ends the command.
                Console.complain("warning: \(error)")
            }
            throw error
        }
        try write(task, of: placement, started: started, hasSucceeded: true)
        return result
    }

    private func write(_ task: Kind, of placement: String, started: Int64, hasSucceeded: Bool) throws {
        guard let metrics else { return }
        let labels = "{task=\"\(task.rawValue)\",placement=\"\(placement)\"}"
        let text = """
            # HELP claviger_job_last_run_timestamp_seconds When the last run began.
            # TYPE claviger_job_last_run_timestamp_seconds gauge
            claviger_job_last_run_timestamp_seconds\(labels) \(started)
            # HELP claviger_job_success 1 when the last run succeeded.
            # TYPE claviger_job_success gauge
            claviger_job_success\(labels) \(hasSucceeded ? 1 : 0)

            """
        try PrivateFile.write(text, to: metrics, mode: 0o644, replacing: true)
    }
}

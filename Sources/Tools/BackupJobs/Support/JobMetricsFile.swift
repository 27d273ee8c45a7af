import Files
import FoundationEssentials
import ProgramSupport

/// The outcome of a recurring job as Prometheus text, for the textfile collector of a node exporter.
package struct JobMetricsFile {
    /// The value of the label `task`.
    package enum Kind: String { case backup, prune, wipe }

    /// Nil if nothing is to be written.
    private let path: String?

    package init(path: String?) { self.path = path }

    /// Runs the work and writes its outcome, whether it succeeds or throws. `placement` must be a checked name.
    package func recording<Result>(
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
        guard let path else { return }
        let labels = "{task=\"\(task.rawValue)\",placement=\"\(placement)\"}"
        let text = """
            # HELP claviger_job_last_run_timestamp_seconds When the last run began.
            # TYPE claviger_job_last_run_timestamp_seconds gauge
            claviger_job_last_run_timestamp_seconds\(labels) \(started)
            # HELP claviger_job_success 1 when the last run succeeded.
            # TYPE claviger_job_success gauge
            claviger_job_success\(labels) \(hasSucceeded ? 1 : 0)

            """
        try PrivateFile.write(text, to: path, mode: 0o644, replacing: true)
    }
}

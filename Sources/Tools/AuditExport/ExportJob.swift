package import Administration
import ClientAPI
import Files
import Glibc
import ProgramSupport

/// One run of an exporter: it takes the cursor's lock, delivers the records, and keeps the metrics.
package struct ExportJob {
    /// Opens the destination. It gets the end of the file that the cursor knows, and whether a cursor or metrics record
    /// what was delivered.
    package typealias MakeDestination = (AuditCursor.FileEnd?, _ isTracked: Bool) throws -> any AuditDestination

    /// What an exit code of 0 does not prove with syslog.
    private static let syslogCaveat =
        "syslog has no acknowledgements: records count as delivered when the collector keeps the connection open and "
        + "then closes it cleanly. The exporter cannot tell whether the collector stored them; use --https to get "
        + "acknowledgements"

    package var cursorPath: String?
    package var metricsPath: String?
    /// Whether the job goes on with new records.
    package var follows = false

    private let placement: String?
    private let nodes: [String]
    /// Those that apply to the destination.
    private let jurisdictions: [String]
    private let makeDestination: MakeDestination

    package init(
        of placement: String?, at nodes: [String], jurisdictions: [String], makeDestination: @escaping MakeDestination
    ) {
        self.placement = placement
        self.nodes = nodes
        self.jurisdictions = jurisdictions
        self.makeDestination = makeDestination
    }

    /// Throws at the end if a log could not be read.
    package func run(in federation: some FederationConnector) async throws {
        // The metrics belong to the exporter that has the lock.
        let lockFailure = try cursorPath.flatMap(Self.lock)
        let onlyNode = Set(nodes).count == 1 ? nodes.first : nil
        let asked = AuditSource(node: onlyNode ?? "", placement: placement ?? "")
        let state = try ExportMetrics(path: metricsPath, asked: asked)
        let failures: SourceFailures
        do {
            if let lockFailure { throw lockFailure }
            failures = try await export(from: federation, reportingTo: state)
        } catch {
            state.noteExit()
            do { try state.write() } catch { Console.complain("claviger: \(error)") }
            throw error
        }
        try state.write()
        try failures.finish()
    }

    private func export(from federation: some FederationConnector, reportingTo state: ExportMetrics) async throws
        -> SourceFailures
    {
        var place = try cursorPath.map(AuditCursor.init(reading:)) ?? AuditCursor()
        return try await federation.use { client in
            let sources = try await AuditSource.all(of: placement, at: nodes, by: client)
            state.report(on: sources)
            let isTracked = cursorPath != nil || metricsPath != nil
            let destination = try makeDestination(place.file, isTracked)
            // A crash in the first delivery must find the file accounted for.
            place.file = destination.end
            if let cursorPath { try place.write(to: cursorPath) }
            if destination is SyslogDestination { Console.complain("claviger: \(Self.syslogCaveat)") }
            var request = AuditSource.Request()
            request.jurisdictions = jurisdictions
            var follower = AuditFollower(logs: client, request: request, destination: destination)
            follower.cursor = place
            follower.cursorPath = cursorPath
            follower.metrics = state
            guard follows else { return try await follower.catchUp(with: sources) }
            try await follower.follow(sources, of: placement, at: nodes)
            return SourceFailures()
        }
    }

    /// Locks a cursor until the process ends, because two exporters would each skip what the other has delivered.
    /// Throws if another exporter has the lock, and returns any other failure.
    private static func lock(_ cursor: String) throws -> LocatedError? {
        let file = open(cursor + ".lock", O_CREAT | O_RDWR | O_CLOEXEC, 0o600)
        guard file >= 0 else { return LocatedError(cursor, "cannot be locked: \(SystemError.phrase)") }
        guard flock(file, LOCK_EX | LOCK_NB) == 0 else {
            throw LocatedError(cursor, "another exporter is using this file")
        }
        return nil
    }
}

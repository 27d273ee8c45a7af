import ArgumentParser
import CPlatform
import DatabaseDrivers
import DatabaseServing
import Logging
import ProgramSupport
import ServiceLifecycle
import Telemetry
import UnixSignals
import YAMLGuard

/// Runs beside a database. It alone has the administrator's password, and it alone links the databases' libraries.
@main
struct DatabaseProgram: AsyncParsableCommand, ServerCommand {
    static let configuration = CommandConfiguration(
        commandName: "claviger-database",
        abstract: "Creates and removes the leased accounts of PostgreSQL or MariaDB, and rotates standing passwords.",
        discussion: "Exit codes: 0 done or stopped normally, 1 failed, 2 wrong usage or invalid configuration.",
        version: ProgramVersion.line(of: "claviger-database"))

    @Option(help: ArgumentHelp("The configuration file (YAML).", valueName: "file"))
    var config: String

    @Option(
        help: ArgumentHelp(
            "Performs the file's rotation of this secret now, and exits. Other programs may keep running.",
            valueName: "mount/path"))
    var rotate: String?

    @Flag(help: "With --rotate: also if the password is less than an hour old.")
    var force = false

    func validate() throws {
        guard rotate != nil || !force else { throw ValidationError("--force requires --rotate") }
    }

    static func main() async {
        await Program(isUsage: { $0 is DocumentError }, writeError: ProcessLog.write).run(Self.self)
    }

    mutating func run() async throws {
        let configuration = try ServingConfiguration.load(from: config)
        LogBootstrap.start(level: configuration.logLevel)
        let logger = Logger(label: "database")
        if claviger_forbid_dumps() != 0 { logger.warning("memory dumps could not be disabled") }
        let driver: any DatabaseDriver =
            switch configuration.server.engine {
            case .postgresql: PostgreSQLDriver(configuration.server)
            case .mariadb: MariaDBDriver(configuration.server)
            }
        let runtime = ServingRuntime(configuration, driver: driver, logger: logger)
        if let rotate {
            let published = try await runtime.rotateNow(rule(for: rotate, in: configuration), isForced: force)
            let account = published.account ?? ""
            try Console.say("version \(published.version) of \(rotate) has a new password of \(account)")
            return
        }
        logger.notice("program started", metadata: [LogKey.programVersion: "\(ProgramVersion.reported)"])
        let service = ServiceGroupConfiguration.ServiceConfiguration(
            service: DatabaseProcess(runtime: runtime), successTerminationBehavior: .gracefullyShutdownGroup)
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: [service], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger))
        try await group.run()
    }

    private func rule(for secret: String, in configuration: ServingConfiguration) throws -> RotationRule {
        if let rule = configuration.rotations.first(where: { $0.secret == secret }) { return rule }
        let known = configuration.rotations.map(\.secret)
        let help = known.isEmpty ? "add one to 'rotations'" : KnownWords.help(for: secret, among: known)
        throw ValidationError("\(config) has no rotation of '\(secret)'; \(help)")
    }
}

/// A graceful stop cancels the runtime. Every step is harmless to repeat, so nothing has to be drained.
private struct DatabaseProcess: Service {
    let runtime: ServingRuntime

    func run() async throws {
        ServiceManager.notify(.status("waiting for the database and the federation"))
        try await withGracefulShutdownHandler {
            try await cancelWhenGracefulShutdown {
                try await runtime.run(version: ProgramVersion.reported) {
                    ServiceManager.notify(.ready, .status("serving"))
                }
            }
        } onGracefulShutdown: {
            ServiceManager.notify(.stopping)
        }
    }
}

import Addressing
import ArgumentParser
import CPlatform
import KubernetesKMS
import Logging
import ProgramSupport
import ServiceLifecycle
import Telemetry
import UnixSignals

/// The Kubernetes KMS v2 plugin: unix sockets towards the API server, the federation behind them.
@main
struct KMSPluginProgram: AsyncParsableCommand, ServerCommand {
    static let configuration = CommandConfiguration(
        commandName: "claviger-kms-plugin",
        abstract: "Serves the Kubernetes KMS v2 protocol from keys of a Claviger federation.",
        discussion: "Exit codes: 0 stopped normally, 1 failed, 2 wrong usage or invalid configuration.",
        version: ProgramVersion.line(of: "claviger-kms-plugin"))

    @Option(help: "The configuration file (YAML).")
    var config: String

    @Option(
        help: ArgumentHelp("Serves metrics and probes here, in place of the file's value.", valueName: "host:port"),
        transform: { try HostPort(parsing: $0) })
    var metricsAddress: HostPort?

    @Option(
        help: ArgumentHelp("Serves only probes here, in place of the file's value.", valueName: "host:port"),
        transform: { try HostPort(parsing: $0) })
    var healthAddress: HostPort?

    static func main() async {
        await Program(isUsage: { $0 is ConfigurationError }, writeError: ProcessLog.write).run(Self.self)
    }

    mutating func run() async throws {
        var configuration = try PluginConfiguration.load(from: config)
        configuration.metricsAddress = metricsAddress ?? configuration.metricsAddress
        configuration.healthAddress = healthAddress ?? configuration.healthAddress
        LogBootstrap.start(level: configuration.logLevel)
        let logger = Logger(label: "kms-plugin")
        logger.notice("plugin started", metadata: [LogKey.programVersion: "\(ProgramVersion.reported)"])
        ProcessLimits.apply()
        if claviger_forbid_dumps() != 0 { logger.warning("memory dumps could not be disabled") }
        let runtime = PluginRuntime(configuration, version: ProgramVersion.reported, logger: logger)
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: [
                    ServiceGroupConfiguration.ServiceConfiguration(
                        service: PluginProcess(runtime: runtime),
                        successTerminationBehavior: .gracefullyShutdownGroup)
                ], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger))
        try await group.run()
    }
}

/// A graceful stop is the end of the runtime's task; the runtime drains by itself.
private struct PluginProcess: Service {
    let runtime: PluginRuntime

    func run() async throws {
        ServiceManager.notify(.status("waiting for the first successful check of the key"))
        try await withGracefulShutdownHandler {
            try await cancelWhenGracefulShutdown {
                // One socket is enough: systemd ends a unit that is not ready in time, with all its sockets.
                try await runtime.run { waiting in
                    let rest = waiting.isEmpty ? "" : ", but waiting for the key of \(waiting.joined(separator: ", "))"
                    ServiceManager.notify(.ready, .status("serving" + rest))
                }
            }
        } onGracefulShutdown: {
            ServiceManager.notify(.stopping)
        }
    }
}

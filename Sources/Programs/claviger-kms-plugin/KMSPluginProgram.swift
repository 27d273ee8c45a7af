import ArgumentParser
import CPlatform
import KubernetesKMS
import Logging
import ProgramSupport
import ServiceLifecycle
import Telemetry
import UnixSignals

/// The Kubernetes KMS v2 plugin: a unix socket towards the API server, the federation behind it.
@main
struct KMSPluginProgram: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "claviger-kms-plugin",
        abstract: "Serves the Kubernetes KMS v2 protocol from a key of a Claviger federation.",
        discussion: "Exit codes: 0 stopped normally, 1 failed, 2 wrong usage or invalid configuration.",
        version: ProgramVersion.line(of: "claviger-kms-plugin"))

    @Option(help: "The configuration file (YAML).")
    var config: String

    static func main() async { await Program(isUsage: { $0 is ConfigurationError }).run(Self.self) }

    mutating func run() async throws {
        let configuration = try PluginConfiguration.load(from: config)
        LogBootstrap.start(level: configuration.logLevel)
        let logger = Logger(label: "kms-plugin")
        logger.notice("plugin started", metadata: [LogKey.programVersion: "\(ProgramVersion.reported)"])
        ProcessLimits.apply()
        if claviger_forbid_dumps() != 0 { logger.warning("memory dumps could not be disabled") }
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: [
                    ServiceGroupConfiguration.ServiceConfiguration(
                        service: PluginProcess(runtime: PluginRuntime(configuration, logger: logger)),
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
                try await runtime.run { ServiceManager.notify(.ready, .status("serving")) }
            }
        } onGracefulShutdown: {
            ServiceManager.notify(.stopping)
        }
    }
}

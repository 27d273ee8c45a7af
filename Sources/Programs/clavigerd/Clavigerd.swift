import ArgumentParser
import CPlatform
import Logging
import ProgramSupport
import Sealing
import ServiceLifecycle
import Telemetry
import Transport
import UnixSignals

/// The node.
@main
struct Clavigerd: AsyncParsableCommand, ServerCommand {
    static let configuration = CommandConfiguration(
        commandName: "clavigerd", abstract: "Runs one node of a Claviger federation.",
        discussion: """
            Logs go to standard error. On SIGTERM, the node transfers its leaderships, lets running calls finish, and \
            exits. On SIGHUP, it loads a renewed identity immediately. Without SIGHUP, it does so within 5 seconds.

            Exit codes: 0 stopped normally, 1 failed, 2 invalid topology, identity or seals file, 64 wrong usage, 70 \
            the store failed, 74 the audit log failed, 75 the node must be started again.
            """, version: ProgramVersion.line(of: "clavigerd"))

    @Option(help: "The federation's topology file.") var topology: String
    @Option(help: "This node's name in the topology.") var node: String
    @Option(help: "The directory for all data of this node.") var data: String
    @Option(help: "The directory with this node's ca.pem, cert.pem and key.pem.") var identity: String
    @Option(help: "A directory with the cert.pem and key.pem that the HTTP port shows in place of the node's own.")
    var httpCertificate: String?
    @Option(help: "A file with the passphrase that seals this node's secrets.") var sealPassphraseFile: String?
    @Option(help: "A file that defines further seals: key services, HSMs, passphrases and escrows.") var seals: String?
    @Option(
        help: "The profile: development or production. Production refuses the dev-file seal and an unoptimized build.")
    var profile: Profile = .development
    @Option(help: "The log level: trace, debug, info, notice, warning, error or critical.") var logLevel = "notice"
    @Option(
        help: ArgumentHelp(
            "The data directory of a disk that has turned up. The node makes remnants of its placements for `claviger "
                + "recover`, and changes nothing on that disk. Repeat the option for further disks.",
            valueName: "old-data"))
    var salvage: [String] = []
    @OptionGroup var renewal: SignerOptions
    @OptionGroup var audit: AuditOptions
    @OptionGroup var threads: ThreadOptions
    @OptionGroup var kmip: KMIPOptions

    static func main() async {
        if CommandLine.arguments.dropFirst() == [ModuleHost.argument] { ModuleHost.serve() }
        await Program(usageCode: 64, writeError: ProcessLog.write).run(Self.self)
    }

    enum Profile: String, ExpressibleByArgument { case development, production }

    func validate() throws {
        guard LogBootstrap.level(named: logLevel) != nil else {
            throw ValidationError("there is no log level \(logLevel)")
        }
        if profile == .production, sealPassphraseFile == nil, seals == nil {
            throw ValidationError("the production profile requires --seal-passphrase-file or --seals")
        }
    }

    func run() async throws {
        LogBootstrap.start(level: LogBootstrap.level(named: logLevel) ?? .notice)
        _ = claviger_forbid_dumps()
        let logger = Logger(label: "clavigerd")
        var settings: NodeSettings
        do {
            settings = try NodeSettings(
                topologyPath: topology, node: node, data: data, identityPath: identity,
                passphrasePath: sealPassphraseFile, sealsPath: seals, renewal: renewal, audit: audit,
                threads: threads.plan, isProduction: profile == .production, descriptorLimit: DescriptorLimit.raise(),
                httpCertificate: httpCertificate, kmip: kmip)
            settings.salvage = salvage
        } catch {
            complain("\(error)")
            throw ExitCode(2)
        }
        do {
            let service = NodeStart(settings: settings, logger: logger)
            let group = ServiceGroup(
                configuration: .init(
                    services: [.init(service: service)], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger))
            try await group.run()
        } catch let failure as NodeFailure {
            complain(failure.description)
            throw ExitCode(1)
        } catch {
            complain("\(error)")
            throw ExitCode(1)
        }
    }

    private func complain(_ text: String) { ProcessLog.write("clavigerd: \(text)\n") }
}

import Addressing
import Administration
import ArgumentParser
import FailoverProxy
import FileFollowing
import Files
import HTTPServer
import Logging
import ProgramSupport
import Sovereignty
import Telemetry
import Transport

/// `claviger proxy`
struct ProxyCommand: AsyncParsableCommand, ServerCommand {
    static let configuration = CommandConfiguration(
        commandName: "proxy",
        abstract: "Gives clients of the AWS KMS and Vault APIs one URL that survives the loss of a region.",
        discussion: """
            The proxy holds no credentials. It sends each request to the first node that serves the placement, and \
            to the next one if that fails. It spreads the uses of keys over the nodes of that node's region, but no \
            reads of secrets. On a loopback address it takes plain HTTP. On any other address it requires \
            --certificate and --jurisdiction.

            Example:
              claviger proxy eu --listen 127.0.0.1:7700 --ca ca.pem --node a.example:7701 b.example:7701
            """)

    private static let maximumNodes = 32

    @Argument(
        help: ArgumentHelp(
            "The placement: the region of AWS clients, and that of Vault tokens.", valueName: "placement"))
    var placement: String

    @Option(help: ArgumentHelp("The address to listen on.", valueName: "host:port"), transform: HostPort.init(option:))
    var listen: HostPort

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("The httpPort of each holder, the nearest first.", valueName: "host:port"),
        transform: HostPort.init(option:))
    var node: [HostPort]

    @Option(
        name: .customLong("ca"), help: ArgumentHelp("The authorities of the nodes' certificates.", valueName: "file"))
    var authorities: String

    @Option(help: ArgumentHelp("The directory with the cert.pem and key.pem for serving TLS.", valueName: "dir"))
    var certificate: String?

    @Option(help: ArgumentHelp("A jurisdiction that this machine is under. Repeat it for each.", valueName: "name"))
    var jurisdiction: [String] = []

    @Option(
        help: ArgumentHelp(
            "Which nodes share the uses of keys. Each node counts rate limits by itself.", valueName: "nodes"))
    var balance = Balance.region

    func validate() throws {
        guard NameRules.isName(placement) else {
            throw ValidationError("the argument is the name of a placement, such as eu")
        }
        guard node.count <= Self.maximumNodes, Set(node).count == node.count else {
            throw ValidationError("--node takes at most \(Self.maximumNodes) addresses, each once")
        }
        guard jurisdiction.allSatisfy(NameRules.isJurisdiction) else {
            throw ValidationError("--jurisdiction takes one name as the topology writes it, such as EU")
        }
        guard HostKind.isLoopback(listen.host) || certificate != nil && !jurisdiction.isEmpty else {
            throw ValidationError(
                "plaintext passes the proxy, so it requires --certificate and --jurisdiction unless it listens on "
                    + "127.0.0.1 or [::1]")
        }
    }

    func run() async throws {
        LogBootstrap.start(level: .notice)
        let logger = Logger(label: "proxy")
        let shown = try certificate.map { directory in
            try ServerCertificate.follow(directory, as: "certificate") { $0.log(to: logger) }
        }
        let service = try ProxyService(
            placement: placement, nodes: node, balance: balance, authorities: authorities, jurisdictions: jurisdiction,
            logger: logger)
        let serving = await service.checkNodes()
        if let objection = service.objection { throw CommandFailure(objection) }
        let server = try service.makeServer(showing: shown?.value, nodeCount: node.count)
        // The checks go on while the last requests finish.
        let watch = Task { await service.watchNodes() }
        defer { watch.cancel() }
        do {
            try await Interruption.guarding {
                _ = try await server.listen(at: listen)
                let url = "\(shown == nil ? "http" : "https")://\(listen)"
                ServerOutput.announce(
                    "proxy of \(placement) listens on \(url); nodes that serve: \(serving) of \(node.count)")
                ServiceManager.notify(.ready)
                await service.followFiles(showing: shown, at: server)
            }
        } catch is CommandFailure {
            ServiceManager.notify(.stopping)
        }
        await server.shutdown()
    }
}

extension Balance: ExpressibleByArgument {}
